import GroupSnapshots
import StateMachines

/// The settings and the ports that the parts of a trigger share.
final class TriggerContext {
    private static let longestPause: Duration = .seconds(1)
    /// A failure of the cluster is reported once it has lasted for so many attempts, and then once in each period.
    private static let (notableAttempts, reportPeriod): (Int, Int) = (4, 60)

    let settings: TriggerSettings
    let streams: any StreamPort
    let function: any FunctionPort
    let scheduler: any Scheduler
    let report: (TriggerEvent) -> Void

    init(
        _ settings: TriggerSettings, streams: any StreamPort, function: any FunctionPort, scheduler: any Scheduler,
        report: @escaping (TriggerEvent) -> Void
    ) {
        (self.settings, self.streams, self.function) = (settings, streams, function)
        (self.scheduler, self.report) = (scheduler, report)
    }

    /// Returns a pause that doubles with each failure, less a random part.
    func pause(afterFailures count: Int, atMost limit: Duration) -> Duration {
        min(.milliseconds(50 << min(count, 16)), limit) * (75 + Int(scheduler.draw() % 26)) / 100
    }

    /// Repeats a call while the cluster is unavailable. Nothing follows once it is not wanted any more.
    func persist<Value>(
        while isWanted: @escaping () -> Bool = { true }, attempt: Int = 1,
        call: @escaping (@escaping StreamReply<Value>) -> Void, then reply: @escaping StreamReply<Value>
    ) {
        guard isWanted() else { return }
        call { [self] result in
            guard isWanted() else { return }
            guard case .failure(.unavailable(let reason)) = result else { return reply(result) }
            if attempt % Self.reportPeriod == Self.notableAttempts { report(.clusterFailed(reason)) }
            scheduler.after(pause(afterFailures: attempt - 1, atMost: Self.longestPause)) {
                self.persist(while: isWanted, attempt: attempt + 1, call: call, then: reply)
            }
        }
    }
}
