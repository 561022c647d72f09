import GroupSnapshots
import StateMachines
import TableEngine
import TableTriggers

/// A function in virtual time, which keeps its deadline whatever happens to its trigger.
package final class IdealFunction: FunctionPort {
    package var begin: ([TriggerPosition]) -> Duration = { _ in .milliseconds(10) }
    /// It is not called for a run that is ended.
    package var finish: ([TriggerPosition]) -> DeliveryOutcome = { _ in .returned(failures: []) }
    private let clock: IdealScheduler
    private let scheduler: any Scheduler
    private var deadline: Instant = .zero
    private var run: (batch: [TriggerPosition], end: Instant, next: (DeliveryOutcome) -> Void)?

    /// Creates a function whose outcomes arrive through the scheduler of a process.
    package init(on clock: IdealScheduler, for scheduler: any Scheduler) {
        (self.clock, self.scheduler) = (clock, scheduler)
    }

    package var isRunning: Bool { run != nil }

    package func deliver(
        _ records: [TriggerRecord], until deadline: Instant, then next: @escaping (DeliveryOutcome) -> Void
    ) {
        let batch: [TriggerPosition] = records.map(\.position)
        run = (batch, clock.now.advanced(by: begin(batch)), next)
        move(deadline: deadline)
    }

    package func move(deadline: Instant) {
        self.deadline = deadline
        if let run { clock.after(clock.now.duration(to: min(run.end, deadline)), then: endIfDue) }
    }

    private func endIfDue() {
        guard let (batch, end, next) = run, clock.now >= min(end, deadline) else { return }
        run = nil
        let outcome: DeliveryOutcome = end <= deadline ? finish(batch) : .overdue
        scheduler.after(.zero) { next(outcome) }
    }
}
