import NIOCore
import StateMachines

extension Instant {
    /// Creates the instant of a time on the clock of event loops.
    package init(_ time: NIODeadline) {
        self.init(nanoseconds: Int64(truncatingIfNeeded: time.uptimeNanoseconds))
    }
}
