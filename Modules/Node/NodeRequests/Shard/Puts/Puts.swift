import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// The plain writes that this node coordinates.
///
/// ```
///   begin ───────────────► the local store gives it its dot ──► replicas answer ──► response
///     └── ``FirstRead`` ──┘
/// ```
/// ``PutCoordination`` decides whom to send the object to, when to respond, and who gets a hint.
///
/// A write without a context has to replace all that its quorum has. Either it reads that first, or it counts only the
/// replicas that knew nothing more. It is never stored again, because a client may have read and replaced it by then.
struct Puts {
    var doubt: Doubt = Doubt()
    private var works: WorkTable<PutWork>

    init(capacity: Int) {
        works = WorkTable(capacity: capacity)
    }

    var count: Int { works.count }
    var nextAlarm: Instant? { works.nextAlarm }

    /// Whether another node waits for the outcome of a write that it has forwarded.
    var owesPeer: Bool { works.contains { $0.put.isFromPeer && !$0.coordination.hasReplied } }

    func caller(of slot: SlotID) -> Caller? { works[slot]?.put.caller }

    // MARK: - The local store

    /// Passes a write to the local store, or begins its first read.
    ///
    /// - Parameter recovered: What the other replicas have of the key, if the local copy is damaged, a generation from
    ///   before they were asked, and whether that includes a first read.
    mutating func begin(
        _ assignment: Assignment, recovered: (object: Object, generation: ReapGeneration, isInformed: Bool)? = nil,
        _ context: inout ShardContext
    ) {
        let put: ReceivedPut = assignment.put
        var work: PutWork = PutWork(
            assignment, generation: recovered?.generation ?? context.view.generation, context.configuration)
        work.isInformed = recovered?.isInformed ?? false
        var write: ClientWrite = work.localWrite(recovered: recovered?.object)
        write.canReadFirst = recovered == nil && work.asksForUnseen && assignment.plan.replicas.count > 1
        guard let slot = works.insert(consume work, alarm: context.fallbackTime(before: put.deadline)) else {
            return context.fail(put, with: context.busy)
        }
        // The first step does nothing, unless too few replicas can be reached. Then the put fails at once.
        advance(slot, &context) { $0.coordination.begin() }
        guard works.contains(slot) else { return }
        let now: Instant = context.now
        if recovered == nil,
            FirstRead.isNeeded(
                for: assignment, isInDoubt: doubt.holds(for: assignment.plan, own: assignment.own, at: now),
                context.configuration)
        {
            return readFirst(slot, &context)
        }
        if put.deletesPage, !PlantedBug.deadPageLeavesTombstone.isPlanted {
            write.stage = .discard
        }
        context.emit(.store(CallID(.puts, slot, position: assignment.own), .write(write)))
        context.reportIfNotOwner(put.token)
    }

    private func readFirst(_ slot: SlotID, _ context: inout ShardContext) {
        guard let work = works[slot] else { return }
        let read: Read = work.firstRead(context.configuration).read(
            before: work.put, under: work.plan, as: slot, context)
        context.refer(.read(read))
    }

    /// Has a write read first that its store has refused. It gets a new call ID, because the store may still report the
    /// commit of that batch.
    private mutating func readAfterRefusal(_ slot: SlotID, _ context: inout ShardContext) {
        guard let work = works.remove(slot) else { return }
        guard let next = works.insert(work, alarm: context.fallbackTime(before: work.put.deadline)) else {
            return context.fail(work.put, with: context.busy)
        }
        readFirst(next, &context)
    }

