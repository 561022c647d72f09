import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The steps that ``GetCoordination`` decides on: questions to the replicas, the write-back, the reply and repairs.
extension RequestShard {
    /// Performs the actions that ``GetCoordination`` has decided on. The usual read has two steps: the first only asks,
    /// and the second replies and finishes.
    mutating func applyGetStep(
        _ step: GetStep?, of slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let step, !step.isEmpty else { return }
        if handOverIfAtomic(slot, before: step, at: now, into: &effects) { return }
        if !step.ask.isEmpty { gets.change(slot) { $0.ask(step.ask, as: slot, into: &effects) } }
        if step.isFinished, step.writeBack.isEmpty {
            if let work = gets.remove(slot) { replyAndRepair(step, work, at: now, into: &effects) }
        } else if step.hasReply || !(step.writeBack | step.repair).isEmpty {
            applyWhileWaiting(step, of: slot, at: now, into: &effects)
        }
    }

    private mutating func replyAndRepair(
        _ step: GetStep, _ work: GetWork, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        if let outcome = step.reply {
            measure(work, late: 0)
            replyToReader(response(for: outcome, of: work), to: work, at: now, into: &effects)
        }
        if !step.repair.isEmpty { repair(step.repair, after: work, into: &effects) }
    }

    /// Performs a step for which the read stays in the table: it writes back, or replies before the last replica has.
    private mutating func applyWhileWaiting(
        _ step: GetStep, of slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let work = gets[slot] else { return }
        if let result = work.coordination.result, !step.writeBack.isEmpty {
            writeBack(result, to: step.writeBack, of: slot, work, at: now, into: &effects)
        }
        replyAndRepair(step, work, at: now, into: &effects)
        if step.isFinished {
            gets.remove(slot)
        } else if step.hasReply {
            // Wait for the other replicas, to repair them, but not long. Otherwise a slow replica would fill the table
            // with reads whose clients have their replies.
            gets.setAlarm(
                .repair, at: min(work.deadline, now.advanced(byNanoseconds: configuration.fallbackDelay)), of: slot)
        }
    }

    /// Has the key's proposer answer in place of the read, if the key has a register that calls for it. Returns whether
    /// it does.
    @inline(__always)
    private mutating func handOverIfAtomic(
        _ slot: SlotID, before step: GetStep, at now: Instant, into effects: inout Effects<RequestEffect>
    ) -> Bool {
        guard gets.read(slot, { $0.coordination.merged?.hasRegister == true }) == true, let work = gets[slot] else {
            return false
        }
        return handOverToProposer(slot, work, before: step, at: now, into: &effects)
    }

    /// Passes the result to the client, or to the write that needed the read.
    private mutating func replyToReader(
        _ response: KeyResponse, to work: GetWork, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch work.recipient {
        case .caller(let caller):
            replyToClient(response, caller, at: now, into: &effects)
        case .callerUnlessVoted(let caller, let operation, _):
            replyWithoutVote(of: operation, work, with: response, to: caller, at: now, into: &effects)
        case .write(let slot):
            let failure: KeyFailure? = if case .failed(let failure) = response { failure } else { nil }
            retryPut(slot, recovered: work.coordination.merged, failure: failure, at: now, into: &effects)
        }
    }

    mutating func replyToClient(
        _ response: KeyResponse, _ caller: Caller, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        if case .failed(let failure) = response { return failClient(failure, caller, into: &effects) }
        busyReporter.countRequest(at: now, into: &effects)
        effects.emit(.reply(response, to: caller))
    }

    /// Adjusts the delay of later hedges by how many replicas have answered before this one, and how many have not.
    /// Each read counts once: its alarm is for a hedge until it hedges, replies or writes back.
    mutating func measure(_ work: GetWork, late: Int) {
        if work.alarm == .hedge { hedge.record(inTime: work.coordination.answered.count, late: late) }
    }

