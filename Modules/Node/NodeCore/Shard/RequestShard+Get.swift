import Causality
import Coordinator
import Ring
import StateMachines
import Storage

/// The events of a read: its beginning, the answers of replicas, and its alarm. ``GetCoordination`` decides what each
/// of them causes, and `applyGetStep` carries that out.
extension RequestShard {
    /// Begins a read: asks the holders of the key, or as many of them as the read needs.
    mutating func beginGet(
        _ request: GetRequest, for recipient: ReadRecipient, began: Instant, deadline: Instant, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        let token = view.ring.tokenSpace.token(of: request.key)
        let plan = ReplicaPlan(view: view, token: token, down: down)
        if !plan.map.owners.isEmpty, let flaw = request.options.flawOfRead(owners: plan.map.owners.count) {
            fail(KeyFailure(flaw), recipient, at: now, into: &effects)
            return
        }
        let requirement: QuorumRequirement = configuration.requirement(of: request, in: plan.map)
        if case .caller(let caller) = recipient,
            beginConfirmation(
                of: request, for: caller, token: token, under: plan, needing: requirement, began: began,
                deadline: deadline, at: now, into: &effects)
        {
            return
        }
        var work = GetWork(
            of: request, for: recipient, token: token, began: began, deadline: deadline, under: plan,
            configuration: configuration, at: now)
        work.coordination.passOver(plan.passedOver(byReadOf: requirement.holders))
        let step: GetStep = partner.begin(&work.coordination, under: plan, at: now)
        let alarm: Instant = work.setFirstAlarm(hedgingAfter: hedge.delay, at: now)
        guard let slot = insert(consume work, alarm: alarm, at: now, into: &effects) else { return }
        applyGetStep(step, of: slot, at: now, into: &effects)
    }

