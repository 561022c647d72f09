public import StateMachines

/// The latencies of some requests, counted in buckets with a resolution of an eighth.
public struct RequestLatencies: Equatable, Sendable {
    /// Each power of two from 2^16 ns (66 µs) to 2^34 ns (17 s) has eight buckets.
    private static let exponents = 16..<34

    private var buckets = [Int](repeating: 0, count: 8 * exponents.count)
    /// The number of requests.
    public private(set) var count = 0
    /// The time at which the earliest request began.
    private(set) var began = Instant.distantFuture
    /// The time at which the last request was answered.
    private(set) var ended = Instant.zero

    /// Creates an empty distribution.
    public init() {}

    /// Counts a request, in O(1) and without an allocation.
    public mutating func record(from start: Instant, to end: Instant) {
        buckets[Self.bucket(of: start.nanoseconds(to: end))] += 1
        count += 1
        (began, ended) = (min(began, start), max(ended, end))
    }

    /// Adds the requests of another distribution.
    mutating func merge(_ other: RequestLatencies) {
        for index in buckets.indices {
            buckets[index] += other.buckets[index]
        }
        count += other.count
        (began, ended) = (min(began, other.began), max(ended, other.ended))
    }

    /// Returns the share of the requests that took longer than this, from 0 to 1. It interpolates within a bucket.
    func share(above nanoseconds: Double) -> Double {
        let index = Self.bucket(of: Int64(nanoseconds))
        let (start, end) = (Self.start(of: index), Self.start(of: index + 1))
        let part = min(max((end - nanoseconds) / (end - start), 0), 1)
        return (Double(buckets[index]) * part + Double(buckets[(index + 1)...].reduce(0, +))) / Double(max(count, 1))
    }

    /// Returns a percentile, from 1 to 99, in nanoseconds, or 0 if there are no requests. It interpolates within a
    /// bucket.
    func percentile(_ percent: Int) -> Double {
        var rank = Double(count * percent) / 100
        for (index, count) in buckets.lazy.map({ Double($0) }).enumerated() {
            guard count > 0, rank <= count else {
                rank -= count
                continue
            }
            return Self.start(of: index) + (Self.start(of: index + 1) - Self.start(of: index)) * rank / count
        }
        return 0
    }

    /// Returns the lower bound of a bucket, in nanoseconds.
    private static func start(of index: Int) -> Double {
        Double(Int64(8 + index % 8) << (exponents.lowerBound + index / 8 - 3))
    }

    private static func bucket(of nanoseconds: Int64) -> Int {
        let value = min(max(nanoseconds, 1 << exponents.lowerBound), 1 << exponents.upperBound - 1)
        let exponent = 63 - value.leadingZeroBitCount
        return 8 * (exponent - exponents.lowerBound) + Int(value >> (exponent - 3) & 7)
    }
}
