import Causality
import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// The writes of this node's clients that other nodes coordinate. ``ForwardWork`` shows their states and events.
struct Forwards {
    /// The greatest age of a clock's reading from which the lease of a distant coordinator counts, in nanoseconds.
    private static let distantFreshness: Int64 = 2_000_000_000
    /// How often a write is sent to the same coordinator again. The last lease is longer than any deadline.
    private static let lateLimit: Int = 4

    private var works: WorkTable<ForwardWork>
    private var clocks: CoordinatorClocks = CoordinatorClocks()

    init(capacity: Int) {
        works = WorkTable(capacity: capacity)
    }

    var count: Int { works.count }
    var nextAlarm: Instant? { works.nextAlarm }

    func caller(of slot: SlotID) -> Caller? { works[slot]?.put.caller }

    // MARK: - The search for a coordinator

    /// Returns the position of the coordinator for a write, by the ``MemberRanking``.
    mutating func coordinator(
        of plan: inout ReplicaPlan, besides tried: PositionSet, isSloppy: Bool, _ context: borrowing ShardContext
    ) -> Int? {
        let (own, now, isStopping): (NodeID, Instant, Bool) = (context.view.own, context.now, context.isStopping)
        // A node that is stopping rejects the writes of others, so its own follow these to the next coordinator.
        return MemberRanking.coordinator(of: &plan, besides: tried, isSloppy: isSloppy, down: context.down, at: now) {
            $0 == own ? isStopping : clocks.isSilent($0, at: now)
        }
    }

    /// Sends a write to another node, which coordinates it.
    mutating func begin(_ put: ReceivedPut, under plan: ReplicaPlan, to chosen: Int, _ context: inout ShardContext) {
        guard let slot = works.insert(ForwardWork(put: put, plan: plan, current: chosen), alarm: nil) else {
            return context.fail(put, with: context.busy)
        }
        contact(slot, &context)
    }

    /// Looks for another coordinator, after this node has rejected a write without any effect.
    mutating func begin(after own: Assignment, _ refusal: RequestFailure, _ context: inout ShardContext) {
        var work = ForwardWork(
            put: own.put, plan: own.plan, current: own.own, tried: own.rejectedBy.all, disks: own.rejectedBy.disks)
        work.note(refusal)
        guard let slot = works.insert(work, alarm: nil) else { return context.fail(own.put, with: context.busy) }
        tryNext(slot, &context)
    }

    /// Passes over the current coordinator, which has certainly not applied the write, and will not. The next one can
    /// be this node. If none is left, the write fails.
    private mutating func tryNext(_ slot: SlotID, _ context: inout ShardContext) {
        guard var work = works[slot] else { return }
        let (put, isSloppy): (ReceivedPut, Bool) = (work.put, work.allowsFallback)
        work.tried.insert(work.current)
        let best: Int? = coordinator(of: &work.plan, besides: work.tried, isSloppy: isSloppy, context)
        guard let next = work.choose(preferring: best) else {
            works.remove(slot)
            return context.fail(put, with: work.refusal ?? put.lackOfOwners(in: work.plan, context.configuration))
        }
        guard work.plan.node(at: next) == context.view.own else {
            work.current = next
            works.change(slot) { $0 = work }
            return contact(slot, &context)
        }
        works.remove(slot)
        // The copy of a coordinator only counts if its view of the partition is that of the plan.
        let own: Assignment = Assignment(
            put: put, plan: work.plan, own: next, rejectedBy: Rejections(all: work.tried, disks: work.disks))
        context.refer(context.agrees(work.plan.placement, about: put.token) ? .coordinate(own) : .route(put))
    }

    /// Sends the write to its current coordinator if that was heard from just now. Otherwise asks for its time first.
    private mutating func contact(_ slot: SlotID, _ context: inout ShardContext) {
        guard let node = works.read(slot, { $0.coordinator }) else { return }
        let now: Instant = context.now
        // A question to a near node costs little, and saves the write if that node has frozen.
        let isCostly: Bool = context.view.distances.roundTrip(to: node) > 0 && !clocks.isSilent(node, at: now)
        let freshness: Int64 = isCostly ? Self.distantFreshness : context.configuration.leaseFreshness
        guard context.configuration.leaseDuration > 0,
            !clocks.hasReplied(node, since: now.advanced(byNanoseconds: -freshness))
        else { return send(slot, &context) }
        let patience: Int64 = clocks.patience(with: node, within: context.configuration.coordinatorPatience)
        guard let alarm = works.change(slot, { $0.askForTime(as: slot, patience: patience, &context) }) else { return }
        works.setAlarm(alarm, of: slot)
    }

