import Coordinator
import Histories

/// How the atomic operations of some runs have ended.
struct AtomicMarks: Equatable, Sendable {
    private(set) var done = 0
    private(set) var notApplied = 0
    private(set) var unknown = 0
    /// Those that have ended while a run kept to the conditions of their promises.
    private(set) var judged = 0

    mutating func count(_ keys: [AtomicKey], judgedUntil end: Int64) {
        for call in keys.lazy.flatMap(\.calls) {
            guard case .atomic = call.kind else { continue }
            switch call.outcome {
            case .done: done += 1
            case .notApplied: notApplied += 1
            case .unknown, .pending: unknown += 1
            }
            if call.began < end { judged += 1 }
        }
    }

    mutating func merge(_ other: AtomicMarks) {
        done += other.done
        notApplied += other.notApplied
        unknown += other.unknown
        judged += other.judged
    }

    /// A heading and a line for each count; nothing if there was no operation.
    var lines: [String] {
        guard self != AtomicMarks() else { return [] }
        return [
            "atomic operations: their outcomes, and how many were judged", "  atomicDone: \(done)",
            "  atomicNotApplied: \(notApplied)", "  atomicUnknown: \(unknown)",
            "  atomicJudged: \(judged)",
        ]
    }
}
