import Logging
import StateMachines

/// Logs that a node refuses requests because it has too many, at most once a minute. Thread-safe.
final class OverloadLog: Sendable {
    private let logger: Logger?
    private let throttle: LogThrottle = LogThrottle(interval: .seconds(60))

    init(logger: Logger?) {
        self.logger = logger
    }

    func noteRefusal(at now: Instant) {
        guard throttle.admitLine(at: now) else { return }
        logger?.warning("this node is overloaded, and refuses requests that would wait too long: add nodes or cores")
    }
}