    /// Sends the result of a strict read to replicas that lack it, before the client gets it. Like a write, this only
    /// counts if the replica agrees about the partition.
    private mutating func writeBack(
        _ result: Object, to positions: PositionSet, of slot: SlotID, _ work: GetWork, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        measure(work, late: 0)
        if !work.isStale {
            gets.setAlarm(
                .fallback, at: min(work.deadline, now.advanced(byNanoseconds: configuration.fallbackDelay)), of: slot)
        }
        effects.emit(.observe(.wroteBack(replicas: positions.count)))
        let key = work.request.key
        var wasRejectedBefore = false
        for position in positions {
            let call = CallID(.gets, slot, position: position)
            let node = work.plan.node(at: position)
            if node == view.own {
                // After a rejection, a reported commit may not contain this result.
                guard !work.isRejected else {
                    wasRejectedBefore = true
                    continue
                }
                guard agrees(work.plan.placement, about: work.token) else {
                    gets.change(slot) { $0.coordination.withdraw(position) }
                    disagreed(slot, work, at: now, into: &effects)
                    continue
                }
                effects.emit(
                    .store(call, .merge(token: work.token.value, key: key, object: result, generation: work.generation))
                )
                reportIfNotOwner(work.token, into: &effects)
            } else {
                let store = PeerRequest.store(
                    key: key, object: result, purpose: .write(work.plan.placement), generation: work.generation)
                effects.emit(.send(store, to: node, call: call))
            }
        }
        if wasRejectedBefore, let own = work.plan.ownPosition {
            replicaFailedGet(slot, own, at: now, into: &effects)
        }
    }

    /// Sends the merged object to the replicas that were stale. Nobody waits for the outcome: if this fails, the next
    /// read that asks the replica repairs it.
    func repair(_ stale: PositionSet, after work: GetWork, into effects: inout Effects<RequestEffect>) {
        guard let merged = work.coordination.merged, !stale.isEmpty else { return }
        effects.emit(.observe(.repaired(replicas: stale.count)))
        if configuration.isTraced { effects.emit(.followUp(for: caller(of: work.recipient))) }
        for position in stale { repair(work, with: merged, at: work.plan.node(at: position), into: &effects) }
    }

    private func repair(
        _ work: GetWork, with object: Object, at node: NodeID, into effects: inout Effects<RequestEffect>
    ) {
        if PlantedBug.readRepairMendsItsCoordinatorOnly.isPlanted, node != view.own { return }
        let (key, token, generation) = (work.request.key, work.token, work.generation)
        if node == view.own {
            effects.emit(.store(.ignored, .merge(token: token.value, key: key, object: object, generation: generation)))
            reportIfNotOwner(token, into: &effects)
        } else {
            let store = PeerRequest.store(key: key, object: object, purpose: .repair, generation: generation)
            effects.emit(.send(store, to: node, call: .ignored))
        }
    }

    private func response(for outcome: GetOutcome, of work: GetWork) -> KeyResponse {
        switch outcome {
        case .found(let object): KeyResponse(reading: object)
        case .absent: .absent
        case .unavailable(let required, let available)
        where !work.coordination.damaged.isEmpty && (work.coordination.missing - work.coordination.damaged).isEmpty:
            // Every replica that did not answer has a damaged copy.
            .failed(
                .storage(
                    "the copy of this key is damaged or lost on "
                        + "\(Wording.count(work.coordination.damaged.count, "replica")), and only "
                        + "\(available) of \(required) required answers arrived: try again after the repair, and if that "
                        + "finds no intact copy, restore a backup or write the key again",
                    outcome: .notApplied))
        case .unavailable(let required, let available):
            .failed(
                .unavailable(
                    required: required, available: available,
                    missing: work.plan.members(at: work.coordination.missing), outcome: .notApplied))
        case .timeout(let required, let available):
            .failed(
                .timeout(
                    required: required, available: available,
                    missing: work.plan.members(at: work.coordination.missing), outcome: .notApplied))
        }
    }
}
