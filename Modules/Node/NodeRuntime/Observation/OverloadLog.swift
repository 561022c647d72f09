import Logging
import StateMachines
import Synchronization

/// Logs that a node refuses requests because it has too many, at most once a minute. Thread-safe.
final class OverloadLog: Sendable {
    private let logger: Logger?
    private let nextLine: Mutex<Instant> = Mutex(.zero)

    init(logger: Logger?) {
        self.logger = logger
    }

    func noteRefusal(at now: Instant) {
        let isDue: Bool = nextLine.withLock { next in
            guard next <= now else { return false }
            next = now.advanced(by: .seconds(60))
            return true
        }
        guard isDue else { return }
        logger?.warning("this node is overloaded, and refuses requests that would wait too long: add nodes or cores")
    }
}
