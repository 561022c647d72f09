import Coordinator
import Glibc
import StateMachines

/// The processor time of the current thread at which a program has used up its limit. That time does not pass while the
/// thread waits for a core, so a busy machine makes no program fail.
package struct ProcessorDeadline {
    package let limit: Duration
    /// The reading of `CLOCK_THREAD_CPUTIME_ID`, in nanoseconds.
    package let nanoseconds: Int64

    package init(after limit: Duration) {
        self.limit = limit
        nanoseconds = Self.now + Int64(limit / .nanoseconds(1))
    }

    var hasPassed: Bool { Self.now > nanoseconds }

    /// Returns the failure of a script or a transaction that has reached the deadline.
    package func failure(of subject: String) -> KeyFailure {
        .invalid(
            "the \(subject) needs more than \(Int(limit / .milliseconds(1))) ms of processor time, and had no effect: "
                + "do less in one \(subject), or raise --script-time-limit")
    }

    private static var now: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
