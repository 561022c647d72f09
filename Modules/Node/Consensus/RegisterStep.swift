import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// What a store knows when it performs a ``RegisterStep``.
package struct StoreContext: Sendable {
    /// The issuer of new dots for the key.
    let actor: ActorID
    let generation: ReapGeneration
    let limits: SiblingLimits
    let time: CommonTime
    let now: Instant
    let interpreter: ProgramInterpreter?

    package init(
        actor: ActorID, generation: ReapGeneration, limits: SiblingLimits, wall: UInt64,
        agreement: CommonTime.Agreement = .vouched, now: Instant, interpreter: ProgramInterpreter? = nil
    ) {
        self.actor = actor
        self.generation = generation
        self.limits = limits
        time = CommonTime(wall, agreement)
        self.now = now
        self.interpreter = interpreter
    }
}

/// A change of one copy. A store merges ``incoming``, performs the step, and syncs.
package enum RegisterStep: Sendable {
    /// A replica's part in either round: nothing but the merge.
    case exchange(Object)
    /// A proposer chooses a ballot above this one and above that of its own copy, and promises it.
    case promise(above: Ballot, bootID: UInt64, attempt: UInt64, generation: ReapGeneration)
    /// A proposer runs its batch, and votes.
    indirect case propose(Proposal)
    /// A proposer removes what a vote hides, if the copy still has this one, which is chosen.
    case fold(Vote.Position)
    /// A proposer reads its copy, as the basis of a ``BatchRun``. Nothing is synced.
    case read

    /// What a step tells the proposer, beside the copy.
    package enum Outcome: Sendable {
        case done
        /// The ballot was promised at this time, in milliseconds since 1970.
        case promised(wall: UInt64)
        indirect case proposed(Proposal.Outcome)
    }

    /// The copies of other replicas that the step brings.
    package var incoming: Object {
        switch self {
        case .exchange(let object): object
        case .propose(let proposal): proposal.answers
        case .promise, .fold, .read: Object()
        }
    }

    /// Whether the store has to accept clients' writes for it.
    package var isOfClient: Bool {
        switch self {
        case .promise, .propose, .read: true
        case .exchange, .fold: false
        }
    }

    /// Whether it brings few bytes, and has no programs for the store to run.
    package var isSmall: Bool {
        guard case .propose(let proposal) = self else { return incoming.encodedByteLimit <= ObjectSize.small }
        switch proposal.work {
        case .entries(let entries, _):
            return entries.areSmall(beside: proposal.answers) && !entries.contains(where: \.operation.isProgram)
        case .result(let result):
            return proposal.answers.encodedByteLimit + result.object.encodedByteLimit <= ObjectSize.small
        }
    }

    /// Changes a copy into which ``incoming`` is merged.
    package func perform(on copy: inout Object, _ store: StoreContext) -> Outcome {
        switch self {
        case .exchange, .read:
            return .done
        case .promise(let highest, let bootID, let attempt, let generation):
            let generation = PlantedBug.ballotIgnoresGeneration.isPlanted ? .first : generation
            copy.merge(
                Object(promising: max(highest, copy.promise).next(in: generation, bootID: bootID, attempt: attempt)))
            return .promised(wall: store.time.wall)
        case .propose(let proposal):
            return .proposed(proposal.cast(in: &copy, store))
        case .fold(let position):
            if copy.vote.position == position { copy.fold() }
            return .done
        }
    }
}
