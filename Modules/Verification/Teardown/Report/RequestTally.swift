import Coordinator
import Histories

/// How many requests had which outcome, and how long the successful ones took.
struct RequestTally: Sendable {
    /// How many succeeded.
    private(set) var succeeded = 0
    /// How many were refused for a reason that is up to the client, such as a precondition.
    private(set) var declined = 0
    /// How many failed without effect.
    private(set) var failed = 0
    /// How many got no response in time, or one that leaves open whether they had an effect.
    private(set) var unknown = 0
    private var latencies: [Int64] = []

    /// The number of all requests.
    var count: Int { succeeded + declined + failed + unknown }

    /// Adds a request, unless it has not ended.
    mutating func add(_ operation: Operation) {
        switch (operation.outcome, operation.failure) {
        case (.pending, _): break
        case (.done, _):
            succeeded += 1
            latencies.append(max(Instants.clamped(operation.ended) - Instants.clamped(operation.began), 0))
        case (_, .tooManySiblings), (_, .preconditionFailed): declined += 1
        case (.notApplied, _): failed += 1
        case (.unknown, _): unknown += 1
        }
    }

    /// The latencies of some requests in nanoseconds.
    struct Latencies: Equatable, Sendable {
        var median: Int64
        var p99: Int64
        var maximum: Int64
    }

    /// Returns the latencies of the successful requests; `nil` if there are none. O(n log n).
    func summarizedLatencies() -> Latencies? {
        let sorted = latencies.sorted()
        guard let maximum = sorted.last else { return nil }
        // The smallest latency that at least this share of the requests did not exceed.
        func percentile(_ percent: Int) -> Int64 { sorted[(sorted.count * percent + 99) / 100 - 1] }
        return Latencies(median: percentile(50), p99: percentile(99), maximum: maximum)
    }
}

extension RequestFailure {
    /// The kind of failure, without its numbers.
    var reason: String {
        switch self {
        case .unavailable: "too few replicas can be reached"
        case .timeout: "the deadline passed"
        case .unattainable: "more replicas required than there are"
        case .busy: "the node is overloaded"
        case .tooLarge: "the key or value is too large"
        case .tooManySiblings: "too many siblings"
        case .preconditionFailed: "the precondition is not met"
        case .invalid, .denied, .timeIsDisputed, .valueIsStructured: "the request is invalid"
        case .storage, .full: "the storage refuses it"
        }
    }
}

/// Times of a run.
enum Instants {
    /// The longest run that a report can show: a year, in nanoseconds. Sums of a few such times do not overflow.
    static let limit: Int64 = 366 * 86_400 * 1_000_000_000

    /// Returns a time that is not before the beginning of the run and not after the limit.
    static func clamped(_ time: Int64) -> Int64 { min(max(time, 0), limit) }
}