    /// Passes a write to the local store, after its first read.
    mutating func store(_ slot: SlotID, after result: FirstRead.Result, _ context: inout ShardContext) {
        guard let work = works[slot] else { return }
        let (put, plan): (ReceivedPut, ReplicaPlan) = (work.put, work.plan)
        let read: FirstRead = work.firstRead(context.configuration)
        if let failure = result.failure, read.isRequired, plan.isLocal || read.lacksQuorum(result) {
            return abandon(slot, with: failure, &context)
        }
        // Its tombstone would replace nothing, and stand beside the value.
        if put.deletesUnseen, result.holders == 0, !plan.isHolder(work.own), !PlantedBug.deleteNeedsNoHolder.isPlanted {
            return abandon(slot, with: put.lackOfOwners(in: plan, context.configuration), &context)
        }
        guard context.agrees(plan.placement, about: put.token) else {
            works.remove(slot)
            guard put.isFromPeer else { return context.refer(.route(put)) }
            return context.emit(.answerPeer(.differentView(context.view.ring.epoch), to: put.caller))
        }
        var write: ClientWrite = work.localWrite(recovered: nil, lacksQuorum: read.lacksQuorum(result))
        if let news = result.news { write.stage = .informed(by: news) }
        works.change(slot) { ($0.learned, $0.isInformed) = (result.news, read.informs(result)) }
        context.emit(.store(CallID(.puts, slot, position: work.own), .write(write)))
        context.reportIfNotOwner(put.token)
    }

    /// Handles the local store's result: the object with the new dot, which is now sent to the other replicas, or the
    /// reason why the store rejected the write.
    mutating func prepared(_ call: CallID, _ operation: PreparedOperation, _ context: inout ShardContext) {
        guard let (own, hasDot, put) = works.read(call.slot, { ($0.own, $0.local.hasDot, $0.put) }),
            own == call.position
        else { return }
        if hasDot { return preparedAgain(call, operation, &context) }
        switch operation {
        case .written(let object, let dot):
            // Without a new alarm, no fallback would take the place of a silent replica.
            if context.now >= put.began.advanced(byNanoseconds: context.configuration.fallbackDelay) {
                works.setAlarm(context.fallbackTime(before: put.deadline), of: call.slot)
            }
            advance(call.slot, &context) { work in
                work.local = .prepared((object, dot))
                work.protectAtomicWrite()
                return work.coordination.prepared()
            }
            if PlantedBug.coordinatorCountsItselfTooEarly.isPlanted { acknowledgeOwnCopy(call.slot, &context) }
        case .refused(let refusal):
            refused(call.slot, refusal, &context)
        case .accepted, .partitionDirtied:
            break
        }
    }

    /// Handles the commit of this node's own copy, which counts like the acknowledgement of another replica.
    mutating func committed(_ call: CallID, _ failure: StorageFailure?, _ context: inout ShardContext) {
        guard works.read(call.slot, { $0.own == call.position && $0.local.isInBatch }) == true else { return }
        works.change(call.slot) { $0.local.commit(failure) }
        if failure == nil { acknowledgeOwnCopy(call.slot, &context) } else { answered(call, .failed, &context) }
    }

    private mutating func acknowledgeOwnCopy(_ slot: SlotID, _ context: inout ShardContext) {
        let isDurable: Bool = context.configuration.isDurable
        advance(slot, &context) { $0.coordination.acknowledge($0.own, isDurable: isDurable) }
    }

    private mutating func refused(_ slot: SlotID, _ refusal: StoreRefusal, _ context: inout ShardContext) {
        guard let work = works[slot] else { return }
        let put: ReceivedPut = work.put
        switch refusal {
        case .storage(.damaged):
            // The local copy is damaged, so read those of the other replicas first.
            return context.refer(.read(work.readOfOthers(as: slot, context)))
        case .reapedLately:
            return readAfterRefusal(slot, &context)
        case .needsMajority where work.plan.hasMajority && !work.needsMajority:
            // The others may only be slow.
            works.change(slot) { $0.needsMajority = true }
            return readAfterRefusal(slot, &context)
        case .needsMajority:
            return abandon(slot, with: work.lackOfMajority, &context)
        case .preconditionFailed, .overLimit:
            break
        case .busy, .tooLate, .otherGeneration:
            doubt.noteDisturbance(at: context.now)
        case .storage, .suspended:
            doubt.noteMissedWrite(at: context.now)
        }
        works.remove(slot)
        let failure = RequestFailure(refusal, of: put.key, retryAfter: context.configuration.retryAfterMilliseconds)
        switch refusal {
        case .tooLate where put.isFromPeer:
            context.emit(.answerPeer(.tooLate(context.time), to: put.caller))
        case .storage where !put.isFromPeer, .suspended where !put.isFromPeer:
            // The store of this node is out of service, but other nodes may be able to take the write.
            context.refer(.coordinateElsewhere(work.assignment, failure))
        default:
            context.fail(put, with: failure)
        }
    }

