import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// The operations of a batch, with the state of the key on which they run.
///
/// A run has no effect, so any thread can perform it. Its result takes effect if the store still has that state when
/// it gets the ``Proposal``: a compare-and-swap.
package struct BatchRun: Sendable {
    /// A state of a key at its proposer's store.
    package struct Basis: Sendable {
        package var copy: Object
        /// The issuer of new dots for the key.
        let actor: ActorID
        let limits: SiblingLimits

        package init(_ copy: Object, actor: ActorID, limits: SiblingLimits) {
            self.copy = copy
            self.actor = actor
            self.limits = limits
        }
    }

    /// What a run has made of a batch.
    package struct Result: Sendable {
        /// The responses to the first operations; `nil` for those that were too late. The others have not run.
        package let responses: [KeyResponse?]
        /// The last instant at which all operations that have run may take effect.
        package let latest: Instant
        /// The time that the run has taken, in nanoseconds.
        package let duration: Int64
        /// The key after the run, without a register.
        let object: Object
        let hasWritten: Bool
        fileprivate let basis: Basis

        package var growth: Growth { Growth(from: basis.copy, to: object) }

        /// Whether the batch may make room. One that finds and leaves no value may delete what only others have.
        package var mayMakeRoom: Bool { growth == .shrinks || object.isDeleted(at: 0) }

        /// Returns whether a run on this copy would have found the same, and issued the same dots.
        func holds(for copy: Object, _ store: StoreContext) -> Bool {
            if PlantedBug.staleRunIsCast.isPlanted { return store.now <= latest }
            return store.now <= latest && store.actor == basis.actor && copy.looksLike(basis.copy)
        }
    }

    /// The time after which a run leaves further operations to the next batch, in nanoseconds. So the first ones get
    /// their responses, and keep to their leases, however many wait behind them.
    package static let timeLimit: Int64 = 20_000_000
    /// The size of the programs' outputs from which it does the same.
    static let outputByteLimit: Int = 4 << 20

    let basis: Basis
    /// The least timestamp of a write.
    let floor: HybridTimestamp
    let entries: [Proposal.Entry]
    /// The failure of operations that would make the value larger, if the disk has no room for them.
    let refusalOfGrowth: RequestFailure?

    package init(
        _ entries: [Proposal.Entry], on basis: Basis, floor: HybridTimestamp = .zero,
        refusalOfGrowth: RequestFailure? = nil
    ) {
        self.entries = entries
        self.basis = basis
        self.floor = floor
        self.refusalOfGrowth = refusalOfGrowth
    }

    /// Whether an event loop may try it.
    package var isSmall: Bool { entries.areSmall(beside: basis.copy) }

    /// Runs the operations, one after the other. `clock` returns the node's time.
    package func perform(at time: CommonTime, interpreter: ProgramInterpreter?, clock: () -> Instant) -> Result {
        var evaluation: Evaluation = Evaluation(
            of: basis.copy, as: basis.actor, timestamp: timestamp(at: time.wall), wall: time.wall,
            agreement: time.agreement, limits: basis.limits, refusalOfGrowth: refusalOfGrowth, interpreter: interpreter)
        let began: Instant = clock()
        var (responses, latest, now): ([KeyResponse?], Instant, Instant) = ([], .distantFuture, began)
        for entry in entries {
            guard began.nanoseconds(to: now) < Self.timeLimit, evaluation.outputByteCount < Self.outputByteLimit else {
                break
            }
            guard let end = entry.latest, now <= end else {
                responses.append(nil)
                continue
            }
            responses.append(evaluation.apply(entry.operation))
            latest = min(latest, end)
            if entry.operation.isProgram { now = clock() }
        }
        return Result(
            responses: responses, latest: latest, duration: began.nanoseconds(to: now), object: evaluation.object,
            hasWritten: evaluation.hasWritten, basis: basis)
    }

    /// A write sits directly behind the one that it was computed from, so that it hides no concurrent plain write.
    /// Clients that get all siblings lose nothing by a later timestamp, which tells them when the value was written.
    private func timestamp(at wall: UInt64) -> HybridTimestamp {
        if PlantedBug.atomicWriteIsStampedAnew.isPlanted { return HybridTimestamp(milliseconds: wall, counter: .max) }
        let last: HybridTimestamp = basis.copy.siblings.reduce(.zero) { max($0, $1.timestamp) }
        if PlantedBug.commandHidesPlainWrite.isPlanted {
            return max(HybridTimestamp(milliseconds: wall - min(wall, AtomicCoordination.horizon)), last)
        }
        return last != .zero && entries.areOfLastWrite ? last : max(floor, last)
    }
}
