import ReplicaSync
import StateMachines

/// Runs ``EarlyExpiry`` in a control plane, whose effects carry its requests. The driver takes its tasks from here.
package final class HostedExpiry {
    package private(set) var machine: EarlyExpiry
    private var requested: Effects<EarlyExpiry.Effect> = Effects()
    private var task: EarlyExpiry.StoreTask?

    init(seed: UInt64) {
        var generator: SeededGenerator = SeededGenerator(seed: seed)
        machine = EarlyExpiry(firstToken: generator.next())
    }

    /// Returns the task for the store, if there is a new one. Call it after each event of the control plane.
    package func takeTask() -> EarlyExpiry.StoreTask? { task.take() }

    func suspend(_ isSuspended: Bool) { machine.isSuspended = isSuspended }

    /// Handles an event of the reaper's kind, if it is a view or the end of one of the machine's requests.
    func notify(_ event: TransferEvent, at now: Instant, into effects: inout Effects<ControlEffect>) {
        switch event {
        case .viewChanged(let view): receive(.viewChanged(view), at: now, into: &effects)
        case .answered(let ticket, let response, _): receive(.answered(ticket, response), at: now, into: &effects)
        case .failed(let ticket): receive(.answered(ticket, nil), at: now, into: &effects)
        default: break
        }
    }

    func receive(_ event: EarlyExpiry.Event, at now: Instant, into effects: inout Effects<ControlEffect>) {
        machine.receive(event, at: now, into: &requested)
        translate(into: &effects)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        machine.expire(at: now, into: &requested)
        translate(into: &effects)
    }

    private func translate(into effects: inout Effects<ControlEffect>) {
        for effect in requested.takeAll() {
            switch effect {
            case .store(let next): task = next
            case .send(let request, let node, let ticket):
                effects.emit(.handoff(request, to: node, .transfer(.reaper, ticket)))
            }
        }
    }
}
