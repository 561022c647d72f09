import Consensus
import Coordinator
import Hashing
import StateMachines

/// The operations of one key at its proposer: one batch runs, and those that arrive meanwhile form the next.
final class KeyProposer {
    /// The largest batch. A run of programs may end earlier.
    private static let batchLimit = 1024

    let key: ByteBuffer
    let token: Token
    var coordination = AtomicCoordination()
    var runner: KeyRunner = KeyRunner()
    /// The round in progress, by which its answers find it, and its replicas.
    var round: (slot: SlotID, plan: ReplicaPlan)?
    /// The replicas that are too full for that round.
    var full: PositionSet = []
    /// The replicas that have lost records, and so do not count in it.
    var damaged: PositionSet = []
    /// What the own copy answers once it is committed.
    var ownAnswer = ExchangeAnswer.abstains
    /// When to give up the round, or to end the pause after one.
    var retryTime: Instant?
    /// The number of attempts of the batch that have failed.
    var failures = 0
    /// The end of the lead that this attempt has, or would get.
    var leadEnd = Instant.zero
    /// The earliest deadline of an operation, or an earlier time.
    private(set) var deadline = Instant.distantFuture
    /// The ``Submission/site`` of all operations of the batch, so that the trouble of one site fails only its own.
    private(set) var site: String?
    /// The batch. An operation that has its response is `nil`, so that the others keep their indices.
    private var batch: [Submission?] = []
    private var waiting: [Submission] = []

    init(key: ByteBuffer, token: Token) {
        self.key = key
        self.token = token
    }

    /// Whether an operation of the batch waits for its response.
    var hasBatch: Bool { batch.contains { $0 != nil } }

    var hasPrograms: Bool { batch.contains { $0?.operation.isProgram == true } }

    /// Returns the batch as it runs. Operations that cannot take effect after `start` are too late.
    func entries(after start: Instant? = nil) -> [Proposal.Entry] {
        batch.map { submission in
            guard let submission, case let latest = min(submission.latest, submission.deadline),
                start.map({ $0 < latest }) ?? true
            else { return Proposal.Entry(Self.nothing, latest: nil) }
            return Proposal.Entry(submission.operation, latest: latest)
        }
    }

    private static let nothing = AtomicOperation(.none)

    func add(_ submission: Submission) {
        waiting.append(submission)
        deadline = min(deadline, submission.deadline)
    }

    /// Makes those that wait with the site of the first one the batch. Returns `false` if there are none.
    func beginBatch() -> Bool {
        (site, batch) = (waiting.first?.site, [])
        var rest: [Submission] = []
        for submission in waiting {
            if submission.site == site, batch.count < Self.batchLimit {
                batch.append(submission)
            } else {
                rest.append(submission)
            }
        }
        waiting = rest
        (coordination, failures, full) = (AtomicCoordination(), 0, [])
        runner.beginBatch()
        return !batch.isEmpty
    }

    /// Gives each operation of the batch the response at its index. Those beyond the responses begin the next batch.
    func respond(with responses: [KeyResponse?], into effects: inout [AtomicEffect]) {
        for (submission, response) in zip(batch, responses) {
            if let submission { effects.append(.respond(response, to: submission.origin)) }
        }
        waiting.insert(contentsOf: batch.dropFirst(responses.count).compactMap(\.self), at: 0)
        batch = []
    }

    /// Fails the operations that a trial has refused because they would make the value larger.
    func refuseGrowth(after trial: BatchRun.Result, into effects: inout [AtomicEffect]) {
        guard let failure = runner.refusalOfGrowth else { return }
        for (index, response) in trial.responses.enumerated() where response == .failed(failure) {
            guard let submission = batch[index], outcome(of: submission, at: index) == .notApplied else { continue }
            effects.append(.respond(response, to: submission.origin))
            batch[index] = nil
        }
    }

    /// Ends the batch. An operation that cannot have been applied runs with the next one if `failure` returns `nil`.
    func fail(into effects: inout [AtomicEffect], _ failure: (RequestFailure.Outcome) -> RequestFailure?) {
        var again: [Submission] = []
        for case (let index, let submission?) in batch.enumerated() {
            if let failure = failure(outcome(of: submission, at: index)) {
                effects.append(.respond(.failed(failure), to: submission.origin))
            } else {
                again.append(submission)
            }
        }
        (batch, waiting) = ([], again + waiting)
    }

    /// Fails the operations whose deadline has passed.
    func expire(at now: Instant, into effects: inout [AtomicEffect]) {
        guard deadline <= now else { return }
        let missing = coordination.round.flatMap { round?.plan.members(at: $0.missing) } ?? []
        let required = coordination.round?.requiredCount ?? 1
        let available = coordination.round.map { $0.map.replicas.count - $0.missing.count } ?? 0
        func timeOut(_ submission: Submission, _ outcome: RequestFailure.Outcome) {
            let failure = RequestFailure.timeout(
                required: required, available: available, missing: missing, outcome: outcome)
            effects.append(.respond(.failed(failure), to: submission.origin))
        }
        for case (let index, let submission?) in batch.enumerated() where submission.deadline <= now {
            timeOut(submission, outcome(of: submission, at: index))
            batch[index] = nil
        }
        for submission in waiting where submission.deadline <= now { timeOut(submission, .notApplied) }
        waiting.removeAll { $0.deadline <= now }
        deadline = (batch.compactMap { $0 } + waiting).lazy.map(\.deadline).min() ?? .distantFuture
    }

    private func outcome(of submission: Submission, at index: Int) -> RequestFailure.Outcome {
        submission.operation.change != .none && coordination.mayHaveApplied(index) ? .unknown : .notApplied
    }
}