    /// Adds a read to its table. If that is full, it fails the read, and returns `nil`.
    mutating func insert(
        _ work: consuming GetWork, alarm: Instant, at now: Instant, into effects: inout Effects<RequestEffect>
    ) -> SlotID? {
        let recipient: ReadRecipient = work.recipient
        if let slot = gets.insert(work, alarm: alarm) { return slot }
        fail(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), recipient, at: now, into: &effects)
        return nil
    }

    mutating func loadedForGet(
        _ call: CallID, _ result: Result<Object?, StorageFailure>, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        switch result {
        case .success(let object):
            replicaSentCopy(call, object, .ownStore(forgettings: forgettings), at: now, into: &effects)
        case .failure(.damaged): replicaIsDamaged(call.slot, call.position, at: now, into: &effects)
        case .failure: replicaFailedGet(call.slot, call.position, at: now, into: &effects)
        }
    }

    /// Handles another replica's answer: its copy, or the confirmation of a written-back result.
    mutating func replicaAnsweredGet(
        _ call: CallID, _ response: PeerResponse, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch response {
        case .copy(let object):
            replicaSentCopy(call, object, .replica(isVouched: true), at: now, into: &effects)
        case .nonVotingCopy(let object):
            replicaSentCopy(call, object, .replica(isVouched: false), at: now, into: &effects)
        case .same:
            guard let copy = gets.read(call.slot, { $0.compared }) ?? nil else {
                return replicaFailedGet(call.slot, call.position, at: now, into: &effects)
            }
            replicaSentCopy(call, copy, .replica(isVouched: true), at: now, into: &effects)
        case .differentView:
            // Such a replica is waited for as long as a slow one.
            if let began = gets[call.slot]?.began, began.nanoseconds(to: now) >= configuration.fallbackDelay {
                releaseDeferredCopies(of: call.slot, at: now, into: &effects)
            }
            guard let work = gets[call.slot] else { return }
            effects.emit(.exchangeNeeded(with: work.plan.node(at: call.position)))
            disagreed(call.slot, work, at: now, into: &effects)
            // Enough other replicas may agree with this view.
            let step = gets.change(call.slot) { $0.coordination.hedge() }
            applyGetStep(step, of: call.slot, at: now, into: &effects)
        case .stored:
            writeBackStored(call, at: now, into: &effects)
        case .damaged:
            replicaIsDamaged(call.slot, call.position, at: now, into: &effects)
        case .busy, .failed, .storedButUnseen, .coordinated, .tooLate, .time, .farewell, .lacksRoom:
            replicaFailedGet(call.slot, call.position, at: now, into: &effects)
        }
    }

    /// Handles a replica, or this node itself, that has a different view of the partition than the read. The read
    /// restarts with the next view, or at its alarm.
    mutating func disagreed(
        _ slot: SlotID, _ work: GetWork, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        effects.emit(.observe(.disagreed))
        gets.change(slot) { $0.isStale = true }
        gets.setAlarm(
            work.coordination.hasReplied ? .repair : .restart,
            at: retryTime(of: work.began, before: work.deadline, now: now), of: slot)
    }

    /// Handles the local store's rejection of a written-back result.
    mutating func writeBackRejected(_ call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        gets.change(call.slot) { $0.isRejected = true }
        replicaFailedGet(call.slot, call.position, at: now, into: &effects)
    }

    /// Handles the local store's commit of a written-back result, or its failure. The coordination ignores both if the
    /// store has rejected the result before.
    mutating func writeBackCommitted(
        _ call: CallID, _ failure: StorageFailure?, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        if failure == nil {
            writeBackStored(call, at: now, into: &effects)
        } else {
            replicaFailedGet(call.slot, call.position, at: now, into: &effects)
        }
    }

    /// Handles a replica, or the local store, that has stored a written-back result.
    private mutating func writeBackStored(_ call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        let step = gets.change(call.slot) { $0.coordination.writtenBack(call.position) }
        applyGetStep(step, of: call.slot, at: now, into: &effects)
    }

    /// Handles a replica's copy, from this node's store or from another node. After the last copy, it is known which
    /// replicas are stale, and they are repaired.
    mutating func replicaSentCopy(
        _ call: CallID, _ object: Object?, _ origin: CopyOrigin, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        guard let next = gets.change(call.slot, { $0.receive(object, from: call.position, origin) }) else { return }
        applyGetStep(next.step, of: call.slot, at: now, into: &effects)
        if next.releasesDeferred { releaseDeferredCopies(of: call.slot, at: now, into: &effects) }
    }

    mutating func replicaIsDamaged(
        _ slot: SlotID, _ position: Int, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        releaseDeferredCopies(of: slot, at: now, into: &effects)
        offerFallbacks(toGet: slot)
        let step = gets.change(slot) { $0.coordination.receiveDamage(from: position) }
        applyGetStep(step, of: slot, at: now, into: &effects)
    }

    mutating func replicaFailedGet(
        _ slot: SlotID, _ position: Int, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        releaseDeferredCopies(of: slot, at: now, into: &effects)
        offerFallbacks(toGet: slot)
        let step = gets.change(slot) { $0.coordination.fail(position) }
        applyGetStep(step, of: slot, at: now, into: &effects)
    }

    /// Handles the alarm of a read.
    mutating func expireGet(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = gets[slot] else { return }
        let step: GetStep?
        switch now < work.deadline ? work.alarm : .deadline {
        case .hedge:
            gets.setAlarm(.fallback, at: work.fallbackTime, of: slot)
            // The reserve is empty if the other holders have already replaced failed ones.
            guard work.coordination.canHedge else { return }
            measure(work, late: work.coordination.outstanding.count)
            effects.emit(.observe(.hedged))
            step = gets.change(slot) { $0.coordination.hedge() }
        case .fallback:
            gets.setAlarm(.deadline, at: work.deadline, of: slot)
            offerFallbacks(toGet: slot)
            applyGetStep(gets.change(slot) { $0.coordination.useFallbacks() }, of: slot, at: now, into: &effects)
            return releaseDeferredCopies(of: slot, at: now, into: &effects)
        case .restart:
            restartGet(slot, at: now, into: &effects)
            return
        case .repair, .deadline:
            releaseDeferredCopies(of: slot, at: now, into: &effects)
            step = gets.change(slot) { $0.coordination.expire() }
        }
        applyGetStep(step, of: slot, at: now, into: &effects)
    }

    /// Begins a read again, under the current view. If the client has its reply, the read only waits for the remaining
    /// replicas, to repair them.
    mutating func restartGet(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = gets[slot] else { return }
        guard !work.coordination.hasReplied else {
            gets.change(slot) { $0.isStale = false }
            gets.setAlarm(.deadline, at: work.deadline, of: slot)
            return
        }
        gets.remove(slot)
        beginGet(
            work.request, for: work.recipient, began: work.began, deadline: work.deadline, at: now, into: &effects)
    }

    /// Finds the fallbacks for a read, unless it has them.
    private mutating func offerFallbacks(toGet slot: SlotID) {
        guard let work = gets[slot], !work.coordination.hasReplied, work.plan.fallbacks.isEmpty else { return }
        let down = down
        if let found = gets.change(slot, { $0.plan.addFallbacks(down: down) }) {
            gets.change(slot) { $0.coordination.offer(fallbacks: found) }
        }
    }

    /// Reports the failure of a read that could not begin.
    private mutating func fail(
        _ failure: KeyFailure, _ recipient: ReadRecipient, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch recipient {
        case .caller(let caller), .callerUnlessVoted(let caller, _, _):
            failClient(failure, caller, into: &effects)
        case .write(let slot):
            if let work = puts.remove(slot) { fail(failure, work.put, at: now, into: &effects) }
        }
    }
}
