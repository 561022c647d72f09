import Causality
import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// What a read does for the sake of atomic operations, as its ``RegisterWatch`` decides: it defers unvouched copies,
/// and it may become such an operation itself. A sloppy read of an application does neither.
extension RequestShard {
    /// Returns whether this node is catching up, which matters only to reads that follow atomic operations.
    mutating func isOwnCopyUnvouched(for slot: SlotID) -> Bool {
        let forgettings = forgettings
        return gets.change(slot) { $0.plan.view.isCatchingUp($0.plan.partition, forgettings: forgettings) } == true
    }

    /// Handles a copy that is not evidence of a vote. A strict read prefers those of the other holders.
    mutating func replicaSentUnvouchedCopy(
        _ call: CallID, _ object: Object?, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        guard gets.change(call.slot, { $0.registers.note(unvouched: object, from: call.position) }) == true,
            let work = gets[call.slot]
        else { return replicaSentCopy(call, object, at: now, into: &effects) }
        if work.coordination.hasReplied || work.coordination.isWritingBack
            || work.registers.isWaitingInVain(for: work.coordination, in: work.plan.map)
        {
            return releaseDeferredCopies(of: call.slot, at: now, into: &effects)
        }
        let step = gets.change(call.slot) { $0.coordination.hedge() }
        apply(step, of: call.slot, at: now, into: &effects)
    }

    /// Lets the deferred copies of a read count, because another holder fails or is slow, or all have answered.
    mutating func releaseDeferredCopies(
        of slot: SlotID, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        for deferred in gets.change(slot, { $0.registers.release() }) ?? [] {
            replicaSentCopy(CallID(.gets, slot, position: deferred.position), deferred.copy, at: now, into: &effects)
        }
    }

    /// Releases the deferred copies of a read if all other holders have answered.
    mutating func releaseIfWaitingInVain(_ slot: SlotID, at now: Instant, into effects: inout Effects<ShardEffect>) {
        guard gets.change(slot, { $0.registers.isWaitingInVain(for: $0.coordination, in: $0.plan.map) }) == true else {
            return
        }
        releaseDeferredCopies(of: slot, at: now, into: &effects)
    }

    /// Replaces a read by an atomic operation, if what it has found calls for that. Returns whether it does.
    mutating func handOverToProposer(
        _ slot: SlotID, _ work: GetWork, before step: GetStep, at now: Instant, into effects: inout Effects<ShardEffect>
    ) -> Bool {
        guard let put = atomicOperation(inPlaceOf: work, before: step, at: now) else { return false }
        gets.remove(slot)
        beginPut(put.request, from: put.caller, began: work.began, deadline: put.deadline, at: now, into: &effects)
        return true
    }

    /// Returns the atomic operation that a read becomes because of what it has found, if any.
    private func atomicOperation(
        inPlaceOf work: GetWork, before step: GetStep, at now: Instant
    ) -> (request: PutRequest, caller: Caller, deadline: Instant)? {
        guard let result = work.coordination.result ?? work.coordination.merged, result.hasAtomicWrite else {
            return nil
        }
        switch work.recipient {
        case .callerUnlessVoted(let caller, let operation, let deadline) where step.reply != nil:
            if PlantedBug.fallbackOverlooksVote.isPlanted { return nil }
            return (PutRequest(key: work.request.key, atomic: operation.insisting), caller, deadline)
        case .caller(let caller) where step.hasResult:
            let wall = work.request.arrival + UInt64(max(work.began.nanoseconds(to: now), 0) / 1_000_000)
            guard work.registers.needsProposer(for: result, of: work.coordination, work.plan.map, at: wall) else {
                return nil
            }
            return (
                PutRequest(key: work.request.key, atomic: AtomicOperation(.none, readerTime: wall)), caller,
                work.deadline
            )
        case .caller, .callerUnlessVoted, .write:
            return nil
        }
    }
}

extension GetStep {
    /// Whether the step returns what was read, or begins to write it back.
    fileprivate var hasResult: Bool {
        if case .found = reply { true } else { !writeBack.isEmpty }
    }
}
