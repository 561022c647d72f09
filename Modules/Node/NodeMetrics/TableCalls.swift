/// The calls of DynamoDB's interface that a node has answered, by operation and result.
struct TableCalls: Sendable {
    enum Result: Int, CaseIterable {
        case ok, rejected, invalid, denied, throttled, failed

        init(errorType: String?, status: Int) {
            self =
                switch errorType {
                case nil: .ok
                case _ where status >= 500: .failed
                case "ReplyNotKeptException": .failed
                case "ConditionalCheckFailedException", "TransactionCanceledException":
                    .rejected
                case "ThrottlingException": .throttled
                case "AccessDeniedException", "UnrecognizedClientException", "InvalidSignatureException",
                    "IncompleteSignatureException", "MissingAuthenticationTokenException", "ExpiredTokenException":
                    .denied
                default: .invalid
                }
        }

        var outcome: CallOutcome {
            switch self {
            case .ok: .ok
            case .rejected, .invalid, .denied: .error
            case .throttled: .throttled
            case .failed: .failed
            }
        }
    }

    static let duration: Metric = Metric(
        name: "toystore_table_request_duration_seconds", kind: .histogram,
        help: "The time from when the node had such a call until it had the response.", labels: ["operation"]
    ) { sources in
        let calls: TableCalls = sources.recorder.tableCalls
        return zip(calls.operations, calls.latencies.distributions).filter { $1.nanoseconds > 0 }.map {
            Series(labels: [$0], value: .distribution($1))
        }
    }

    static let total: Metric = Metric(
        name: "toystore_table_requests_total", kind: .counter,
        help:
            "Calls of DynamoDB's interface: ok, rejected by a condition or a conflict, invalid, denied, throttled or failed.",
        labels: ["operation", "result"]
    ) { sources in
        let calls: TableCalls = sources.recorder.tableCalls
        // Only for the operations in use, because many clusters have no tables.
        return calls.operations.enumerated().flatMap { (index, operation) -> [Series] in
            let counts: [UInt64] = Result.allCases.map { calls.counts[index * resultCount + $0.rawValue] }
            guard counts.contains(where: { $0 > 0 }) else { return [] }
            return zip(Result.allCases, counts).compactMap { Series([operation, "\($0)"], $1) }
        }
    }

    static let collisions: Metric = .counter(
        "toystore_table_invocation_collisions_total",
        "Writes that had the invocation ID and the body of another call. Their retries cannot be told apart.",
        of: .invocationCollision)

    private static let resultCount: Int = Result.allCases.count

    /// The last one stands for all that are not offered.
    let operations: [String]
    private let counts: AtomicCounters
    private let latencies: LatencyHistograms

    init(operations offered: [String]) {
        operations = offered + ["other"]
        counts = AtomicCounters(count: operations.count * Self.resultCount)
        latencies = LatencyHistograms(count: operations.count, stripes: 1)
    }

    /// Counts a call, and returns the place of its operation.
    func record(_ operation: String, with result: Result, nanoseconds: Int64) -> Int {
        let index: Int = operations.firstIndex(of: operation) ?? operations.count - 1
        counts.add(1, at: index * Self.resultCount + result.rawValue)
        latencies.record(nanoseconds: nanoseconds, in: index)
        return index
    }
}
