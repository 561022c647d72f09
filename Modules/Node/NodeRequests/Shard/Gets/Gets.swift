import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Storage

/// The reads that this node coordinates. ``GetCoordination`` decides what each answer and each alarm causes.
struct Gets {
    /// The confirmations share these two.
    var hedge: HedgeDelay
    var partner: ReadPartner = ReadPartner()
    private var works: WorkTable<GetWork>

    init(configuration: ShardConfiguration) {
        hedge = HedgeDelay(within: configuration.hedgeDelay)
        works = WorkTable(capacity: configuration.requestLimit)
    }

    var count: Int { works.count }
    var nextAlarm: Instant? { works.nextAlarm }

    func contains(_ slot: SlotID) -> Bool { works.contains(slot) }

    func caller(of slot: SlotID) -> Caller? { works[slot]?.read.recipient.caller }

    // MARK: - The beginning

    /// Asks the holders of the key, or as many of them as the read needs.
    mutating func begin(_ read: Read, token: Token, under plan: ReplicaPlan, _ context: inout ShardContext) {
        var work: GetWork = GetWork(read, token: token, under: plan, context.configuration, at: context.now)
        let count: Int = context.configuration.requirement(of: read.request, in: plan.map).holders
        work.coordination.passOver(MemberRanking.passedOver(byReadOf: count, under: plan))
        let step: GetStep = partner.begin(&work.coordination, under: plan, at: context.now)
        let alarm: Instant = work.setFirstAlarm(hedgingAfter: hedge.delay, at: context.now)
        guard let slot = works.insert(consume work, alarm: alarm) else {
            return read.recipient.fail(with: context.busy, &context)
        }
        apply(step, to: slot, &context)
    }

    /// Takes a read over from its confirmation, with the copies that are known. Returns its slot, unless it has failed.
    mutating func takeOver(_ earlier: Confirmation, isLate: Bool, _ context: inout ShardContext) -> SlotID? {
        let read: Read = earlier.read
        var work: GetWork = GetWork(
            read, token: earlier.token, under: earlier.plan, context.configuration, at: read.began)
        work.coordination.resume(asked: earlier.asked)
        work.compared = earlier.hasSent ? earlier.copy : nil
        let alarm: Instant = work.setFirstAlarm(hedgingAfter: isLate ? 0 : hedge.delay, at: context.now)
        guard let slot = works.insert(work, alarm: alarm) else {
            read.recipient.fail(with: context.busy, &context)
            return nil
        }
        work.ask(earlier.unsent, as: slot, &context)
        for position in earlier.agreeing {
            answered(CallID(.gets, slot, position: position), .copy(earlier.copy), &context)
        }
        return slot
    }

    // MARK: - Answers

    mutating func loaded(_ call: CallID, _ result: Result<Object?, StorageFailure>, _ context: inout ShardContext) {
        switch result {
        case .success(let copy): receive(copy, for: call, .ownStore(forgettings: context.forgettings), &context)
        case .failure(.damaged): answered(call, .damaged, &context)
        case .failure: failed(call, &context)
        }
    }

    /// Handles another replica's answer: its copy, or the confirmation of a written-back result.
    mutating func answered(_ call: CallID, _ response: PeerResponse, _ context: inout ShardContext) {
        switch response {
        case .copy(let copy):
            receive(copy, for: call, .replica(isVouched: true), &context)
        case .nonVotingCopy(let copy):
            receive(copy, for: call, .replica(isVouched: false), &context)
        case .same:
            guard let copy = works.read(call.slot, { $0.compared }) ?? nil else { return failed(call, &context) }
            receive(copy, for: call, .replica(isVouched: true), &context)
        case .differentView:
            disagreed(call, &context)
        case .stored:
            advance(call.slot, &context) { $0.coordination.writtenBack(call.position) }
        case .damaged:
            replace(in: call.slot, &context) { $0.receiveDamage(from: call.position) }
        case .busy, .failed, .storedButUnseen, .coordinated, .tooLate, .time, .farewell, .lacksRoom:
            failed(call, &context)
        }
    }

    mutating func failed(_ call: CallID, _ context: inout ShardContext) {
        replace(in: call.slot, &context) { $0.fail(call.position) }
    }

    mutating func failCalls(to lost: (ReplicaPlan) -> PositionSet, _ context: inout ShardContext) {
        for slot in works.ids {
            for position in works.read(slot, { lost($0.plan) }) ?? [] {
                failed(CallID(.gets, slot, position: position), &context)
            }
        }
    }

