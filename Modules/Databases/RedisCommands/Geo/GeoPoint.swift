import Glibc
import StateMachines

/// A place on Earth, in degrees. Its score in a sorted set interleaves 26 bits of each coordinate, as in Redis.
struct GeoPoint {
    /// The radius of the sphere on which Redis measures, in metres.
    static let radius: Double = 6_372_797.560856
    /// The limit of the Web Mercator projection.
    private static let latitudeLimit: Double = 85.05112878
    private static let bits: Int = 26
    private static let radiansPerDegree: Double = .pi / 180

    let longitude: Double
    var latitude: Double

    init(longitude: ByteBuffer, latitude: ByteBuffer) throws {
        (self.longitude, self.latitude) = try (longitude.real(), latitude.real())
        guard abs(self.longitude) <= 180, abs(self.latitude) <= Self.latitudeLimit else {
            throw CommandError(
                "invalid longitude,latitude pair \(self.longitude.text(format: "%f")),\(self.latitude.text(format: "%f"))"
            )
        }
    }

    /// Creates the middle of a score's cell.
    init(score: Double) {
        let code: Int = Int(exactly: score.rounded(.towardZero)) ?? 0
        func middle(of offset: Int, limit: Double) -> Double {
            let cell: Int = (0..<32).reduce(0) { $0 | (code >> (2 * $1 + offset) & 1) << $1 }
            func edge(_ cell: Int) -> Double { -limit + Double(cell) / Double(1 << Self.bits) * (2 * limit) }
            return min((edge(cell) + edge(cell + 1)) / 2, limit)
        }
        (longitude, latitude) = (middle(of: 1, limit: 180), middle(of: 0, limit: Self.latitudeLimit))
    }

    var score: Int { Self.interleave(Self.cell(longitude, limit: 180), Self.cell(latitude, limit: Self.latitudeLimit)) }

    /// The standard geohash, whose last digit is beyond the precision of a score.
    var geohash: String {
        let (code, digits): (Int, [Character]) = (
            Self.interleave(Self.cell(longitude, limit: 180), Self.cell(latitude, limit: 90)),
            Array("0123456789bcdefghjkmnpqrstuvwxyz")
        )
        return String((1...10).map { digits[code >> (2 * Self.bits - 5 * $0) & 31] }) + "0"
    }

    var reply: Reply {
        .array(
            [longitude, latitude].map { degrees in
                var text: String = degrees.text(format: "%.17f")
                while text.last == "0" { text.removeLast() }
                return .decimal(text.last == "." ? String(text.dropLast()) : text)
            })
    }

    /// Returns the distance by the haversine formula, in metres.
    func distance(to other: GeoPoint) -> Double {
        let (from, to): (Double, Double) = (latitude * Self.radiansPerDegree, other.latitude * Self.radiansPerDegree)
        let (north, east): (Double, Double) = (
            sin((to - from) / 2), sin((other.longitude * Self.radiansPerDegree - longitude * Self.radiansPerDegree) / 2)
        )
        guard east != 0 else { return Self.radius * abs(to - from) }
        return 2 * Self.radius * asin(min(north * north + cos(from) * cos(to) * east * east, 1).squareRoot())
    }

    /// Returns the scores of a few cells that have all points within some metres to the sides, and up and down.
    func scores(within width: Double, _ height: Double) -> [Range<Int>] {
        let up: Double = height / Self.radius / Self.radiansPerDegree
        let sine: Double =
            sin(min(width / Self.radius, .pi) / 2)
            / cos(min(abs(latitude) + up, Self.latitudeLimit) * Self.radiansPerDegree)
        let side: Double = 2 * asin(min(sine, 1)) / Self.radiansPerDegree
        let columns: [Int] = [-side, side].map { Self.cell(longitude + $0, limit: 180) }
        let rows: [Int] = [-up, up].map {
            Self.cell(min(max(latitude + $0, -Self.latitudeLimit), Self.latitudeLimit), limit: Self.latitudeLimit)
        }
        let shift: Int = max(62 - max(columns[1] - columns[0], rows[1] - rows[0]).leadingZeroBitCount, 0)
        let (turn, size): (Int, Int) = (1 << (Self.bits - shift), 1 << (2 * shift))
        var wrapped: Set<Int> = Set((columns[0] >> shift...columns[1] >> shift).map { $0 & (turn - 1) })
        // The longitude 180 has a column of its own, beyond the last.
        if wrapped.contains(0) { wrapped.insert(turn) }
        let cells: [Int] = wrapped.flatMap { column in
            (rows[0] >> shift...rows[1] >> shift).map { Self.interleave(column, $0) }
        }
        return cells.sorted().map { $0 * size..<($0 + 1) * size }
    }

    private static func cell(_ degrees: Double, limit: Double) -> Int {
        Int(((degrees + limit) / (2 * limit) * Double(1 << bits)).rounded(.down))
    }

    private static func interleave(_ column: Int, _ row: Int) -> Int {
        (0...bits).reduce(0) { code, bit in
            let pair: Int = (column >> bit & 1) << 1 | row >> bit & 1
            return code | pair << (2 * bit)
        }
    }
}
