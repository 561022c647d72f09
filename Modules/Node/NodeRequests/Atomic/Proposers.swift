import Causality
import Consensus
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The keys for which a shard proposes. It gives each ``AtomicCoordination`` its batches, views, pauses and deadlines,
/// and translates positions to nodes.
struct Proposers {
    /// What the shard knows of the cluster, and where its effects go.
    struct Context: ~Copyable {
        let view: ClusterView
        let down: DownNodes
        let now: Instant
        var effects: [AtomicEffect]
        /// The nodes with another view.
        var disagreeing: [NodeID] = []
        /// The tokens of which a copy goes to the store.
        var stored: [Token] = []
    }

    /// The bounds of the longest pause after a failed attempt, in nanoseconds. It doubles with each.
    private static let pauses: ClosedRange<Int64> = 2_000_000...128_000_000

    private let configuration: ShardConfiguration
    private var proposers: WorkTable<KeyProposer>
    /// Only looked up, never iterated.
    private var slots: [ByteBuffer: SlotID] = [:]
    /// The proposer of each round or run in progress. The answers to others match no slot.
    private var rounds: SlotTable<SlotID>
    private var leads = Leads()
    var quiet: QuietTime = QuietTime()
    private var attemptCount: UInt64 = 0
    private var generator: SeededGenerator

    init(configuration: ShardConfiguration) {
        self.configuration = configuration
        proposers = WorkTable(capacity: configuration.requestLimit)
        rounds = SlotTable(capacity: min(configuration.requestLimit, CallID.slotLimit))
        generator = SeededGenerator(seed: configuration.bootID &+ UInt64(configuration.index))
    }

    var count: Int { proposers.count }
    var nextAlarm: Instant? { proposers.nextAlarm }

    // MARK: - Events

    mutating func submit(_ submission: Submission, _ context: inout Context) {
        if let slot = slots[submission.key], let proposer = proposers[slot] {
            proposer.add(submission)
            return arm(proposer, slot)
        }
        let proposer = KeyProposer(key: submission.key, token: Token(value: submission.token))
        guard let slot = proposers.insert(proposer, alarm: nil) else {
            return context.effects.append(.respond(.failed(busy), to: submission.origin))
        }
        slots[submission.key] = slot
        proposer.add(submission)
        beginBatch(proposer, slot, &context)
    }

    mutating func performed(_ call: CallID, _ result: RegisterTask.Result, _ context: inout Context) {
        guard let slot = rounds[call.slot], let proposer = proposers[slot] else { return }
        switch result {
        case .success((let outcome, let change)):
            proposer.runner.performed(
                outcome, leaving: BatchRun.Basis(change.copy, actor: change.actor, limits: change.limits))
            if let purpose = proposer.runner.pending?.purpose { return run(for: purpose, proposer, slot, &context) }
            guard let plan = proposer.round?.plan else { return }
            let counts = plan.view.standing.vouches(for: change, in: plan.partition, into: &context.effects)
            proposer.ownAnswer = counts ? .same : change.abstention
            let step = proposer.coordination.performed(outcome, copy: change.copy)
            guard case .send(let object, let positions) = step else { return apply(step, proposer, slot, &context) }
            var exchange: Exchange = Exchange(
                key: proposer.key, object: object, hash: change.hash, fingerprint: plan.bootFingerprint,
                generation: proposer.coordination.generation)
            exchange.leavesReserve = proposer.runner.mayMakeRoom != true && !PlantedBug.replicaGuessesIntent.isPlanted
            for position in positions {
                let call = CallID(.puts, call.slot, position: position)
                context.effects.append(.send(exchange, to: plan.node(at: position), call: call))
            }
            // Members may have been lost while the store was working.
            failCalls(of: proposer, slot, &context)
        case .failure(let refusal):
            endAttempt(after: refusal, proposer, slot, &context)
        }
    }

    mutating func ran(_ call: CallID, _ result: BatchRun.Result, _ context: inout Context) {
        guard let slot = rounds[call.slot], let proposer = proposers[slot],
            let purpose = proposer.runner.pending?.purpose
        else { return }
        proposer.runner.ran(result, at: context.now)
        proposer.expire(at: context.now, into: &context.effects)
        if case .trial = purpose { proposer.refuseGrowth(after: result, into: &context.effects) }
        guard proposer.hasBatch else { return beginBatch(proposer, slot, &context) }
        switch purpose {
        case .trial: prepare(proposer, slot, &context)
        case _ where result.latest <= context.now: run(for: purpose, proposer, slot, &context)
        case .prepared: vote(for: .result(result), after: nil, proposer, slot, &context)
        case .lead(let lead): vote(for: .result(result), after: lead, proposer, slot, &context)
        }
    }

