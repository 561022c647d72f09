import Histories
import StateMachines

/// What the checkers say of a run or its record.
public struct RunVerdict: Sendable {
    /// What was run.
    public let description: RunDescription
    /// The first rule that was broken, with the story of its key.
    public let violation: Violation?
    /// Whether the run had reached its end, so that every key was checked. A rule that was broken ends it earlier.
    public let isComplete: Bool
    /// Whether the run has reached its end, and no rule was broken.
    public var hasPassed: Bool { isComplete && violation == nil }
    /// When a node may have forgotten writes because of its disk, in seconds since the beginning; `nil` if none has.
    /// Strict reads were not checked from then on.
    public let lossTime: Double?
    /// How many faults of each class have begun.
    public let faults: [FaultKind: Int]
    /// The number of requests that clients have sent.
    public let requests: Int
    /// The number of requests that succeeded.
    public let successes: Int
    /// The seconds from the beginning to the last event.
    public let seconds: Double
    /// How the atomic operations have ended, if the run had any.
    let atomicCalls: AtomicTally?
    /// How the calls of each Redis workload have ended.
    let redisCalls: [String]

    /// The line of a ``report`` after which the story begins.
    static let storyHeading = "what happened before (\(Story.mark): the requests involved):"

    init(_ judge: RunJudge, of description: RunDescription) {
        self.description = description
        violation = judge.violation
        isComplete = judge.isAudited
        lossTime = judge.lossTime.map { Double($0) / 1e9 }
        faults = judge.faultCounts
        requests = judge.workload.history.operations.count
        successes = judge.workload.history.operations.count { $0.outcome == .done }
        seconds = Double(judge.now) / 1e9
        atomicCalls = judge.atomic?.tally
        redisCalls = judge.redis.tallies
    }

    /// The verdict as text: what was broken, what happened before, the command that makes the same run again, and the
    /// numbers of faults and requests.
    public var report: String {
        var lines: [String] = []
        if let violation {
            lines.append("VIOLATION of \(violation.invariant): \(violation.invariant.sentence)")
            lines.append((violation.key.map { "\($0): " } ?? "") + violation.what)
            lines.append(Self.storyHeading)
            lines += violation.story
            if !description.options.command.isEmpty {
                lines.append("the same clients and faults again: \(description.options.command)")
            }
        } else {
            lines.append(isComplete ? "pass" : "no rule was broken, but the run has not reached its end")
        }
        let counts = FaultKind.allCases.compactMap { kind in faults[kind].map { "\(kind) \($0)" } }
        lines.append("faults: \(counts.isEmpty ? "none" : counts.joined(separator: ", "))")
        if let lossTime {
            lines.append("strict reads were checked until \(Int(lossTime)) s, because a node may have forgotten writes")
        }
        lines.append(
            "seed \(description.options.seed): \(description.system) with \(description.options.nodes) nodes, "
                + "\(Int(seconds)) seconds, \(requests) requests, \(successes) of them successful"
                + (atomicCalls.map { "; atomic operations: \($0)" } ?? ""))
        return ([lines.joined(separator: "\n")] + redisCalls).joined(separator: "; ")
    }
}
