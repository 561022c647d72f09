import PlantedBugs
import StateMachines

/// Runs the requests for a group, one batch at a time, against the head that it knows. Several runners of a group are
/// safe, and only slow.
struct GroupRunner {
    private static let batchJobs: Int = 1024

    /// Whether senders prefer this node. Only then does it know which sessions, pins and drafts are in use.
    var isPreferred: Bool = false {
        didSet { if isPreferred, !oldValue { leases = Leases() } }
    }
    var sweeper: Sweeper = Sweeper()
    var ledger: ReserveLedger = ReserveLedger()

    private var known: KnownHead?
    /// The last job that had arrived when the head was read.
    private var freshSerial: UInt64 = 0
    private var commit: Commit?
    /// Jobs stay in the queue and in the room until their batch is over. Held jobs are at the front.
    private var queue: [Job] = []
    private var room: WaitingRoom = WaitingRoom()
    /// When a batch begins, if there are only deferred jobs.
    private var endOfDeferral: Instant?
    private var lastSerial: UInt64 = 0
    private var load: (jobs: Int, bytes: Int) = (0, 0)

    private var activity: Activity = Activity()
    private var leases: Leases = Leases()
    private var acknowledged: Set<RequestID> = []
    private var withdrawn: Set<RequestID> = []
    private var lostNodes: Set<NodeID> = []
    private var hasTicked: Bool = false
    private var owners: OwnersRoom = OwnersRoom()
    private var probe: RoomProbe = RoomProbe()
    private var hold: WriteHold = WriteHold()

    var isIdle: Bool { commit == nil && load.jobs == 0 && sweeper.isIdle }
    var nextDeadline: Instant? { commit == nil ? room.alarm.orEarlier(endOfDeferral).orEarlier(hold.end) : nil }

    /// The size of the pages that the known head names.
    var namedBytes: Int? { known.map { $0.head?.trees.byteCount ?? 0 } }

    /// Whether it has to stay even without work, to end archive pins that nobody uses any more.
    var watchesArchivePins: Bool {
        isPreferred && known?.archivePins.isEmpty == false && !PlantedBug.stoppedArchiveKeepsPins.isPlanted
    }

    /// The place in the queue at which a batch begins.
    private var firstDueJob: Int { hold.isActive ? queue.prefix(while: \.wasHeld).count : 0 }

    mutating func handle(_ question: GroupQuestion, of caller: GroupCaller, _ context: inout GroupContext) {
        leases.use(question.sender)
        for number in question.acknowledged where acknowledged.count < 2 * GroupLimits.requests {
            acknowledged.insert(RequestID(sender: question.sender, number: number))
        }
        var answer: GroupAnswer.Kind? = .pong
        switch question.kind {
        case .ping: if activity.isAtWork, !queue.isEmpty { answer = .declined(.occupied) }
        case .withdraw(let number): withdrawn.insert(RequestID(sender: question.sender, number: number))
        case .run(let attempt): answer = admit(.run(attempt), of: question, caller, context)
        case .renew(let epoch, let keeping):
            answer = admit(.renew(epoch: epoch, keeping: keeping), of: question, caller, context)
        }
        if let answer { context.answer(answer, to: question.call, of: caller) }
    }

    mutating func noteTransfer(with node: NodeID) {
        for job in queue + room.jobs where job.caller.node == node { leases.use(job.sender) }
    }

    mutating func lose(_ node: NodeID) { lostNodes.insert(node) }

    mutating func handle(_ result: BatchResult, _ context: inout GroupContext) {
        activity.noteEndOfRun()
        if let outcome = commit?.handle(result, &context) { finish(outcome, &context) }
    }

    mutating func handle(_ result: StoreResult, of call: UInt64, _ context: inout GroupContext) {
        sweeper.handle(result, of: call)
        if let page = probe.end(call) {
            sweeper.discard([page])
            if case .failed(let failure, _) = result, failure.kind == .full {
                _ = owners.noteRefusal(failure, of: nil, forTicks: context.limits.silenceTicks)
            }
        }
        if case .written = result, commit?.awaits(call) == true { activity.noteProgress() }
        if let outcome = commit?.handle(result, of: call, &context) { finish(outcome, &context) }
    }

    mutating func tick(_ context: inout GroupContext) {
        hasTicked = true
        owners.tick()
        activity.tick(isRunning: commit?.isRunning == true)
        leases.tick(with: known?.head, limit: context.limits.leaseTicks)
        if context.isMemberMissing { leases.spareSessions(ticks: context.limits.leaseTicks) }
        sweeper.tick()
        if isPreferred { probe.tick(with: known?.head, &context) }
    }