    private mutating func send(_ slot: SlotID, lateCount: Int = 0, _ context: inout ShardContext) {
        let clocks: CoordinatorClocks = clocks
        guard let alarm = works.change(slot, { $0.send(as: slot, lateCount: lateCount, clocks, &context) }) else {
            return
        }
        works.setAlarm(alarm, of: slot)
    }

    // MARK: - Answers

    /// Handles an answer of a node that was asked to coordinate a write: its time, or the outcome of the write.
    mutating func answered(_ call: CallID, _ response: PeerResponse, _ context: inout ShardContext) {
        let (slot, now): (SlotID, Instant) = (call.slot, context.now)
        guard
            let (node, current, sent) = works.read(
                slot, { ($0.plan.node(at: call.position), $0.current, $0.contacted) })
        else {
            guard case .time(let time) = response else { return }
            let ring: HashRing = context.view.ring
            return clocks.record(time) { node in ring.index(of: node).map { ring.members[Int($0)].bootID } }
        }
        guard current == call.position else {
            guard case .time(let time) = response else { return }
            // It is running, and only slower than expected.
            clocks.record(lateTime: time, of: node, at: now)
            if works.change(slot, { $0.turn(to: call.position) }) == true { send(slot, &context) }
            return
        }
        switch response {
        case .coordinated(_, let time?), .time(let time), .tooLate(let time):
            clocks.record(time, of: node, sent: sent, at: now)
        default:
            clocks.markResponsive(node)
        }
        handle(response, of: node, for: slot, &context)
    }

    private mutating func handle(
        _ response: PeerResponse, of node: NodeID, for slot: SlotID, _ context: inout ShardContext
    ) {
        switch response {
        case .time:
            if case .asking = works[slot]?.state { send(slot, &context) }
        case .tooLate:
            // It is running, but its disk or the network is slow: the next lease is longer.
            let count: Int = works[slot]?.delivery?.lateCount ?? 0
            if count < Self.lateLimit { send(slot, lateCount: count + 1, &context) } else { tryNext(slot, &context) }
        case .busy, .coordinated(.failed(.busy), _):
            // The client is to wait for this node's retry delay rather than the peer's.
            rejected(slot, with: context.busy, &context)
        case .coordinated(.failed(let failure), _) where failure.isOfCoordinator:
            rejected(slot, with: failure, &context)
        case .coordinated(let response, _):
            guard let put = works.remove(slot)?.put else { return }
            context.countRequest()
            context.reply(put.request.operation.map { response.answering($0) } ?? response, to: put)
        case .differentView:
            guard let put = works[slot]?.put else { return }
            context.disagree(with: node)
            works.change(slot) { $0.state = .disagreed }
            works.setAlarm(context.retryTime(of: put.began, before: put.deadline), of: slot)
        case .failed, .damaged, .copy, .nonVotingCopy, .same, .stored, .storedButUnseen, .farewell,
            .lacksRoom:
            lost(slot, &context)
        }
    }

    private mutating func rejected(_ slot: SlotID, with refusal: RequestFailure, _ context: inout ShardContext) {
        works.change(slot) { $0.note(refusal) }
        tryNext(slot, &context)
    }

    /// Handles the farewell of the node whose clock has this time (``RequestShard/farewell(at:)``).
    mutating func coordinatorStops(_ time: NodeTime, _ context: inout ShardContext) {
        // Without its clock, a further write asks for its time first, and so is not sent.
        guard let node = clocks.forget(bootID: time.bootID) else { return }
        for slot in works.ids {
            // A write whose connection was lost went over an earlier one, and its response may be lost too.
            if let work = works[slot], case .sent = work.state, work.coordinator == node { tryNext(slot, &context) }
        }
    }

    // MARK: - Connections and views

    mutating func reached(_ node: NodeID) { clocks.markResponsive(node) }

    /// Handles a message that could not be sent.
    mutating func notSent(_ call: CallID, _ context: inout ShardContext) {
        // If it was only a question for the time, the coordinator may have the write.
        guard let work = works[call.slot], work.current == call.position, !work.isStale,
            work.delivery?.wasChecked != true
        else { return }
        tryNext(call.slot, &context)
    }

