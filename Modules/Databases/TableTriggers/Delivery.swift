import GroupSnapshots
import StateMachines

/// One run of the function. It ends at its timeout, or earlier if the lease or the trigger does.
final class Delivery {
    private let context: TriggerContext
    private let timeout: Instant
    private var limit: Instant
    private var deadline: Instant

    init(leasedUntil end: Instant, in context: TriggerContext) {
        self.context = context
        timeout = context.scheduler.now.advanced(by: context.settings.timeout)
        (limit, deadline) = (timeout, min(timeout, end))
    }

    /// Runs the function. The outcome is `overdue` only if that has had all of its time.
    func run(_ records: [TriggerRecord], then next: @escaping (DeliveryOutcome) -> Void) {
        context.function.deliver(records, until: deadline) { [self] outcome in
            let wasCutShort: Bool = outcome == .overdue && min(deadline, context.scheduler.now) < timeout
            next(wasCutShort ? .unavailable("it was ended, because the lease was not renewed in time") : outcome)
        }
    }

    func lease(until end: Instant) {
        guard context.scheduler.now < deadline else { return }
        deadline = min(limit, end)
        context.function.move(deadline: deadline)
    }

    func end(within time: Duration) {
        limit = min(limit, context.scheduler.now.advanced(by: time))
        lease(until: deadline)
    }
}