    mutating func committed(_ call: CallID, _ failure: StorageFailure?, _ context: inout Context) {
        guard let slot = rounds[call.slot], let proposer = proposers[slot], proposer.round != nil,
            let own = proposer.coordination.round?.own
        else { return }
        receive(failure == nil ? proposer.ownAnswer : .abstains, from: own, by: proposer, slot, &context)
    }

    mutating func answered(_ call: CallID, _ answer: ExchangeAnswer, _ context: inout Context) {
        guard let slot = rounds[call.slot], let proposer = proposers[slot], let plan = proposer.round?.plan,
            plan.map.replicas.contains(call.position)
        else { return }
        if answer == .differentView { context.disagreeing.append(plan.node(at: call.position)) }
        receive(answer, from: call.position, by: proposer, slot, &context)
    }

    /// Stops waiting for the replicas that can no longer be reached.
    mutating func failCalls(_ context: inout Context) {
        for slot in proposers.ids {
            if let proposer = proposers[slot] { failCalls(of: proposer, slot, &context) }
        }
    }

    mutating func expire(_ context: inout Context) {
        while let slot = proposers.popAlarm(at: context.now), let proposer = proposers[slot] {
            proposer.expire(at: context.now, into: &context.effects)
            // A run goes on after its operations have timed out, and a key takes only one thread.
            if !proposer.hasBatch, proposer.runner.pending == nil {
                beginBatch(proposer, slot, &context)
            } else if let time = proposer.retryTime, time <= context.now {
                prepare(proposer, slot, &context)
            } else {
                arm(proposer, slot)
            }
        }
    }

    // MARK: - Steps

