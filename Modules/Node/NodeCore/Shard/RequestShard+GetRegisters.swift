import Causality
import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// What a read does for the sake of atomic operations, as its ``RegisterWatch`` decides: it releases deferred copies,
/// and it may become such an operation itself. A sloppy read of an application does neither.
extension RequestShard {
    /// Ends the deferral of the copies of a read, because another holder fails or is slow, or all have answered.
    mutating func releaseDeferredCopies(
        of slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        for deferred in gets.change(slot, { $0.releaseDeferredCopies() }) ?? [] {
            let step = gets.change(slot) { $0.receive(deferred: deferred) }
            applyGetStep(step, of: slot, at: now, into: &effects)
        }
    }

    /// Replaces a read by an atomic operation, if what it has found calls for that. Returns whether it does.
    mutating func handOverToProposer(
        _ slot: SlotID, _ work: GetWork, before step: GetStep, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) -> Bool {
        if case .caller(let caller) = work.recipient, step.hasResult, work.cannotJudgeExpiry {
            gets.remove(slot)
            failClient(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), caller, into: &effects)
            return true
        }
        guard let put = atomicOperation(inPlaceOf: work, before: step, at: now) else { return false }
        gets.remove(slot)
        // The proposer needs only a quorum, and so may miss a plain write that the read has seen.
        repair(work.coordination.staleReplicas(), after: work, into: &effects)
        beginPut(
            .atomic(put.request), from: put.caller, began: work.began, deadline: put.deadline, at: now, into: &effects)
        return true
    }

    /// Returns the atomic operation that a read becomes because of what it has found, if any.
    private func atomicOperation(
        inPlaceOf work: GetWork, before step: GetStep, at now: Instant
    ) -> (request: AtomicCommand, caller: Caller, deadline: Instant)? {
        guard let result = work.coordination.result ?? work.coordination.merged, result.hasAtomicWrite else {
            return nil
        }
        switch work.recipient {
        case .callerUnlessVoted(let caller, let operation, let deadline) where step.reply != nil:
            if PlantedBug.fallbackOverlooksVote.isPlanted { return nil }
            return (AtomicCommand(operation.insisting, on: work.request.key), caller, deadline)
        case .caller(let caller) where step.hasResult:
            let wall =
                work.request.arrival.map { $0 + UInt64(max(work.began.nanoseconds(to: now), 0) / 1_000_000) } ?? 0
            guard let registers = work.registers,
                registers.needsProposer(for: result, of: work.coordination, work.plan.map, at: wall)
            else { return nil }
            return (
                AtomicCommand(AtomicOperation(.none, readerTime: wall), on: work.request.key), caller,
                work.deadline
            )
        case .caller, .callerUnlessVoted, .write:
            return nil
        }
    }
}

extension GetWork {
    /// Whether the read has found an atomic write that expires, and began before the node knew the time.
    fileprivate var cannotJudgeExpiry: Bool {
        guard request.arrival == nil, registers != nil, let result = coordination.result ?? coordination.merged else {
            return false
        }
        return result.hasAtomicWrite && result.siblings.contains { $0.expiry != 0 }
    }
}

extension GetStep {
    /// Whether the step returns what was read, or begins to write it back.
    fileprivate var hasResult: Bool {
        if case .found = reply { true } else { !writeBack.isEmpty }
    }
}
