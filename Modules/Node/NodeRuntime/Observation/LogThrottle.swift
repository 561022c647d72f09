import StateMachines
import Synchronization

/// Allows one line of the log in each interval, for all threads together.
final class LogThrottle: Sendable {
    private let interval: Duration
    private let nextLine: Mutex<Instant> = Mutex(.zero)

    init(interval: Duration) {
        self.interval = interval
    }

    func admitLine(at now: Instant) -> Bool {
        nextLine.withLock { next in
            guard next <= now else { return false }
            next = now.advanced(by: interval)
            return true
        }
    }
}