    /// Handles the local store's rejection of a written-back result.
    mutating func writeBackRejected(_ call: CallID, _ context: inout ShardContext) {
        works.change(call.slot) { $0.isRejected = true }
        failed(call, &context)
    }

    /// Handles the local store's commit of a written-back result, or its failure. The coordination ignores both if the
    /// store has rejected the result before.
    mutating func committed(_ call: CallID, _ failure: StorageFailure?, _ context: inout ShardContext) {
        answered(call, failure == nil ? .stored(durable: context.configuration.isDurable) : .failed, &context)
    }

    private mutating func receive(
        _ copy: Object?, for call: CallID, _ origin: CopyOrigin, _ context: inout ShardContext
    ) {
        guard let next = works.change(call.slot, { $0.receive(copy, from: call.position, origin) }) else { return }
        if let step = next.step { apply(step, to: call.slot, &context) }
        if next.releasesDeferred { releaseDeferredCopies(of: call.slot, &context) }
    }

    /// Passes on an event for which other replicas, or fallbacks, have to take the place of one.
    private mutating func replace(
        in slot: SlotID, _ context: inout ShardContext, _ event: (inout GetCoordination) -> GetStep
    ) {
        releaseDeferredCopies(of: slot, &context)
        works.change(slot) { $0.offerFallbacks(down: context.down) }
        advance(slot, &context) { event(&$0.coordination) }
    }

    /// Ends the deferral of copies (``RegisterWatch``), because another holder fails or is slow, or all have answered.
    private mutating func releaseDeferredCopies(of slot: SlotID, _ context: inout ShardContext) {
        for deferred in works.change(slot, { $0.releaseDeferredCopies() }) ?? [] {
            advance(slot, &context) { $0.receive(deferred: deferred) }
        }
    }

    // MARK: - Views and alarms

    private mutating func disagreed(_ call: CallID, _ context: inout ShardContext) {
        // Such a replica is waited for as long as a slow one.
        if let began = works[call.slot]?.read.began,
            began.nanoseconds(to: context.now) >= context.configuration.fallbackDelay
        {
            releaseDeferredCopies(of: call.slot, &context)
        }
        guard let work = works[call.slot] else { return }
        context.emit(.exchangeNeeded(with: work.plan.node(at: call.position)))
        markStale(call.slot, work, &context)
        // Enough other replicas may agree with this view.
        advance(call.slot, &context) { $0.coordination.hedge() }
    }

    /// Has a read restart with the next view, or at its alarm.
    private mutating func markStale(_ slot: SlotID, _ work: GetWork, _ context: inout ShardContext) {
        context.emit(.observe(.disagreed))
        works.change(slot) { $0.isStale = true }
        let time: Instant = context.retryTime(of: work.read.began, before: work.read.deadline)
        works.setAlarm(work.coordination.hasReplied ? .repair : .restart, at: time, of: slot)
    }

    mutating func restartStale(_ context: inout ShardContext) {
        for slot in works.ids {
            if let work = works[slot], work.isStale { restart(slot, work, &context) }
        }
    }

    /// Begins a read again, under the current view. If the client has its reply, the read only waits for the remaining
    /// replicas, to repair them.
    private mutating func restart(_ slot: SlotID, _ work: GetWork, _ context: inout ShardContext) {
        if work.coordination.hasReplied {
            works.change(slot) { $0.isStale = false }
            works.setAlarm(.deadline, at: work.read.deadline, of: slot)
        } else {
            works.remove(slot)
            context.refer(.read(work.read))
        }
    }

    /// Handles the alarms that are due.
    mutating func expire(_ context: inout ShardContext) {
        while let slot = works.popAlarm(at: context.now), let work = works[slot] {
            switch context.now < work.read.deadline ? work.alarm : .deadline {
            case .hedge:
                works.setAlarm(.fallback, at: work.fallbackTime, of: slot)
                // The reserve is empty if the other holders have already replaced failed ones.
                guard work.coordination.canHedge else { continue }
                measure(work, late: work.coordination.outstanding.count)
                context.emit(.observe(.hedged))
                advance(slot, &context) { $0.coordination.hedge() }
            case .fallback:
                works.change(slot) { $0.offerFallbacks(down: context.down) }
                if work.beyondSite == nil {
                    works.setAlarm(.deadline, at: work.read.deadline, of: slot)
                } else {
                    let hasFallbacks: Bool = works.read(slot) { !$0.plan.fallbacks.isEmpty } == true
                    let time: Instant = hasFallbacks ? context.fallbackTime(before: work.read.deadline) : context.now
                    works.setAlarm(.otherSites, at: time, of: slot)
                }
                advance(slot, &context) { $0.coordination.useFallbacks() }
                releaseDeferredCopies(of: slot, &context)
            case .otherSites:
                works.setAlarm(.deadline, at: work.read.deadline, of: slot)
                guard !work.coordination.isWritingBack, let wider = work.beyondSite else { continue }
                works.remove(slot)
                context.refer(.read(wider))
            case .restart:
                restart(slot, work, &context)
            case .repair, .deadline:
                releaseDeferredCopies(of: slot, &context)
                advance(slot, &context) { $0.coordination.expire() }
            }
        }
    }