    /// Retries a write that failed because the local copy is damaged, now with what the other replicas have of the key.
    ///
    /// - Parameter failure: Why the read of the other replicas failed, if too few of them have answered.
    mutating func retry(
        _ slot: SlotID, with recovered: Object?, _ failure: RequestFailure?, _ context: inout ShardContext
    ) {
        guard let work = works[slot], !work.coordination.hasReplied else { return }
        // The retry gets a new call ID, because the store may still report the commit of the first attempt's batch.
        works.remove(slot)
        if let failure, work.put.request.dependsOnValue {
            // Without their copies, this node cannot check the precondition.
            context.fail(work.put, with: failure)
        } else if context.agrees(work.plan.placement, about: work.put.token) {
            var object: Object = recovered ?? Object()
            if let learned = work.learned { object.merge(learned) }
            begin(work.assignment, recovered: (object, work.generation, work.isInformed), &context)
        } else if work.put.isFromPeer {
            // The node that forwarded the write looks for another coordinator.
            context.fail(work.put, with: context.busy)
        } else {
            context.refer(.route(work.put))
        }
    }

    mutating func abandon(_ slot: SlotID, with failure: RequestFailure, _ context: inout ShardContext) {
        if let work = works.remove(slot) { context.fail(work.put, with: failure) }
    }

    // MARK: - The other replicas

    /// Handles another replica's answer to the object that it was sent.
    mutating func answered(_ call: CallID, _ response: PeerResponse, _ context: inout ShardContext) {
        switch response {
        case .stored(let isDurable):
            advance(call.slot, &context) { $0.coordination.acknowledge(call.position, isDurable: isDurable) }
        case .storedButUnseen:
            // The write may wait for a silent replica until its deadline. Later ones must not do the same.
            doubt.noteDisturbance(at: context.now)
            let isDurable: Bool = context.configuration.isDurable
            advance(call.slot, &context) { $0.report(call.position, isDurable: isDurable) }
        case .differentView:
            guard let work = works[call.slot] else { return }
            context.disagree(with: work.plan.node(at: call.position))
            works.change(call.slot) { $0.isStale = true }
            works.setAlarm(context.retryTime(of: work.put.began, before: work.put.deadline), of: call.slot)
        case .lacksRoom, .failed:
            if response == .lacksRoom { works.change(call.slot) { $0.lacksRoom = true } }
            advance(call.slot, &context) { [down = context.down] work in
                work.offerFallbacks(down: down)
                return work.coordination.refuse(call.position)
            }
        case .busy, .damaged, .copy, .nonVotingCopy, .same, .coordinated, .tooLate, .time, .farewell:
            failed(call, &context)
        }
    }

    /// Handles a replica that has failed or cannot be reached. A fallback takes its place, unless the write is strict.
    mutating func failed(_ call: CallID, _ context: inout ShardContext) {
        advance(call.slot, &context) { [down = context.down] work in
            work.offerFallbacks(down: down)
            return work.coordination.fail(call.position)
        }
    }

    mutating func failCalls(to lost: (ReplicaPlan) -> PositionSet, _ context: inout ShardContext) {
        for slot in works.ids {
            for position in works.read(slot, { lost($0.plan) - PositionSet($0.own) }) ?? [] {
                failed(CallID(.puts, slot, position: position), &context)
            }
        }
    }

