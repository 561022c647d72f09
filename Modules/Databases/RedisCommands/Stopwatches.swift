import Glibc

/// The clocks that time a step, in nanoseconds from any start.
package struct Stopwatches: Sendable {
    package typealias Reading = @Sendable () -> Int64

    package static let system: Stopwatches = Stopwatches(
        steady: { read(CLOCK_MONOTONIC) }, processor: { read(CLOCK_THREAD_CPUTIME_ID) })
    /// Clocks that stand still, so that a simulated run can be repeated.
    package static let stopped: Stopwatches = Stopwatches(steady: { 0 }, processor: { 0 })

    let steady: Reading
    /// The processor time of the current thread.
    package let processor: Reading

    private static func read(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