    // MARK: - Steps

    private mutating func advance(_ slot: SlotID, _ context: inout ShardContext, _ event: (inout GetWork) -> GetStep) {
        if let step = works.change(slot, event) { apply(step, to: slot, &context) }
    }

    /// Performs the actions that ``GetCoordination`` has decided on. The usual read has two steps: the first only asks,
    /// and the second replies and finishes.
    private mutating func apply(_ step: GetStep, to slot: SlotID, _ context: inout ShardContext) {
        guard !step.isEmpty else { return }
        if works.read(
            slot, { $0.coordination.merged?.hasRegister == true && $0.passToProposer(before: step, &context) })
            == true
        {
            works.remove(slot)
            return
        }
        if !step.ask.isEmpty { works.read(slot) { $0.ask(step.ask, as: slot, &context) } }
        if step.isFinished, step.writeBack.isEmpty {
            if let work = works.remove(slot) { replyAndRepair(step, work, &context) }
            return
        }
        guard step.hasReply || !(step.writeBack | step.repair).isEmpty, let work = works[slot] else { return }
        if work.read.recipient.isFirstRead {
            // The answers are enough for it, without a write-back.
            works.remove(slot)
            return work.reply(step.reply ?? .found(work.coordination.merged ?? Object()), &context)
        }
        if !step.writeBack.isEmpty { writeBack(to: step.writeBack, of: slot, work, &context) }
        replyAndRepair(step, work, &context)
        if step.isFinished {
            works.remove(slot)
        } else if step.hasReply {
            // Wait for the other replicas, to repair them, but not long. Otherwise a slow replica would fill the table
            // with reads whose clients have their replies.
            works.setAlarm(.repair, at: context.fallbackTime(before: work.read.deadline), of: slot)
        }
    }

    private mutating func replyAndRepair(_ step: GetStep, _ work: GetWork, _ context: inout ShardContext) {
        if let outcome = step.reply {
            measure(work, late: 0)
            work.reply(outcome, &context)
        }
        if !step.repair.isEmpty { work.repair(step.repair, &context) }
    }

    /// Adjusts the delay of later hedges by how many replicas have answered before this one, and how many have not.
    /// Each read counts once: its alarm is for a hedge until it hedges, replies or writes back.
    private mutating func measure(_ work: GetWork, late: Int) {
        if work.alarm == .hedge { hedge.record(inTime: work.coordination.answered.count, late: late) }
    }

    /// Sends the result to replicas that lack it, before the client gets it. Like a write, this only counts if the
    /// replica agrees about the partition.
    private mutating func writeBack(
        to positions: PositionSet, of slot: SlotID, _ work: GetWork, _ context: inout ShardContext
    ) {
        guard let result = work.coordination.result else { return }
        measure(work, late: 0)
        if !work.isStale { works.setAlarm(.fallback, at: context.fallbackTime(before: work.read.deadline), of: slot) }
        context.emit(.observe(.wroteBack(replicas: positions.count)))
        let own: Int? = work.plan.ownPosition.flatMap { positions.contains($0) ? $0 : nil }
        for position in positions {
            // After a rejection, a commit that the store reports may not contain this result.
            if position == own, work.isRejected { continue }
            if position == own, !context.agrees(work.plan.placement, about: work.token) {
                works.change(slot) { $0.coordination.withdraw(position) }
                markStale(slot, work, &context)
                continue
            }
            let call: CallID = CallID(.gets, slot, position: position)
            work.store(result, at: position, as: call, for: .write(work.plan.placement), &context)
        }
        if let own, work.isRejected { failed(CallID(.gets, slot, position: own), &context) }
    }
}
