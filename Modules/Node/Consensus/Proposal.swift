import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// What a proposer needs to turn a batch into a vote. Its store does that in one operation, so that no plain write of
/// this node comes in between.
package struct Proposal: Sendable {
    /// The batch of a proposal.
    package enum Work: Sendable {
        /// Operations that the store runs.
        case entries([Entry], refusalOfGrowth: RequestFailure? = nil)
        /// What another thread has made of them.
        case result(BatchRun.Result)
    }

    /// An operation of the batch.
    package struct Entry: Sendable {
        let operation: AtomicOperation
        /// The last instant at which it may run: its deadline, or the end of its lease. `nil` if it has its response.
        let latest: Instant?

        package init(_ operation: AtomicOperation, latest: Instant?) {
            self.operation = operation
            self.latest = latest
        }
    }

    /// What has become of a proposal.
    package enum Outcome: Sendable {
        /// The copy has the vote.
        case cast(Attempt)
        /// The copy has a higher promise, or has changed since the proposer's last vote or since the batch has run.
        /// Nothing was done.
        case outdated
        /// An earlier attempt may or may not have taken effect, so the batch must not run again.
        case untraceable
    }

    let position: Vote.Position
    /// The merged answers of the first round; empty if that was skipped.
    package let answers: Object
    /// The least timestamp of a write.
    let floor: HybridTimestamp
    let work: Work
    /// The earlier attempts of this batch that have written.
    let attempts: [Attempt]
    /// The generation in which the first of them has begun.
    let firstGeneration: ReapGeneration

    /// Casts the vote in the proposer's copy, into which the ``answers`` are merged.
    package func cast(in copy: inout Object, _ store: StoreContext) -> Outcome {
        var vote = copy.vote
        guard copy.promise == position.ballot, vote.position < position else { return .outdated }
        let isPrepared = position.step == 0
        if !isPrepared {
            let last = Vote.Position(position.ballot, step: position.step - 1)
            guard vote.position == last, copy.siblings.count == 1, copy.siblings.first?.dot == vote.sibling?.dot else {
                return .outdated
            }
        }
        var attempt: Attempt
        switch PlantedBug.retryRunsAgain.isPlanted ? .none : trace(in: copy, generation: store.generation) {
        case .unclear:
            return .untraceable
        case .inLineage(let earlier):
            attempt = earlier
            attempt.isPrepared = true
        case .none:
            guard let result = result(on: copy, store) else { return .outdated }
            if result.hasWritten { vote.advance(to: result.object) }
            attempt = Attempt(
                responses: result.responses, dot: result.hasWritten ? vote.sibling?.dot : nil,
                seen: result.object.context, actor: store.actor, isPrepared: isPrepared)
        }
        vote.position = position
        copy.cast(vote)
        return .cast(attempt)
    }

    /// Returns what the batch makes of the copy, or `nil` if it has run on another one.
    private func result(on copy: Object, _ store: StoreContext) -> BatchRun.Result? {
        switch work {
        case .entries(let entries, let refusal):
            let basis: BatchRun.Basis = BatchRun.Basis(copy, actor: store.actor, limits: store.limits)
            return BatchRun(entries, on: basis, floor: floor, refusalOfGrowth: refusal)
                .perform(at: store.time, interpreter: store.interpreter) { store.now }
        case .result(let result):
            return result.holds(for: copy, store) ? result : nil
        }
    }

    private enum Trace {
        /// No earlier attempt is part of the vote, and none can be chosen once this one is.
        case none
        /// The vote is that of this attempt, or was computed from it.
        case inLineage(Attempt)
        case unclear
    }

    private func trace(in copy: Object, generation: ReapGeneration) -> Trace {
        guard !attempts.isEmpty else { return .none }
        // After two generations, its trace may have been reaped.
        guard generation.overlaps(firstGeneration) else { return .unclear }
        let lineage = copy.vote.lineage
        if let attempt = attempts.last(where: { $0.dot.map(lineage.contains) == true }) {
            return attempt.hasMissedNothing(of: copy) ? .inLineage(attempt) : .unclear
        }
        return attempts.contains { $0.dot.map(copy.context.contains) == true } ? .unclear : .none
    }
}

extension [Proposal.Entry] {
    /// Whether the clients of all operations get only the last write of a key, as those of the Redis port do.
    package var areOfLastWrite: Bool { allSatisfy { $0.operation.siblings == .latest } }

    /// Returns whether an event loop may run these on a copy: they are few, and small together with it.
    func areSmall(beside copy: Object) -> Bool {
        count <= 16 && reduce(copy.encodedByteLimit) { $0 + $1.operation.encodedByteLimit } <= ObjectSize.small
    }
}

/// What a proposer remembers of a vote that it has cast.
package struct Attempt: Sendable {
    /// The responses to the first operations if the vote is chosen; `nil` for those that were too late.
    let responses: [KeyResponse?]
    /// The last write of the batch, if it has written.
    let dot: Dot?
    /// The writes that the batch has seen or made.
    let seen: CausalContext
    let actor: ActorID
    /// Whether a quorum was read before the batch ran.
    var isPrepared: Bool

    /// Returns whether a copy has no plain write that may have ended before the batch began, and that it has not seen.
    /// Those of the proposer's own actor went through the same store, so they began later.
    func hasMissedNothing(of copy: Object) -> Bool {
        if isPrepared || PlantedBug.leaderIgnoresPlainWrites.isPlanted { return true }
        let known = copy.plain.context
        let foreign = VersionVector(known.vector.entries.filter { $0.actor != actor })
        return seen.vector.dominates(foreign) && known.cloud.allSatisfy { $0.actor == actor || seen.contains($0) }
    }
}
