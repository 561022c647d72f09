import StateMachines

/// Drives a ``SnapshotTaker`` over the ports.
final class SnapshotJob {
    private(set) var taker: SnapshotTaker
    private let groups: any GroupPort
    private let scheduler: any Scheduler
    private let completion: SnapshotCompletion<Snapshot>

    init(
        _ taker: SnapshotTaker, groups: any GroupPort, scheduler: any Scheduler,
        then next: @escaping SnapshotCompletion<Snapshot>
    ) {
        self.taker = taker
        self.groups = groups
        self.scheduler = scheduler
        completion = next
    }

    func receive(_ event: SnapshotTaker.Event) {
        var effects = Effects<SnapshotTaker.Effect>()
        taker.receive(event, at: scheduler.now, into: &effects)
        carryOut(effects.takeAll())
    }

    private func expire() {
        var effects = Effects<SnapshotTaker.Effect>()
        taker.expire(at: scheduler.now, into: &effects)
        carryOut(effects.takeAll())
    }

    private func carryOut(_ effects: [SnapshotTaker.Effect]) {
        for effect in effects {
            switch effect {
            case .check(let step, let place, let isRead):
                step.send(to: taker.groups[place].name, through: groups, isRead: isRead) {
                    self.receive(.checked($0, place: place))
                }
            case .pin(let step, let place, let isRead):
                step.send(to: taker.groups[place].name, through: groups, isRead: isRead) {
                    self.receive(.pinned($0, place: place))
                }
            case .release(let step, let place):
                step.send(to: taker.groups[place].name, through: groups, isRead: false) { _ in self.receive(.released) }
            case .finish(let result):
                completion(result)
            }
        }
        // The taker has a deadline only while it awaits no answer, so there is one timer at a time.
        if let deadline = taker.nextDeadline { scheduler.after(scheduler.now.duration(to: deadline), then: expire) }
    }
}
