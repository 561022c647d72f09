import Causality
import Coordinator
import Hashing
import Ring
import StateMachines

/// Carries out what a ``Confirmation`` decides.
extension RequestShard {
    /// Begins a get on its short path, and returns whether that suits it.
    mutating func beginConfirmation(
        of request: GetRequest, for caller: Caller, token: Token, under plan: ReplicaPlan,
        needing requirement: QuorumRequirement, began: Instant, deadline: Instant, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) -> Bool {
        let (available, count): (PositionSet, Int) = (plan.map.holders & plan.map.reachable, requirement.holders)
        guard configuration.takesShortPaths, view.hasExtensionFields, let own = plan.ownPosition,
            available.contains(own), available.count >= count, requirement.owners == 0, requirement.primaries == 0,
            request.options.sloppy || requirement.replicas == 0
        else { return false }
        var head: RecentHeads.Head? = recentHeads.head(for: request, at: now)
        if head != nil, view.isCatchingUp(plan.partition) { head = nil }
        // A read of all holders has each of them verify its bytes, and one without a reserve also asks fallbacks.
        guard
            configuration.isHedging && available.count > count || plan.map.replicas.count == 1
                || RecentHeads.suits(request),
            let asked = partner.choose(count, beside: own, under: plan, at: now)
        else { return false }
        let confirmation = Confirmation(
            of: request, for: caller, token: token, began: began, deadline: deadline, under: plan, asking: asked,
            own: own, guessing: head)
        let delay: Int64 = available == asked ? .max : hedge.delay + plan.roundTrip(to: asked)
        let alarm: Instant = min(deadline, now.advanced(byNanoseconds: min(delay, configuration.fallbackDelay)))
        guard let slot = confirmations.insert(consume confirmation, alarm: alarm) else { return false }
        confirmations.change(slot) { $0.load(as: slot, into: &effects) }
        return true
    }

    mutating func confirm(
        _ event: Confirmation.Event, of call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let forgettings: UInt64 = forgettings
        let verdict: Confirmation.Verdict? = confirmations.change(call.slot) {
            $0.successor == nil
                ? $0.handle(event, of: call, forgettings: forgettings, into: &effects) : .doubt(hasCounted: false)
        }
        switch verdict {
        case nil, .waiting:
            break
        case .confirmed:
            if let read = confirmations.remove(call.slot) { finish(read, at: now, into: &effects) }
        case .doubt(let hasCounted):
            guard let read = confirmations[call.slot],
                let slot = read.successor ?? handOver(read, in: call.slot, at: now, into: &effects)
            else { return }
            if !hasCounted {
                pass(event, of: read, as: CallID(.gets, slot, position: call.position), at: now, into: &effects)
            }
            if !gets.contains(slot) { confirmations.remove(call.slot) }
        }
    }

    mutating func expireConfirmation(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let read = confirmations[slot] else { return }
        let fallbackTime: Instant = min(read.deadline, read.began.advanced(byNanoseconds: configuration.fallbackDelay))
        if let successor = read.successor {
            guard gets.contains(successor) else { return _ = confirmations.remove(slot) }
            return confirmations.setAlarm(now.advanced(byNanoseconds: max(configuration.fallbackDelay, 1)), of: slot)
        }
        guard now < fallbackTime, read.hasSent, !read.reserve.isEmpty else {
            // The alarm of its successor is due at once.
            return _ = handOver(read, in: slot, isLate: true, at: now, into: &effects)
        }
        hedge.record(inTime: read.agreeing.count, late: (read.asked - read.agreeing).count)
        effects.emit(.observe(.hedged))
        confirmations.setAlarm(fallbackTime, of: slot)
        confirmations.change(slot) {
            $0.hasHedged = true
            $0.ask($0.reserve, as: slot, into: &effects)
        }
    }

    private mutating func finish(_ read: Confirmation, at now: Instant, into effects: inout Effects<RequestEffect>) {
        if !read.hasHedged { hedge.record(inTime: read.agreeing.count, late: 0) }
        guard let copy = read.copy else { return replyToClient(.absent, read.caller, at: now, into: &effects) }
        if copy.hasRegister, let hash = read.hash {
            recentHeads.remember(copy, hash: hash, as: read.request.key, at: now)
        }
        replyToClient(KeyResponse(reading: copy), read.caller, at: now, into: &effects)
    }

    /// Begins the read that takes over, with the copies that are known. Returns its slot, unless it has failed.
    private mutating func handOver(
        _ read: Confirmation, in earlier: SlotID, isLate: Bool = false, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) -> SlotID? {
        var work = GetWork(
            of: read.request, for: .caller(read.caller), token: read.token, began: read.began, deadline: read.deadline,
            under: read.plan, configuration: configuration, at: read.began)
        work.coordination.resume(asked: read.asked)
        work.compared = read.hasSent ? read.copy : nil
        let alarm: Instant = work.setFirstAlarm(hedgingAfter: isLate ? 0 : hedge.delay, at: now)
        guard let slot = insert(work, alarm: alarm, at: now, into: &effects) else {
            confirmations.remove(earlier)
            return nil
        }
        confirmations.change(earlier) { $0.successor = slot }
        confirmations.setAlarm(now.advanced(byNanoseconds: configuration.fallbackDelay), of: earlier)
        gets.change(slot) { $0.ask(read.unsent, as: slot, into: &effects) }
        for position in read.agreeing {
            let call = CallID(.gets, slot, position: position)
            replicaSentCopy(call, read.copy, .replica(isVouched: true), at: now, into: &effects)
        }
        return slot
    }

    private mutating func pass(
        _ event: Confirmation.Event, of read: Confirmation, as call: CallID, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        switch event {
        case .answered(let response): replicaAnsweredGet(call, response, at: now, into: &effects)
        case .matched: replicaSentCopy(call, read.copy, .replica(isVouched: true), at: now, into: &effects)
        case .loaded(let result): loadedForGet(call, result, at: now, into: &effects)
        case .lost: replicaFailedGet(call.slot, call.position, at: now, into: &effects)
        }
    }
}
