import Causality
import GroupSnapshots
import StateMachines
import VirtualTime

/// A scheduler in virtual time, for tests.
package final class IdealScheduler: Scheduler {
    /// The time at the start, in milliseconds since 1970.
    package var epoch: UInt64 = 1_800_000_000_000
    package var agreement: CommonTime.Agreement = .vouched
    package private(set) var now: Instant = .zero
    private var generator: SeededGenerator
    private var schedule: Schedule<Instant, () -> Void> = Schedule()

    package init(seed: UInt64 = 1) {
        generator = SeededGenerator(seed: seed)
    }

    package var time: CommonTime { CommonTime(epoch + UInt64(now.nanoseconds / 1_000_000), agreement) }

    package func draw() -> UInt64 { generator.next() }

    package func after(_ delay: Duration, then next: @escaping () -> Void) {
        schedule.insert(next, at: now.advanced(by: max(delay, .zero)))
    }

    /// Lets some time pass.
    package func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        while runNext(until: end) {}
        now = end
    }

    /// Begins a job, and lets time pass until it completes, which it must within a day.
    package func result<Value>(of job: (@escaping (Value) -> Void) -> Void) -> Value {
        var results: [Value] = []
        let end = now.advanced(by: .seconds(86_400))
        job { results.append($0) }
        while results.isEmpty, runNext(until: end) {}
        precondition(results.count == 1, "a job has completed \(results.count) times by \(now)")
        return results[0]
    }

    private func runNext(until end: Instant) -> Bool {
        guard let due = schedule.popFirst(until: end) else { return false }
        now = due.time
        due.event()
        return true
    }
}
