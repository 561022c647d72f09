import Histories

/// How the calls for the keys with atomic operations have ended.
struct AtomicTally: Equatable, Sendable, CustomStringConvertible {
    private(set) var done = 0
    private(set) var notApplied = 0
    private(set) var unknown = 0
    /// The calls that were done while the promises for their keys held.
    private(set) var judged = 0

    /// Counts the calls of a key.
    mutating func add(_ key: AtomicKey, judgedBy checker: AtomicChecker) {
        let end = checker.end(of: key)
        for call in key.calls {
            switch call.outcome {
            case .done: (done, judged) = (done + 1, judged + (call.ended < end ? 1 : 0))
            case .notApplied: notApplied += 1
            case .unknown, .pending: unknown += 1
            }
        }
    }

    /// Whether too few calls were judged for a pass to mean anything.
    var isTooThin: Bool { judged * 10 <= done + notApplied + unknown }

    var description: String { "\(done) done (\(judged) judged), \(notApplied) not applied, \(unknown) unknown" }
}