    mutating func failCalls(to lost: (ReplicaPlan) -> PositionSet, _ context: inout ShardContext) {
        for slot in works.ids where works.read(slot, { lost($0.plan).contains($0.current) }) == true {
            self.lost(slot, &context)
        }
    }

    /// Begins the writes again whose coordinators had a different view.
    mutating func adoptView(_ context: inout ShardContext) {
        clocks.keep { context.view.ring.index(of: $0) != nil }
        for slot in works.ids where works[slot]?.isStale == true {
            if let work = works.remove(slot) { context.refer(.route(work.put)) }
        }
    }

    /// Handles a coordinator that will not answer. Another one is only tried if this one does not have the write:
    /// otherwise the write could get two dots, or replace a newer one.
    private mutating func lost(_ slot: SlotID, _ context: inout ShardContext) {
        guard let work = works[slot] else { return }
        guard let delivery = work.delivery, !work.put.isRead, !PlantedBug.unknownWriteIsRetried.isPlanted else {
            return tryNext(slot, &context)
        }
        // The client must not learn of the failure while the write can still be applied.
        if let end = delivery.leaseEnd.map({ min($0, work.put.deadline) }), context.now < end {
            works.change(slot) { $0.state = .lost(delivery) }
            return works.setAlarm(end, of: slot)
        }
        works.remove(slot)
        let failure: RequestFailure = .unavailable(
            required: work.put.requiredCount(in: work.plan, context.configuration), available: 0,
            missing: work.missing, outcome: .unknown)
        context.fail(work.put, with: failure)
    }

    // MARK: - Alarms

    /// Handles the alarms that are due: deadlines, and coordinators that have not replied.
    mutating func expire(_ context: inout ShardContext) {
        while let slot = works.popAlarm(at: context.now), let work = works[slot] {
            switch work.state {
            case _ where work.put.deadline <= context.now:
                works.remove(slot)
                let failure: RequestFailure = .timeout(
                    required: work.put.requiredCount(in: work.plan, context.configuration), available: 0,
                    missing: work.missing, outcome: work.delivery == nil || work.put.isRead ? .notApplied : .unknown)
                context.fail(work.put, with: failure)
            case .asking:
                clocks.markSilent(work.coordinator, at: context.now)
                works.change(slot) { $0.silent.insert($0.current) }
                tryNext(slot, &context)
            case .sent(let delivery):
                check(delivery, of: slot, work, &context)
            case .lost:
                lost(slot, &context)
            case .disagreed where context.agrees(work.plan.placement, about: work.put.token):
                // The view of this node has not changed, and the other node may keep its outdated one for long.
                tryNext(slot, &context)
            case .disagreed:
                works.remove(slot)
                context.refer(.route(work.put))
            }
        }
    }

    /// Checks whether a coordinator that has the write is still running (``ForwardWork/Delivery``).
    private mutating func check(
        _ delivery: ForwardWork.Delivery, of slot: SlotID, _ work: ForwardWork, _ context: inout ShardContext
    ) {
        guard let leaseEnd = delivery.leaseEnd else { return works.setAlarm(work.put.deadline, of: slot) }
        let (node, now): (NodeID, Instant) = (work.coordinator, context.now)
        var (delivery, next) = (delivery, context.fallbackTime(before: work.put.deadline))
        let hasFallenSick: Bool = context.view.sick.hasSlowDisk(node) && !work.plan.view.sick.hasSlowDisk(node)
        if clocks.hasReplied(node, since: delivery.checked), !hasFallenSick {
            // It is running, but its disk or its replicas are slow. Check again later.
            (delivery.checked, delivery.missedChecks) = (now, 0)
        } else if leaseEnd <= now, delivery.missedChecks > 1 {
            // It can no longer apply the write, and has left the questions of two checks unanswered. One would not be
            // enough: a coordinator that is only slow still reports the outcome.
            return lost(slot, &context)
        } else {
            clocks.markSilent(node, at: now)
            delivery.missedChecks += 1
            if leaseEnd > now { next = min(next, leaseEnd) }
        }
        delivery.wasChecked = true
        works.change(slot) { [delivery] in $0.state = .sent(delivery) }
        works.setAlarm(next, of: slot)
        context.emit(.send(.time, to: node, call: CallID(.forwards, slot, position: work.current)))
    }
}
