import NIOCore
import StateMachines

#if canImport(Glibc)
import Glibc
#endif

/// The system's clocks, whose readings this module passes to the state machines.
enum Clock {
    /// Returns the monotonic time. Unlike the clock of event loops, it also advances while the host is suspended, so
    /// that a node on a host that was suspended does not take old requests for new ones.
    static func now() -> Instant {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }

    /// Returns the wall-clock time in milliseconds since 1970. It is used for timestamps and expiry, never for
    /// causality.
    static func wallMilliseconds() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return UInt64(max(time.tv_sec, 0)) * 1000 + UInt64(time.tv_nsec / 1_000_000)
    }
}

extension Instant {
    /// The same instant for an event loop, if the host is not suspended before.
    var deadline: NIODeadline {
        let day: Int64 = 86_400_000_000_000
        return .now() + .nanoseconds(min(max(Clock.now().nanoseconds(to: self), 0), day))
    }
}
