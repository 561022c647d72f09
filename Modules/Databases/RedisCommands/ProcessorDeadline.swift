import Coordinator
import StateMachines

/// The processor time of the current thread at which a program has used up its limit. That time does not pass while the
/// thread waits for a core, so a busy machine makes no program fail.
package struct ProcessorDeadline {
    package let limit: Duration
    /// The reading of `CLOCK_THREAD_CPUTIME_ID`, in nanoseconds.
    package let nanoseconds: Int64
    private let clock: Stopwatches.Reading
    /// The flag that raises the limit.
    private let setting: String

    package init(
        after limit: Duration, on clock: @escaping Stopwatches.Reading = Stopwatches.system.processor,
        setting: String = "--script-time-limit"
    ) {
        self.setting = setting
        self.clock = clock
        self.limit = limit
        nanoseconds = clock() + Int64(limit / .nanoseconds(1))
    }

    var hasPassed: Bool { clock() > nanoseconds }

    /// Returns the failure of a script or a transaction that has reached the deadline.
    package func failure(of subject: String) -> RequestFailure {
        .invalid(
            "the \(subject) needs more than \(Int(limit / .milliseconds(1))) ms of processor time, and had no effect: "
                + "do less in one \(subject), or raise \(setting)")
    }
}