    /// Does what the time and the events so far allow. Call it after each event.
    mutating func advance(_ context: inout GroupContext) {
        sweeper.advance(&context)
        if PlantedBug.sweepUsesEarlierHead.isPlanted, sweeper.needsSwap { sweeper.mark(from: known?.head) }
        guard commit == nil else { return }
        dismissJobs(&context)
        hold.expire(at: context.now)
        let jobs: ArraySlice<Job> = queue[firstDueJob...].prefix(Self.batchJobs)
        endOfDeferral = deferral(of: jobs, at: context.now)
        guard !owners.isPaused else { return }
        if owners.seekRoom(), let pins = known?.archivePins, !pins.isEmpty, !PlantedBug.fullDiskKeepsPins.isPlanted {
            // The batch has no jobs, because their pages may not fit before these pins have gone.
            return begin([], GroupBatch.Chores(expired: pins.map(\.id)), isFresh: false, &context)
        }
        var chores: GroupBatch.Chores = GroupBatch.Chores(acknowledged: acknowledged, isForSweep: sweeper.needsSwap)
        if hasTicked, isPreferred { chores.expired = leases.expired(in: known?.head, limits: context.limits) }
        // Only a read of the head shows that another runner has written an awaited row.
        let isPollDue: Bool = exchange(&hasTicked, with: false) && !room.isEmpty
        let hasDueJobs = !jobs.isEmpty && endOfDeferral == nil || room.hasSignals && !hold.isActive
        guard hasDueJobs || isPollDue || chores.isForSweep || !chores.expired.isEmpty else { return }
        // Jobs that an outdated head has delayed go alone, because reads among them need no further look at it.
        let fresh: ArraySlice<Job> = jobs.prefix { $0.serial <= freshSerial }
        begin(Array(fresh.isEmpty ? jobs : fresh), chores, isFresh: !fresh.isEmpty, &context)
    }

    private mutating func begin(
        _ jobs: [Job], _ chores: GroupBatch.Chores, isFresh: Bool, _ context: inout GroupContext
    ) {
        let batch: GroupBatch = GroupBatch(
            group: context.group, base: known ?? .absent, jobs: jobs, room: room, chores: chores,
            seed: context.generator.next(), limits: context.limits, cache: context.cache, shortage: owners.shortage,
            ledger: ledger, doubted: owners.doubted, areWritesHeld: hold.isActive)
        commit = Commit(batch, isHeadKnown: known != nil, isFresh: isFresh, &context)
    }

    /// Returns until when jobs can wait, if they can. They cannot beside a waiter, which any job may wake.
    private func deferral(of jobs: ArraySlice<Job>, at now: Instant) -> Instant? {
        guard room.isEmpty, jobs.count < Self.batchJobs, jobs.allSatisfy(\.isDeferred),
            let end = jobs.first?.arrival.advanced(by: GroupRequest.longestDeferral), now < end
        else { return nil }
        return end
    }

    /// Queues a job, or returns its refusal.
    private mutating func admit(
        _ work: Job.Work, of question: GroupQuestion, _ caller: GroupCaller, _ context: GroupContext
    ) -> GroupAnswer.Kind? {
        // Waiters leave room for the requests that wake them.
        let share: Int = if case .run(let attempt) = work, attempt.patience > .zero { 2 } else { 1 }
        guard load.jobs < GroupLimits.requests / share, load.bytes < context.limits.requestBytes / share else {
            return .declined(.busy)
        }
        lastSerial += 1
        let job: Job = Job(
            serial: lastSerial, caller: caller, sender: question.sender, call: question.call, arrival: context.now,
            work: work)
        queue.append(job)
        load = (load.jobs + 1, load.bytes + job.byteCount)
        return nil
    }

    /// Answers the jobs that should not run any more. Above all, nobody may take an element that cannot be delivered.
    private mutating func dismissJobs(_ context: inout GroupContext) {
        let (now, silence): (Instant, Int) = (context.now, context.limits.silenceTicks)
        guard hasTicked || !withdrawn.isEmpty || !lostNodes.isEmpty || room.alarm ?? .distantFuture <= now else {
            return
        }
        let reason: (Job) -> GroupFailure? = { [withdrawn, lostNodes, leases] job in
            if job.request.map(withdrawn.contains) == true { return .withdrawn }
            // A deferred job would have run by now, and others may need what it does.
            let isOrphan = lostNodes.contains(job.caller.node) && !job.isDeferred
            if isOrphan || leases.age(of: job.sender) > silence { return .timeout }
            return job.end <= now ? .occupied : nil
        }
        (withdrawn, lostNodes) = ([], [])
        for waiter in room.remove(where: { $0.endOfPatience <= now || reason($0) != nil }) {
            answer(
                waiter.job, reason(waiter.job).map { .declined($0) } ?? .done(waiter.output, hasReceipt: false),
                &context)
        }
        for job in exchange(&queue, with: []) {
            if let failure = reason(job) { answer(job, .declined(failure), &context) } else { queue.append(job) }
        }
    }