    /// Handles the alarms that are due: deadlines, the times for restarts, and the ends of fallback delays.
    mutating func expire(_ context: inout ShardContext) {
        while let slot = works.popAlarm(at: context.now), let work = works[slot] {
            // Until a cut is detected, local writes that have their response wait for the other sites in vain. They
            // leave hints early, rather than take the places of new ones.
            let makesRoom: Bool =
                work.plan.isLocal && work.coordination.hasReplied
                && 2 * works.count >= context.configuration.requestLimit
            if work.put.deadline <= context.now || makesRoom {
                advance(slot, &context) { $0.coordination.expire() }
            } else if work.isStale {
                restart(slot, work, &context)
            } else {
                works.setAlarm(work.put.deadline, of: slot)
                advance(slot, &context) { [down = context.down] work in
                    work.offerFallbacks(down: down)
                    return work.coordination.useFallbacks()
                }
            }
        }
    }

    // MARK: - A new view

    mutating func restartStale(_ context: inout ShardContext) {
        for slot in works.ids {
            if let work = works[slot], work.isStale { restart(slot, work, &context) }
        }
    }

    /// Sends a write that already has its dot to the replicas of the new view. Replicas that have acknowledged it are
    /// asked again, and reply at once.
    private mutating func restart(_ earlier: SlotID, _ work: PutWork, _ context: inout ShardContext) {
        let put: ReceivedPut = work.put
        guard let object = work.local.made?.object, !work.coordination.hasReplied else {
            works.change(earlier) { $0.isStale = false }
            return works.setAlarm(put.deadline, of: earlier)
        }
        var plan: ReplicaPlan = context.plan(for: put)
        guard let own = plan.addOwnPosition(down: context.down) else {
            // This node has left, and is not even a fallback of the partition now. Its copy is a stray, which is sent
            // to the owners.
            return advance(earlier, &context) { $0.coordination.expire() }
        }
        works.remove(earlier)
        let again: PutWork = work.restarted(under: plan, own: own, context.configuration)
        guard let slot = works.insert(again, alarm: context.fallbackTime(before: put.deadline)) else { return }
        advance(slot, &context) { $0.coordination.resume() }
        if case .committed = work.local, !work.asksForUnseen {
            acknowledgeOwnCopy(slot, &context)
        } else if works.contains(slot) {
            // The store will report the commit for the old slot, which is ignored. Merging the same object again gives
            // a report for the new one. And if this node has only now become a holder, it may have more than it had.
            let operation: StoreOperation = .storing(
                object, token: put.token, key: put.key, generation: work.generation, asksForUnseen: work.asksForUnseen)
            context.emit(.store(CallID(.puts, slot, position: own), operation))
            context.reportIfNotOwner(put.token)
        }
    }

    /// Handles the own store's result after a restart. The store then acts like that of any replica.
    private mutating func preparedAgain(_ call: CallID, _ operation: PreparedOperation, _ context: inout ShardContext) {
        switch PreparedCopy(operation) {
        case .stored:
            break
        case .storedButUnseen where works.read(call.slot, { $0.put.isOfGroup }) == true:
            break
        case .storedButUnseen:
            // Its commit must not count.
            works.change(call.slot) { $0.local.rejectMerge() }
            answered(call, .storedButUnseen, &context)
        case .refused:
            // The write goes on, because the other replicas may have it already.
            works.change(call.slot) { $0.local.rejectMerge() }
            failed(call, &context)
        }
    }

    // MARK: - Steps

    /// Passes an event to a write, and performs the actions that its ``PutCoordination`` decides on.
    private mutating func advance(_ slot: SlotID, _ context: inout ShardContext, _ event: (inout PutWork) -> PutStep) {
        guard let step = works.change(slot, event), !step.isEmpty else { return }
        let hasMissedWrite: Bool? = works.change(slot) { work in
            work.emitMessages(step, as: slot, &context)
            guard let outcome = step.reply else { return false }
            return work.reply(outcome, &context)
        }
        if hasMissedWrite == true { doubt.noteMissedWrite(at: context.now) }
        if step.isFinished { works.remove(slot) }
    }
}
