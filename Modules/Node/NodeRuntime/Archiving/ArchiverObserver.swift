import ClusterArchive
import ClusterMessages
import Logging
import NodeMetrics
import StateMachines
import Synchronization

/// Logs and counts what a node's archiver does, and keeps its problem for the status. Any thread may use it.
final class ArchiverObserver: Sendable {
    private struct State {
        var problem: HealthProblem?
        /// Whether the log says that this node makes points, and has no later problem.
        var isAnnounced: Bool = false
    }

    private let settings: ArchiverSettings
    private let observers: NodeObservers
    private let state: Mutex<State> = Mutex(State())
    private let problemLines: LogThrottle = LogThrottle(interval: .seconds(300))
    private let breakLines: LogThrottle = LogThrottle(interval: .seconds(300))

    init(_ settings: ArchiverSettings, observers: NodeObservers) {
        self.settings = settings
        self.observers = observers
    }

    var problem: HealthProblem? { state.withLock { $0.problem } }

    /// Logs nothing, because the role goes round while the place is away.
    func noteNewRole() { state.withLock { $0.isAnnounced = false } }

    func note(_ event: ArchiverEvent, at now: Instant) {
        let logger = observers.log?.logger
        switch event {
        case .published(let point, _, _):
            observers.count(.archivePoint)
            guard point.isWhole, !state.withLock({ exchange(&$0.isAnnounced, with: true) }) else { return }
            logger?.notice("this node archives to \(settings.place)", metadata: ["point": "\(point.number)"])
        case .broke(let reason):
            observers.count(.archiveBreak)
            if breakLines.admitLine(at: now) { logger?.warning("the archive needs new bases: \(reason)") }
        case .problemChanged(let failure):
            let problem = failure.map { HealthProblem(.archive, settings.describe($0)) }
            state.withLock { $0.problem = problem }
            guard let problem, problemLines.admitLine(at: now) else { return }
            state.withLock { $0.isAnnounced = false }
            logger?.warning("\(problem.message)")
        }
    }
}
