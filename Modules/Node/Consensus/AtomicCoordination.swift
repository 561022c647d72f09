import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// Gets one batch of operations on a key decided: Paxos on the key's register (Rystsov, "CASPaxos: Replicated State
/// Machines without logs", 2018).
///
/// ```
///   idle ── prepare ──► promising ──► preparing ── quorum ──► prepared
///    ▲ │                                 │                       │
///    │ └── propose, after its own chosen vote ──┐                │ propose
///    │                                   │      ▼                ▼
///    └────────── no quorum ──────────────┴── accepting ◄── proposing
///                                               └── quorum ──► chosen
/// ```
/// Each round begins with a step of the proposer's own store. Its copy goes to the other replicas before that is
/// synced, and counts afterwards. The type is a pure state machine over positions, and has no timers.
package struct AtomicCoordination: Sendable {
    /// What the proposer does next.
    package enum Step: Equatable, Sendable {
        case wait
        /// A replica does not count. Others still can, but if they are slow, another attempt is more likely to succeed.
        case waitBriefly
        /// Send an ``Exchange`` with this object to these replicas.
        case send(Object, to: PositionSet)
        /// Call ``propose(_:in:)``.
        case propose
        /// Begin again with ``prepare(in:bootID:attempt:generation:)``: at once, or after a random time.
        case retry(atOnce: Bool)
        /// The vote is chosen, and the first operations have these responses; `nil` if one was too late, and has not
        /// run. Further operations have not run either.
        case chosen([KeyResponse?], Decision)
        /// The outcome of those operations that ``mayHaveApplied(_:)`` names is unknown.
        case giveUp
    }

    /// What follows from a chosen vote.
    package struct Decision: Equatable, Sendable {
        package let position: Vote.Position
        /// Whether the batch has written after a first round, which renews the right to skip that round.
        package let renewsLead: Bool
        /// Whether the vote hides a value that can go now (``RegisterStep/fold(_:)``).
        package let needsFold: Bool
    }

    private enum Phase {
        case idle
        case promising(horizon: UInt64)
        case preparing(Ballot, answers: Object, floor: HybridTimestamp)
        case prepared(Ballot, answers: Object, floor: HybridTimestamp)
        case proposing(Vote.Position)
        case accepting(Attempt, Decision)
    }

    /// A plain write that a majority acknowledges within this time keeps its place in the order, in milliseconds. An
    /// atomic write is stamped no earlier than this before its first round.
    package static let horizon: UInt64 = 5000

    /// The current round, or the last one.
    package private(set) var round: Round?
    /// The generation in which the attempt has begun. All of its copies carry it.
    package private(set) var generation = ReapGeneration.first
    private var phase = Phase.idle
    private var highest = Ballot.zero
    private var attempts: [Attempt] = []
    private var firstGeneration = ReapGeneration.first

    package init() {}

    /// Returns whether the operation at an index of the batch may take effect, whatever the proposer does from now on.
    package func mayHaveApplied(_ index: Int) -> Bool {
        if case .proposing = phase { return true }
        return attempts.contains { attempt in
            index < attempt.responses.count && attempt.responses[index]?.dot != nil
        }
    }

    /// What the first round has found, and the least timestamp of a write; `nil` except after ``Step/propose``.
    package var prepared: (answers: Object, floor: HybridTimestamp)? {
        if case .prepared(_, let answers, let floor) = phase { (answers, floor) } else { nil }
    }

    // MARK: - The beginning of a round

    /// Begins an attempt, and returns the step for the proposer's store. `attempt` is unique in this process.
    ///
    /// - Parameter quietTime: For how many milliseconds no tombstone can have been reaped. A write may be stamped so
    ///   long before the present, if that is more than the ``horizon``.
    package mutating func prepare(
        in round: Round, bootID: UInt64, attempt: UInt64, generation: ReapGeneration, quietTime: UInt64 = 0
    ) -> RegisterStep {
        (self.round, self.generation, phase) = (round, generation, .promising(horizon: max(Self.horizon, quietTime)))
        return .promise(above: highest, bootID: bootID, attempt: attempt, generation: generation)
    }

    /// Begins the second round, after ``Step/propose``.
    package mutating func propose(_ work: Proposal.Work, in round: Round) -> RegisterStep {
        guard case .prepared(let ballot, let answers, let floor) = phase else {
            preconditionFailure("a proposal in the phase \(phase)")
        }
        return propose(work, at: Vote.Position(ballot), answers: answers, floor: floor, in: round)
    }

    /// Begins an attempt without a first round, because this proposer has just got a vote chosen.
    package mutating func propose(
        _ work: Proposal.Work, after lead: Vote.Position, in round: Round, generation: ReapGeneration
    ) -> RegisterStep {
        self.generation = generation
        let position = Vote.Position(lead.ballot, step: lead.step + 1)
        // A higher timestamp could hide a plain write that this proposer has missed.
        return propose(work, at: position, answers: Object(), floor: .zero, in: round)
    }

    private mutating func propose(
        _ work: Proposal.Work, at position: Vote.Position, answers: Object, floor: HybridTimestamp,
        in round: Round
    ) -> RegisterStep {
        (self.round, phase) = (round, .proposing(position))
        if attempts.isEmpty { firstGeneration = generation }
        return .propose(
            Proposal(
                position: position, answers: answers, floor: floor, work: work, attempts: attempts,
                firstGeneration: firstGeneration))
    }

    // MARK: - Events

    /// Handles the outcome of the store's step, and the copy after it.
    package mutating func performed(_ outcome: RegisterStep.Outcome, copy: Object) -> Step {
        highest = max(highest, copy.promise)
        switch (phase, outcome) {
        case (.promising(let horizon), .promised(let wall)):
            let floor = HybridTimestamp(milliseconds: wall - min(wall, horizon))
            phase = .preparing(copy.promise, answers: copy, floor: floor)
            return .send(Object(promising: copy.promise), to: round?.peers ?? [])
        case (.proposing(let position), .proposed(.cast(let attempt))):
            let hasWritten = attempt.dot != nil
            let isNew = hasWritten && !attempts.contains { $0.dot == attempt.dot }
            if isNew { attempts.append(attempt) }
            let decision = Decision(
                position: position, renewsLead: isNew && position.step == 0, needsFold: copy.hidesValue)
            if PlantedBug.refusalIsNotVoted.isPlanted, !hasWritten { return .chosen(attempt.responses, decision) }
            phase = .accepting(attempt, decision)
            return .send(copy, to: round?.peers ?? [])
        case (.proposing(let position), .proposed(.outdated)):
            phase = .idle
            return .retry(atOnce: position.step > 0)
        case (.proposing, .proposed(.untraceable)):
            phase = .idle
            return .giveUp
        default:
            preconditionFailure("\(outcome) in the phase \(phase)")
        }
    }

    /// Ends the attempt. During a step of the store, only if that was refused.
    package mutating func abandon() {
        phase = .idle
    }

    /// Handles the answer of a replica. That of the proposer's own store is its commit.
    package mutating func receive(_ answer: ExchangeAnswer, from position: Int) -> Step {
        guard var round, round.outstanding.contains(position) else { return .wait }
        var counts = answer == .same
        if case .copy(let copy) = answer {
            highest = max(highest, copy.promise)
            switch phase {
            case .preparing(let ballot, var answers, let floor):
                counts = copy.promise == ballot
                if counts { answers.merge(copy) }
                phase = .preparing(ballot, answers: answers, floor: floor)
            case .accepting(let attempt, let decision):
                counts = copy.promise == decision.position.ballot && attempt.hasMissedNothing(of: copy)
                if PlantedBug.leadOutlivesPromise.isPlanted, decision.position.step > 0,
                    copy.promise > decision.position.ballot
                {
                    counts = true
                }
            case .idle, .promising, .prepared, .proposing:
                break
            }
        }
        round.settle(position, counts: counts)
        self.round = round
        switch phase {
        case .preparing(let ballot, let answers, let floor) where round.isComplete:
            phase = .prepared(ballot, answers: answers, floor: floor)
            return .propose
        case .accepting(let attempt, let decision) where round.isComplete:
            phase = .idle
            return .chosen(attempt.responses, decision)
        case .preparing, .accepting:
            guard !round.isPossible else { return counts ? .wait : .waitBriefly }
            phase = .idle
            return .retry(atOnce: false)
        case .idle, .promising, .prepared, .proposing:
            return .wait
        }
    }

    /// Whether the round waits for answers, and not for a step of the store.
    package var isAwaitingAnswers: Bool {
        switch phase {
        case .preparing, .accepting: true
        case .idle, .promising, .prepared, .proposing: false
        }
    }
}
