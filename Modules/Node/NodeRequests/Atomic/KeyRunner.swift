import Causality
import Consensus
import Coordinator
import StateMachines

/// What a proposer knows for running the batches of one key off the store's write thread.
///
/// ```
///   a batch with programs ──► (read the copy) ──► run ──► the store compares and votes ── outdated ──► first round
///   the disk is full ───────►  read the copy ───► trial ──► refuse what grows; the rest promises within the reserve
/// ```
struct KeyRunner {
    /// What follows a run.
    enum Purpose {
        /// The vote after a first round.
        case prepared
        /// The vote after this one, without a first round.
        case lead(Vote.Position)
        /// A first round for the operations that need no further space. The others leave nothing on a disk.
        case trial
    }

    /// The number of outdated proposals after which the store runs a batch itself, if that is quick. Otherwise a
    /// stream of plain writes to the key could outdate every result.
    private static let outdatedLimit: Int = 2
    /// The time that such a run may be expected to take, in nanoseconds.
    private static let quickTime: Int64 = 2_000_000
    private static let marginLimit: Int64 = 100_000_000

    /// The run in progress, or the read of its basis.
    var pending: (slot: SlotID, purpose: Purpose, began: Instant)?
    /// The own copy after the store's last step.
    var basis: BatchRun.Basis?
    /// The time that an operation needs to have left, in nanoseconds. One that gets late would outdate the whole run.
    private(set) var margin: Int64 = 0
    /// Why the operations of the batch must not make the value larger.
    private(set) var refusalOfGrowth: RequestFailure?
    /// What the batch does to the key, as far as that is known.
    private(set) var intent: Growth = .grows
    /// Whether a trial has found that the batch may make room; `nil` before one.
    private(set) var mayMakeRoom: Bool?
    private var outdatedCount: Int = 0
    /// The number of operations that have run within ``quickTime`` the last time.
    private var quickCount: Int = 0

    /// The number of operations that the store is to run itself, or `nil` if another thread runs the batch.
    var countForStore: Int? { outdatedCount >= Self.outdatedLimit && quickCount > 0 ? quickCount : nil }

    mutating func beginBatch() {
        (refusalOfGrowth, intent, mayMakeRoom, outdatedCount, quickCount) = (nil, .grows, nil, 0, 0)
    }

    /// Notes that the disk has no room for a step. Returns whether a trial may help, because there has been none.
    mutating func lacksRoom(_ failure: RequestFailure) -> Bool {
        guard refusalOfGrowth == nil else { return false }
        (refusalOfGrowth, basis) = (failure, nil)
        return true
    }

    mutating func performed(_ outcome: RegisterStep.Outcome, leaving basis: BatchRun.Basis) {
        self.basis = basis
        if case .proposed(.outdated) = outcome { outdatedCount += 1 }
    }

    /// Notes the result of the ``pending`` run.
    mutating func ran(_ result: BatchRun.Result, at now: Instant) {
        guard let pending else { return }
        margin = min(2 * pending.began.nanoseconds(to: now), Self.marginLimit)
        quickCount = Int(Int64(result.responses.count) * Self.quickTime / max(result.duration, Self.quickTime))
        if case .trial = pending.purpose { (intent, mayMakeRoom) = (result.growth, result.mayMakeRoom) }
    }
}
