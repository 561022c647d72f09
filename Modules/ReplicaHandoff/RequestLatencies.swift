/// The latencies of some requests, counted in buckets with a resolution of an eighth.
public struct RequestLatencies: Equatable, Sendable {
    /// Each power of two from 2^16 ns (66 µs) to 2^34 ns (17 s) has eight buckets.
    private static let exponents = 16..<34

    private var buckets = [Int](repeating: 0, count: 8 * exponents.count)
    /// The number of requests.
    public private(set) var count = 0

    /// Creates an empty distribution.
    public init() {}

    /// Counts a request, in O(1) and without an allocation.
    public mutating func record(nanoseconds: Int64) {
        buckets[Self.bucket(of: nanoseconds)] += 1
        count += 1
    }

    /// Adds the requests of another distribution.
    mutating func merge(_ other: RequestLatencies) {
        for index in buckets.indices {
            buckets[index] += other.buckets[index]
        }
        count += other.count
    }

    /// Returns the number of requests in the buckets above that of `nanoseconds`.
    func count(above nanoseconds: Int64) -> Int {
        buckets[(Self.bucket(of: nanoseconds) + 1)...].reduce(0, +)
    }

    /// Returns the lower bound of the bucket with a percentile, from 1 to 99, in nanoseconds.
    func percentile(_ percent: Int) -> Int64 {
        var index = buckets.count - 1
        var slowest = buckets[index]
        while index > 0, slowest <= count * (100 - percent) / 100 {
            index -= 1
            slowest += buckets[index]
        }
        return Int64(8 + index % 8) << (Self.exponents.lowerBound + index / 8 - 3)
    }

    private static func bucket(of nanoseconds: Int64) -> Int {
        let value = min(max(nanoseconds, 1 << exponents.lowerBound), 1 << exponents.upperBound - 1)
        let exponent = 63 - value.leadingZeroBitCount
        return 8 * (exponent - exponents.lowerBound) + Int(value >> (exponent - 3) & 7)
    }
}
