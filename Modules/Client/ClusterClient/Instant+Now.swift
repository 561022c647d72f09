import NIOCore
import StateMachines

extension Instant {
    /// The current time on the clock of event loops.
    static var now: Instant { Instant(nanoseconds: Int64(truncatingIfNeeded: NIODeadline.now().uptimeNanoseconds)) }
}
