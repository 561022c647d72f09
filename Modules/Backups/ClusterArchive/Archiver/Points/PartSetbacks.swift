import StateMachines

/// The reads that pause after a failure, so that a lasting fault does not upload the same rows at each point.
final class PartSetbacks {
    enum Work: Hashable {
        /// A base after a break.
        case base(PartID)
        case slices(PartID)
        case changes(PartID)
        case changesOfTables
    }

    private struct Setback {
        var backoff: Backoff = Backoff()
        var end: Instant
        var reason: String
    }

    private let context: ArchiverContext
    private var setbacks: [Work: Setback] = [:]

    init(_ context: ArchiverContext) { self.context = context }

    /// Returns why some work pauses, if it does.
    func reason(against work: Work) -> String? { setbacks[work].flatMap { context.now < $0.end ? $0.reason : nil } }

    /// Counts a failure. The work pauses from the second on.
    func note(_ reason: String, of work: Work) {
        guard var setback = setbacks[work] else { return setbacks[work] = Setback(end: context.now, reason: reason) }
        // A slice that fails has uploaded nothing.
        let pauses = if case .slices = work { context.limits.pauses } else { context.limits.partPauses }
        let pause = context.pause(&setback.backoff, within: pauses)
        setback.end = context.now.advanced(by: pause)
        setback.reason = reason
        setbacks[work] = setback
    }

    func forget(_ work: Work) { setbacks[work] = nil }

    /// Forgets the bases that are complete, or whose parts have gone.
    func forgetBases(endedAt manifest: PointManifest) {
        setbacks = setbacks.filter { work, _ in
            switch work {
            case .base(let id), .slices(let id): manifest[id]?.nextBase != nil
            case .changes, .changesOfTables: true
            }
        }
    }
}
