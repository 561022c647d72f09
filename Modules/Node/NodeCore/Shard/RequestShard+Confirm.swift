import Coordinator
import StateMachines

/// Carries out what a ``HeadConfirmation`` decides.
extension RequestShard {
    mutating func ask(
        _ positions: PositionSet, toConfirm slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let hedgeTime = now.advanced(byNanoseconds: min(hedge.delay, configuration.fallbackDelay))
        let alarm = confirmations.change(slot) { $0.ask(positions, as: slot, hedgingAt: hedgeTime, into: &effects) }
        if let alarm { confirmations.setAlarm(alarm, of: slot) }
    }

    mutating func confirm(
        _ slot: SlotID, after event: HeadConfirmation.Event, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        var delay = hedge
        guard let verdict = confirmations.change(slot, { $0.handle(event, at: now, delay: &delay) }) ?? nil else {
            return
        }
        hedge = delay
        switch verdict {
        case .hedge(let others):
            effects.emit(.observe(.hedged))
            ask(others, toConfirm: slot, at: now, into: &effects)
        case .reply(let response):
            guard let caller = confirmations.remove(slot)?.read.caller else { return }
            replyToClient(response, caller, at: now, into: &effects)
        case .doubt:
            guard let read = confirmations.remove(slot)?.read else { return }
            recentHeads.forget(read.request.key)
            // It asks all holders at once, or it could wait for the same slow one again.
            beginGet(
                read.request, for: .caller(read.caller), asksAll: true, began: read.began, deadline: read.deadline,
                at: now, into: &effects)
        }
    }
}
