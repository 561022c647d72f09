import NIOCore
import StateMachines

/// The timer of a state machine on an event loop.
///
/// The next deadline of a state machine changes with almost every event, usually to a later time. So the timer is only
/// replaced if it would fire too late. If it fires too early, nothing has expired, and it is set again. This costs far
/// less than cancelling a timer for each request.
struct DeadlineTimer {
    private var scheduled: Scheduled<Void>?
    private var due = Instant.distantFuture

    /// Ensures that `fire` is called at `deadline` or earlier. `now` is the present time, or that of the last event.
    mutating func arm(
        at deadline: Instant?, now: Instant, on eventLoop: any EventLoop, _ fire: @escaping @Sendable () -> Void
    ) {
        // The event loop's clock stands still while the host is suspended, so the timer may be overdue.
        guard let deadline, deadline < due || due < now else { return }
        scheduled?.cancel()
        // An overdue timer must not be postponed, since an earlier call may have set it for another deadline.
        due = min(due, deadline)
        scheduled = eventLoop.scheduleTask(deadline: due.deadline, fire)
    }

    /// Cancels the timer. Call this first when it fires, too: a task that the event loop has already taken runs even if
    /// it was replaced, and its replacement would then start a second series of timers.
    mutating func cancel() {
        scheduled?.cancel()
        scheduled = nil
        due = .distantFuture
    }
}