    private var busy: RequestFailure { .busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds) }

    /// A process that was paused reads its answers before its timers run, and no round may outlast its deadlines.
    private mutating func receive(
        _ answer: ExchangeAnswer, from position: Int, by proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        proposer.expire(at: context.now, into: &context.effects)
        guard proposer.hasBatch else { return beginBatch(proposer, slot, &context) }
        if answer == .lacksRoom, proposer.coordination.isAwaitingAnswers { proposer.full.insert(position) }
        if answer == .lacksRecords, proposer.coordination.isAwaitingAnswers { proposer.damaged.insert(position) }
        let step: AtomicCoordination.Step = proposer.coordination.receive(answer, from: position)
        if let plan = proposer.round?.plan, !proposer.damaged.isEmpty,
            proposer.coordination.round?.needs(proposer.damaged) == true
        {
            return failForDamage(at: plan.members(at: proposer.damaged), proposer, slot, &context)
        }
        if case .retry = step, !proposer.full.isEmpty, proposer.coordination.round?.needs(proposer.full) == true {
            return endAttempt(after: .storage(.full), proposer, slot, &context)
        }
        apply(step, proposer, slot, &context)
    }

    /// Fails the batch at once. Without a quorum of intact stores, the others cannot restore what is lost either.
    private mutating func failForDamage(
        at members: [MissingMember], _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        proposer.coordination.abandon()
        let reason: String =
            "records of unknown keys are lost at \(members.map(\.name).joined(separator: ", ")), so too few replicas know "
            + "that their copies are current: see toystore repair --lost"
        proposer.fail(into: &context.effects) { .storage(reason, outcome: $0) }
        beginBatch(proposer, slot, &context)
    }

    /// Goes on after a refusal of the own store, or of so many others that no quorum is left.
    private mutating func endAttempt(
        after refusal: StoreRefusal, _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        proposer.coordination.abandon()
        guard refusal != .otherGeneration else { return apply(.retry(atOnce: false), proposer, slot, &context) }
        let failure = RequestFailure(refusal, of: proposer.key, retryAfter: configuration.retryAfterMilliseconds)
        if refusal == .storage(.full), proposer.runner.lacksRoom(failure) {
            return run(for: .trial, proposer, slot, &context)
        }
        proposer.fail(into: &context.effects) { outcome in
            if case .full(let what, _) = failure { return .full(what, outcome: outcome) }
            return outcome == .notApplied ? failure : .storage("\(failure)", outcome: outcome)
        }
        beginBatch(proposer, slot, &context)
    }

    private mutating func failCalls(of proposer: KeyProposer, _ slot: SlotID, _ context: inout Context) {
        guard proposer.coordination.isAwaitingAnswers, let (round, plan) = proposer.round else { return }
        for position in proposer.coordination.round?.outstanding ?? [] {
            let node = plan.node(at: position)
            if node != context.view.own, context.down.contains(node) || !context.view.isReachable(node) {
                answered(CallID(.puts, round, position: position), .abstains, &context)
            }
        }
    }

    private mutating func apply(
        _ step: AtomicCoordination.Step, _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        switch step {
        case .wait, .send:
            break
        case .waitBriefly:
            guard proposer.retryTime == nil else { return }
            let patience = configuration.fallbackDelay << min(proposer.failures, 8)
            proposer.retryTime = context.now.advanced(byNanoseconds: patience)
            arm(proposer, slot)
        case .propose:
            propose(after: nil, proposer, slot, &context)
        case .retry(atOnce: true):
            prepare(proposer, slot, &context)
        case .retry(atOnce: false):
            if proposer.runner.pending != nil { endRound(of: proposer) }
            let longest = min(Self.pauses.lowerBound << min(proposer.failures, 8), Self.pauses.upperBound)
            proposer.retryTime = context.now.advanced(byNanoseconds: 1 + Int64(generator.below(UInt64(longest))))
            arm(proposer, slot)
        case .chosen(let responses, let decision):
            proposer.respond(with: responses, into: &context.effects)
            if decision.renewsLead || decision.position.step > 0 {
                leads.add(Leads.Lead(position: decision.position, end: proposer.leadEnd), for: proposer.token.value)
            }
            if decision.needsFold { store(.fold(decision.position), of: proposer, call: .ignored, &context) }
            beginBatch(proposer, slot, &context)
        case .giveUp:
            let required = proposer.coordination.round?.requiredCount ?? 1
            proposer.fail(into: &context.effects) { outcome in
                outcome == .unknown
                    ? .unavailable(required: required, available: 0, missing: [], outcome: outcome) : nil
            }
            beginBatch(proposer, slot, &context)
        }
    }

    /// Begins the next batch, or forgets the key if there is none.
    private mutating func beginBatch(_ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context) {
        guard proposer.beginBatch() else {
            endRound(of: proposer)
            slots[proposer.key] = nil
            proposers.remove(slot)
            return
        }
        guard let lead = leads.take(proposer.token.value, at: context.now) else {
            return prepare(proposer, slot, &context)
        }
        proposer.leadEnd = lead.end
        context.effects.append(.countAttempt(isRetry: false))
        propose(after: lead.position, proposer, slot, &context)
    }

    /// Has the batch run and voted for: after a first round, or after the proposer's last vote.
    private mutating func propose(
        after lead: Vote.Position?, _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        guard let count = proposer.hasPrograms ? proposer.runner.countForStore : .max else {
            return run(for: lead.map { .lead($0) } ?? .prepared, proposer, slot, &context)
        }
        var entries: [Proposal.Entry] = proposer.entries()
        entries.removeLast(max(entries.count - count, 0))
        vote(
            for: .entries(entries, refusalOfGrowth: proposer.runner.refusalOfGrowth), after: lead, proposer, slot,
            &context)
    }

    private mutating func vote(
        for work: Proposal.Work, after lead: Vote.Position?, _ proposer: KeyProposer, _ slot: SlotID,
        _ context: inout Context
    ) {
        let generation = context.view.generation
        beginRound(proposer, slot, &context) { round in
            guard let lead else { return proposer.coordination.propose(work, in: round) }
            return proposer.coordination.propose(work, after: lead, in: round, generation: generation)
        }
    }

    /// Has another thread run the batch. Reads the own copy first, unless an earlier step has returned it.
    private mutating func run(
        for purpose: KeyRunner.Purpose, _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context
    ) {
        endRound(of: proposer)
        guard let runSlot = rounds.insert(slot) else { return apply(.retry(atOnce: false), proposer, slot, &context) }
        proposer.runner.pending = (runSlot, purpose, context.now)
        arm(proposer, slot)
        let call: CallID = CallID(.puts, runSlot)
        guard var basis = proposer.runner.basis else {
            let task: RegisterTask = RegisterTask(
                call: call, token: proposer.token.value, key: proposer.key, step: .read,
                generation: context.view.generation)
            return context.effects.append(.store(task))
        }
        let prepared: (answers: Object, floor: HybridTimestamp)? = proposer.coordination.prepared
        if let prepared { basis.copy = prepared.answers }
        let run: BatchRun = BatchRun(
            proposer.entries(after: context.now.advanced(byNanoseconds: proposer.runner.margin)), on: basis,
            floor: prepared?.floor ?? .zero, refusalOfGrowth: proposer.runner.refusalOfGrowth)
        context.effects.append(.run(run, call: call))
    }

    /// Stops listening to the round or the run in progress.
    private mutating func endRound(of proposer: KeyProposer) {
        if let round = proposer.round.take() { rounds.remove(round.slot) }
        if let run = proposer.runner.pending.take() { rounds.remove(run.slot) }
        proposer.retryTime = nil
    }

    private mutating func prepare(_ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context) {
        if !proposer.full.isEmpty, proposer.runner.mayMakeRoom == nil {
            // The others have not been enough, and a full replica takes part if the batch makes room.
            proposer.coordination.abandon()
            return run(for: .trial, proposer, slot, &context)
        }
        if proposer.coordination.round != nil { proposer.failures += 1 }
        attemptCount += 1
        context.effects.append(.countAttempt(isRetry: proposer.failures > 0))
        proposer.leadEnd = Leads.end(for: proposer.key, preparedAt: context.now)
        let (bootID, attempt, generation) = (configuration.bootID, attemptCount, context.view.generation)
        let quietTime: UInt64 = proposer.entries().areOfLastWrite ? quiet.milliseconds(at: context.now) : 0
        beginRound(proposer, slot, &context) { round in
            proposer.coordination.prepare(
                in: round, bootID: bootID, attempt: attempt, generation: generation, quietTime: quietTime)
        }
    }

    /// Begins a round under the current view, with the step that `begin` returns. Fails the batch if too few replicas
    /// can be reached.
    private mutating func beginRound(
        _ proposer: KeyProposer, _ slot: SlotID, _ context: inout Context, _ begin: (Round) -> RegisterStep
    ) {
        endRound(of: proposer)
        let plan = ReplicaPlan(view: context.view, token: proposer.token, down: context.down)
        var round: Round = Round(map: plan.map, own: plan.ownPosition)
        if let site = proposer.site { round.sites = [Round(map: plan.map(ofZone: site), own: nil)] }
        // A node that has left may be stopped at any time, and takes its copies with it.
        guard round.isPossible, context.view.ownIndex != nil, let roundSlot = rounds.insert(slot) else {
            let short: Round = round.sites.first { !$0.isPossible } ?? round
            let missing = plan.members(at: short.map.replicas - short.outstanding)
            let busy = round.isPossible ? busy : nil
            proposer.fail(into: &context.effects) { outcome in
                (outcome == .notApplied ? busy : nil)
                    ?? .unavailable(
                        required: short.requiredCount, available: short.outstanding.count, missing: missing,
                        outcome: outcome)
            }
            return beginBatch(proposer, slot, &context)
        }
        (proposer.round, proposer.full, proposer.damaged) = ((roundSlot, plan), [], [])
        store(begin(round), of: proposer, call: CallID(.puts, roundSlot), &context)
        arm(proposer, slot)
    }

    private func store(_ step: RegisterStep, of proposer: KeyProposer, call: CallID, _ context: inout Context) {
        // A promise is for whatever the batch may write, and a vote without a write needs no further space.
        let intent: Growth? =
            switch step {
            case .promise: proposer.runner.intent
            case .propose, .read: min(proposer.runner.intent, .stays)
            case .exchange, .fold: nil
            }
        let task = RegisterTask(
            call: call, token: proposer.token.value, key: proposer.key, step: step,
            generation: proposer.coordination.generation, intent: intent)
        context.effects.append(.store(task))
        context.stored.append(proposer.token)
    }

    private mutating func arm(_ proposer: KeyProposer, _ slot: SlotID) {
        proposers.setAlarm(min(proposer.deadline, proposer.retryTime ?? .distantFuture), of: slot)
    }
}
