import RPC
import StateMachines

/// The result of a phase.
package struct LoadResult: Sendable {
    /// The numbers and latencies of the requests.
    package private(set) var tally = LoadTally()
    /// The measured time in nanoseconds: the longest among the loops.
    package private(set) var window: Int64 = 0
    /// The CPU time of this process during the measured time, in nanoseconds. It includes nodes
    /// that run in this process.
    package private(set) var processTime: Int64 = 0
    /// The CPU time of the generator's own threads during the measured time, in nanoseconds.
    package private(set) var generatorTime: Int64 = 0

    /// The nodes that no longer responded at the end.
    package private(set) var lostTargets: Set<Endpoint> = []
    /// The members of the routes that have never responded. Their requests went to other replicas.
    package private(set) var unreachedMembers: Set<Endpoint> = []
    /// One more than the highest number of a key that may have been written.
    package private(set) var writtenKeyEnd: Int = 0
    /// Whether any node has `--read local` or `--write local`.
    package private(set) var hasLocalDefaults: Bool = false
    /// The lowest number of a key that was not sent, if the writing of all keys has ended early.
    package private(set) var firstUnsentKey: Int?

    /// Creates an empty result.
    package init() {}

    /// Returns the number of responses per second during the measured time.
    package func rate(of operations: OperationTally) -> Double {
        window > 0 ? Double(operations.answeredInTime) / (Double(window) / 1e9) : 0
    }

    mutating func add(_ outcome: LoadWorker.Outcome) {
        tally.add(outcome.tally)
        window = max(window, outcome.window)
        // Each loop measures the whole process.
        processTime = max(processTime, outcome.processTime)
        generatorTime += outcome.threadTime
        lostTargets.formUnion(outcome.lostTargets)
        unreachedMembers.formUnion(outcome.unreachedMembers)
        writtenKeyEnd = max(writtenKeyEnd, outcome.writtenKeyEnd)
        hasLocalDefaults = hasLocalDefaults || outcome.hasLocalDefaults
        if let key = outcome.firstUnsentKey { firstUnsentKey = min(key, firstUnsentKey ?? key) }
    }
}

/// The counts of a phase so far.
package struct LoadProgress: Sendable {
    /// The number of successful requests.
    package private(set) var answered = 0
    /// The number of failed requests.
    package private(set) var failures = 0
    /// The number of requests in flight.
    package private(set) var inFlight = 0
    /// The latencies of the successful requests.
    package private(set) var latencies = LatencyHistogram()

    /// Creates an empty result.
    package init() {}

    init(_ tally: LoadTally, inFlight: Int) {
        self.inFlight = inFlight
        failures = tally.failures
        for operation in LoadOperation.allCases { latencies.add(tally[operation].latencies) }
        answered = latencies.count
    }

    mutating func add(_ other: LoadProgress) {
        answered += other.answered
        failures += other.failures
        inFlight += other.inFlight
        latencies.add(other.latencies)
    }
}

/// Why a load test cannot start.
package enum LoadFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The plan is invalid.
    case plan(String)
    /// A connection to a target could not be opened.
    case connect(String)

    /// A message for users.
    package var description: String {
        switch self {
        case .plan(let text): text
        case .connect(let text): "cannot connect to \(text)"
        }
    }
}
