import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// The plain writes that this node coordinates.
///
/// ```
///   begin ──────────────────► the local store gives it a dot ──► replicas answer ──► response, or a second write
///     └── read of the site ──┘   only a local write without a context, which never has a second write
/// ```
/// ``PutCoordination`` decides whom to send the object to, when to respond, and who gets a hint.
struct Puts {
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

    /// Passes a write to the local store, or begins its read of the site.
    ///
    /// - Parameter recovered: What the other replicas have of the key, if the local copy is damaged, and a generation
    ///   from before they were asked.
    mutating func begin(
        _ assignment: Assignment, recovered: (object: Object, generation: ReapGeneration)? = nil,
        _ context: inout ShardContext
    ) {
        let put: ReceivedPut = assignment.put
        let generation: ReapGeneration = recovered?.generation ?? context.view.generation
        let readsSite: Bool = assignment.plan.isLocal && put.replacesUnseen
        let work: PutWork = PutWork(
            assignment, generation: generation, learned: readsSite ? Object() : nil, context.configuration)
        guard let slot = works.insert(consume work, alarm: context.fallbackTime(before: put.deadline)) else {
            return context.fail(put, with: context.busy)
        }
        // The first step does nothing, unless too few replicas can be reached. Then the put fails at once.
        advance(slot, &context) { $0.coordination.begin() }
        guard works.contains(slot) else { return }
        if readsSite, recovered == nil, !PlantedBug.localWriteReadsNothing.isPlanted, let work = works[slot] {
            return context.refer(.read(work.readOfSite(as: slot, context)))
        }
        var write: ClientWrite = put.localWrite(recovered: recovered?.object, under: generation)
        if put.deletesPage, context.view.discardsPages, !PlantedBug.deadPageLeavesTombstone.isPlanted {
            write.stage = .discard
        }
        context.emit(.store(CallID(.puts, slot, position: assignment.own), .write(write)))
        context.reportIfNotOwner(put.token)
    }

    /// Passes a local write to the local store, after the read of its site.
    ///
    /// - Parameter failure: Why that read has failed, if too few replicas have answered.
    mutating func store(_ slot: SlotID, informedBy copy: Object?, _ failure: KeyFailure?, _ context: inout ShardContext)
    {
        guard
            let (put, placement, own, generation) = works.read(
                slot, { ($0.put, $0.plan.placement, $0.own, $0.generation) })
        else { return }
        if let failure, !put.options.sloppy { return abandon(slot, with: failure, &context) }
        guard context.agrees(placement, about: put.token) else {
            works.remove(slot)
            guard put.isFromPeer else { return context.refer(.route(put)) }
            return context.emit(.answerPeer(.differentView(context.view.ring.epoch), to: put.caller))
        }
        var write: ClientWrite = put.localWrite(recovered: nil, under: generation)
        if let copy {
            write.stage = .informed(by: copy)
            works.change(slot) { $0.learned = copy }
        }
        context.emit(.store(CallID(.puts, slot, position: own), .write(write)))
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
        if failure == nil { acknowledgeOwnCopy(call.slot, &context) } else { failed(call, &context) }
    }

    private mutating func acknowledgeOwnCopy(_ slot: SlotID, _ context: inout ShardContext) {
        let isDurable: Bool = context.configuration.isDurable
        advance(slot, &context) { $0.coordination.acknowledge($0.own, isDurable: isDurable) }
    }

    private mutating func refused(_ slot: SlotID, _ refusal: StoreRefusal, _ context: inout ShardContext) {
        guard let work = works[slot] else { return }
        let put: ReceivedPut = work.put
        if case .storage(.damaged) = refusal, put.first == nil {
            // The local copy is damaged, so read those of the other replicas first.
            return context.refer(.read(work.readOfOthers(as: slot, context)))
        }
        works.remove(slot)
        let failure = KeyFailure(refusal, of: put.key, retryAfter: context.configuration.retryAfterMilliseconds)
        switch refusal {
        case _ where put.first != nil:
            context.fail(put, with: failure)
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
    mutating func retry(_ slot: SlotID, with recovered: Object?, _ failure: KeyFailure?, _ context: inout ShardContext)
    {
        guard let work = works[slot], !work.coordination.hasReplied else { return }
        // The retry gets a new call ID, because the store may still report the commit of the first attempt's batch.
        works.remove(slot)
        if let failure, work.put.request.dependsOnValue {
            // Without their copies, this node cannot check the precondition.
            context.fail(work.put, with: failure)
        } else if context.agrees(work.plan.placement, about: work.put.token) {
            var object: Object = recovered ?? Object()
            if let learned = work.learned { object.merge(learned) }
            begin(work.assignment, recovered: (object, work.generation), &context)
        } else if work.put.isFromPeer {
            // The node that forwarded the write looks for another coordinator.
            context.fail(work.put, with: context.busy)
        } else {
            context.refer(.route(work.put))
        }
    }

    mutating func abandon(_ slot: SlotID, with failure: KeyFailure, _ context: inout ShardContext) {
        if let work = works.remove(slot) { context.fail(work.put, with: failure) }
    }

    // MARK: - The other replicas

    /// Handles another replica's answer to the object that it was sent.
    mutating func answered(_ call: CallID, _ response: PeerResponse, _ context: inout ShardContext) {
        switch response {
        case .stored(let isDurable):
            advance(call.slot, &context) { $0.coordination.acknowledge(call.position, isDurable: isDurable) }
        case .storedButUnseen(let unseen):
            advance(call.slot, &context) { work in
                work.reports.note(unseen)
                return work.coordination.acknowledgeBeforeSecondWrite(call.position)
            }
        case .replaced:
            advance(call.slot, &context) { $0.noteReplacement(at: call.position) }
        case .differentView:
            guard let work = works[call.slot] else { return }
            context.disagree(with: work.plan.node(at: call.position))
            works.change(call.slot) { $0.isStale = true }
            works.setAlarm(context.retryTime(of: work.put.began, before: work.put.deadline), of: call.slot)
        case .lacksRoom:
            works.change(call.slot) { $0.lacksRoom = true }
            failed(call, &context)
        case .busy, .failed, .damaged, .copy, .nonVotingCopy, .same, .coordinated, .tooLate, .time, .farewell:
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
        case .storedButUnseen(let unseen):
            works.change(call.slot) { $0.reports.note(unseen) }
        case .replaced:
            works.change(call.slot) { $0.local.rejectMerge() }
            answered(call, .replaced, &context)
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
        works.change(slot) { $0.emitMessages(step, as: slot, &context) }
        let conclusion: PutConclusion? = step.reply.flatMap { outcome in works.read(slot) { $0.conclude(outcome) } }
        if step.isFinished { works.remove(slot) }
        switch conclusion {
        case .respond(let response, let put):
            context.countRequest()
            context.reply(response, to: put)
        case .writeAgain(let second):
            // No other node can take it over. The first write keeps its entry until its other replicas have answered.
            var plan: ReplicaPlan = context.plan(for: second)
            guard let own = plan.addOwnPosition(down: context.down) else {
                return context.fail(second, with: second.lackOfOwners(in: plan, context.configuration))
            }
            begin(Assignment(put: second, plan: plan, own: own), &context)
        case .investigate(let inquiry):
            context.refer(.investigate(inquiry))
        case nil:
            break
        }
    }
}