    private mutating func finish(_ outcome: Commit.Outcome, _ context: inout GroupContext) {
        guard let ended = commit.take() else { return }
        switch outcome {
        case .committed(let proposal):
            return adopt(proposal, of: ended.batch, &context)
        case .outdated(let current):
            (known, freshSerial) = (current, ended.batch.jobs.last?.serial ?? 0)
            if !PlantedBug.foreignWriteWakesNobody.isPlanted { room.signal(nil) }
            if !ended.batch.chores.expired.isEmpty { hasTicked = true }
            // Another runner may have ended before it has deleted what it has replaced. A runner without jobs leaves
            // that to the others, or their sweeps would cause each other for ever.
            if let head = current.head, !ended.batch.jobs.isEmpty, !head.sessions.all.isEmpty, !head.trees.tops.isEmpty
            {
                sweepLeftovers(context.limits)
            }
        case .failed(let failure, let isCertain):
            if failure.kind == .full {
                // The reserve cannot wait for a full sweep, whose swap needs room itself.
                if isCertain, ended.reserve != nil { sweeper.discard(ended.writtenPages) }
                let runsAgain = owners.noteRefusal(failure, of: ended.reserve, forTicks: context.limits.silenceTicks)
                if runsAgain, isCertain { break }
            }
            if !isCertain, PlantedBug.failedFlushDeletesPages.isPlanted {
                for page in ended.writtenPages { _ = context.call(.deletePage(page)) }
            }
            replaceDueJobs(ended.batch.jobs.count, by: [])
            for job in room.remove(where: { _ in true }).map(\.job) + ended.batch.jobs {
                answer(job, isCertain ? .declined(failure) : .interrupted(failure), &context)
            }
            room = WaitingRoom()
            if ended.batch.chores.isForSweep {
                sweeper.note(failure)
                sweeper.postpone()
            }
            if !isCertain { sweepLeftovers(context.limits) }
        }
        if !ended.writtenPages.isEmpty { sweepLeftovers(context.limits) }
    }

    /// Has a few dead pages removed. In a large group, they wait until the upkeep finds enough for a full sweep.
    private mutating func sweepLeftovers(_ limits: GroupLimits) {
        if namedBytes ?? 0 < limits.largeBytes || owners.shortage != nil { sweeper.requestFullSweep() }
    }

    private mutating func adopt(_ proposal: BatchResult.Proposal, of batch: GroupBatch, _ context: inout GroupContext) {
        activity.noteProgress()
        replaceDueJobs(proposal.jobCount, by: proposal.heldJobs)
        for request in proposal.holdRequests { hold.apply(request, at: context.now) }
        probe.note(committed: proposal)
        room = proposal.room
        ledger = proposal.ledger
        if !proposal.pages.isEmpty, proposal.reserve == nil { ledger.settle() }
        if !proposal.pages.isEmpty { owners.notePages(in: proposal.reserve) }
        if let probe = proposal.probe { sweeper.discard([probe]) }
        for (job, kind) in proposal.answers { answer(job, kind, &context) }
        if !proposal.usedCopies.isEmpty {
            leases.use(copies: proposal.usedCopies, of: batch.base.head, limits: context.limits)
        }
        if let next = proposal.next {
            known = next
            acknowledged.subtract(batch.chores.acknowledged)
            sweeper.collect(proposal.garbage, between: batch.base.head, and: next.head)
            sweeper.collect(unpinned: proposal.outputGarbage)
        }
        guard batch.chores.isForSweep else { return }
        // The pages of a lost head stay for as long as it can come back.
        if batch.base.isLost { sweeper.postpone() } else { sweeper.mark(from: known?.head) }
    }

    private mutating func replaceDueJobs(_ count: Int, by held: [Job]) {
        let first = firstDueJob
        queue.replaceSubrange(first..<first + count, with: held)
    }

    private mutating func answer(_ job: Job, _ kind: GroupAnswer.Kind, _ context: inout GroupContext) {
        load = (load.jobs - 1, load.bytes - job.byteCount)
        context.answer(kind, to: job.call, of: job.caller)
    }
}
