import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// The replicas of a write that this node coordinates: their answers, their failures, and a new view.
extension RequestShard {
    /// Handles the commit of this node's own copy, which counts like the acknowledgement of another replica.
    mutating func putCommitted(
        _ call: CallID, _ failure: StorageFailure?, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard puts.read(call.slot, { $0.own == call.position && $0.local.isInBatch }) == true else { return }
        puts.change(call.slot) { $0.local.commit(failure) }
        if failure == nil {
            let isDurable = configuration.isDurable
            let step = puts.change(call.slot) { $0.coordination.acknowledge($0.own, isDurable: isDurable) }
            applyPutStep(step, of: call.slot, at: now, into: &effects)
        } else {
            replicaFailedPut(call.slot, call.position, at: now, into: &effects)
        }
    }

    /// Handles another replica's answer to the object that it was sent.
    mutating func replicaAnsweredPut(
        _ call: CallID, _ response: PeerResponse, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch response {
        case .stored(let isDurable):
            let step = puts.change(call.slot) { $0.coordination.acknowledge(call.position, isDurable: isDurable) }
            applyPutStep(step, of: call.slot, at: now, into: &effects)
        case .storedButUnseen(let unseen):
            if let put = puts.read(call.slot, { $0.put }), put.isOutOfTurn, !PlantedBug.hotKeyIsNotNoticed.isPlanted {
                orderedKeys.insert(put.token, at: now)
            }
            let step = puts.change(call.slot) { work in
                work.reports.note(unseen)
                return work.coordination.acknowledgeBeforeSecondWrite(call.position)
            }
            applyPutStep(step, of: call.slot, at: now, into: &effects)
        case .differentView:
            guard let work = puts[call.slot] else { return }
            effects.emit(.observe(.disagreed))
            effects.emit(.exchangeNeeded(with: work.plan.node(at: call.position)))
            puts.change(call.slot) { $0.isStale = true }
            puts.setAlarm(retryTime(of: work.put.began, before: work.put.deadline, now: now), of: call.slot)
        case .lacksRoom:
            puts.change(call.slot) { $0.lacksRoom = true }
            replicaFailedPut(call.slot, call.position, at: now, into: &effects)
        case .time(let time):
            firstOwnerRuns(time, call, at: now, into: &effects)
        case .busy, .failed, .damaged, .copy, .nonVotingCopy, .same, .coordinated, .tooLate, .farewell:
            replicaFailedPut(call.slot, call.position, at: now, into: &effects)
        }
    }

    /// Handles a replica that has failed or cannot be reached. A fallback takes its place, unless the write is strict.
    mutating func replicaFailedPut(
        _ slot: SlotID, _ position: Int, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        offerFallbacks(toPut: slot)
        let step = puts.change(slot) { $0.coordination.fail(position) }
        applyPutStep(step, of: slot, at: now, into: &effects)
    }

    /// Handles the alarm of a write: its deadline, the time for a restart, or the end of the fallback delay.
    mutating func expirePut(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = puts[slot] else { return }
        guard now < work.put.deadline else {
            let step = puts.change(slot) { $0.coordination.expire() }
            applyPutStep(step, of: slot, at: now, into: &effects)
            return
        }
        guard !work.isStale else {
            restartPut(slot, at: now, into: &effects)
            return
        }
        let next: Instant = now < work.fallbackTime ? work.fallbackTime : work.put.deadline
        let watch: Instant? = watchFirstOwner(of: slot, at: now, into: &effects)
        guard puts.contains(slot) else { return }
        puts.setAlarm(min(watch ?? next, next), of: slot)
        guard work.fallbackTime <= now else { return }
        offerFallbacks(toPut: slot)
        let step = puts.change(slot) { $0.coordination.useFallbacks() }
        applyPutStep(step, of: slot, at: now, into: &effects)
    }

    /// Sends a write that already has its dot to the replicas of the new view. Replicas that have acknowledged it are
    /// asked again, and reply at once.
    mutating func restartPut(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = puts[slot], work.local.made != nil, !work.coordination.hasReplied else {
            puts.change(slot) { $0.isStale = false }
            if let work = puts[slot] {
                puts.setAlarm(work.put.deadline, of: slot)
            }
            return
        }
        var plan = ReplicaPlan(view: view, token: work.put.token, down: down)
        guard let own = plan.addOwnPosition(down: down) else {
            // This node has left, and is not even a fallback of the partition now. Its copy is a stray, which is sent
            // to the owners.
            let step = puts.change(slot) { $0.coordination.expire() }
            applyPutStep(step, of: slot, at: now, into: &effects)
            return
        }
        puts.remove(slot)
        var again = work
        again.plan = plan
        again.own = own
        again.isStale = false
        again.local.restart()
        again.coordination = coordination(of: work.put.options, plan, own: own)
        again.fallbackTime = min(work.put.deadline, now.advanced(byNanoseconds: configuration.fallbackDelay))
        guard let slot = puts.insert(again, alarm: again.fallbackTime) else { return }
        let step = puts.change(slot) { $0.coordination.resume() }
        applyPutStep(step, of: slot, at: now, into: &effects)
        if case .committed = work.local, !work.asksForUnseen {
            let isDurable = configuration.isDurable
            let step = puts.change(slot) { $0.coordination.acknowledge(own, isDurable: isDurable) }
            applyPutStep(step, of: slot, at: now, into: &effects)
        } else if puts[slot] != nil, let object = work.local.made?.object {
            // The store will report the commit for the old slot, which is ignored. Merging the same object again gives
            // a report for the new one. And if this node has only now become a holder, it may have more than it had.
            let operation: StoreOperation = .storing(
                object, token: work.put.token, key: work.put.key, generation: work.generation,
                asksForUnseen: work.asksForUnseen)
            effects.emit(.store(CallID(.puts, slot, position: own), operation))
            reportIfNotOwner(work.put.token, into: &effects)
        }
    }

    /// Handles the own store's result after ``restartPut(_:at:into:)``. The store then acts like that of any replica.
    mutating func restartedPutPrepared(
        _ call: CallID, _ operation: PreparedOperation, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch PreparedCopy(operation) {
        case .stored:
            break
        case .storedButUnseen(let unseen):
            puts.change(call.slot) { $0.reports.note(unseen) }
        case .refused:
            // The write goes on, because the other replicas may have it already.
            puts.change(call.slot) { $0.local.rejectMerge() }
            replicaFailedPut(call.slot, call.position, at: now, into: &effects)
        }
    }

    private mutating func offerFallbacks(toPut slot: SlotID) {
        guard let work = puts[slot], !work.coordination.hasReplied, work.plan.fallbacks.isEmpty else { return }
        let down = down
        if let found = puts.change(slot, { $0.plan.addFallbacks(down: down) }) {
            puts.change(slot) { $0.coordination.offer(fallbacks: found) }
        }
    }
}
