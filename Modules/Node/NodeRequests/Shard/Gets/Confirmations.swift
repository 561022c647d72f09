import Causality
import Coordinator
import Hashing
import Ring
import StateMachines

/// The reads that are on their short path. It carries out what each ``Confirmation`` decides, and hands a read to the
/// ``Gets`` if there is any doubt.
struct Confirmations {
    private var works: WorkTable<Confirmation>
    private var recentHeads: RecentHeads = RecentHeads()

    init(capacity: Int) {
        works = WorkTable(capacity: capacity)
    }

    var count: Int { works.count }
    var nextAlarm: Instant? { works.nextAlarm }

    func caller(of slot: SlotID) -> Caller? { works[slot]?.read.recipient.caller }

    /// Returns the holders that have to agree, and this node's position among them, if the short path suits a read.
    func holders(for read: Read, under plan: ReplicaPlan, _ gets: inout Gets, _ context: borrowing ShardContext)
        -> (asked: PositionSet, own: Int)?
    {
        guard read.recipient.takesConfirmedCopy, read.detour != .atOtherSites, let own = plan.ownPosition
        else { return nil }
        let requirement: QuorumRequirement = context.configuration.requirement(of: read.request, in: plan.map)
        let (available, count): (PositionSet, Int) = (plan.map.holders & plan.map.reachable, requirement.holders)
        guard available.contains(own), available.count >= count, requirement.owners == 0, requirement.primaries == 0,
            read.request.options.sloppy || requirement.replicas == 0
        else { return nil }
        // A read of all holders has each of them verify its bytes, and one without a reserve also asks fallbacks.
        guard
            context.configuration.isHedging && available.count > count || plan.map.replicas.count == 1
                || RecentHeads.suits(read.request),
            let asked = gets.partner.choose(count, beside: own, under: plan, at: context.now), !works.isFull
        else { return nil }
        return (asked, own)
    }

    /// Begins a read on its short path, at the holders that were just chosen for it.
    mutating func begin(
        _ read: consuming Read, token: Token, under plan: consuming ReplicaPlan,
        at holders: (asked: PositionSet, own: Int), hedge delay: Int64, _ context: inout ShardContext
    ) {
        var head: RecentHeads.Head? = recentHeads.head(for: read.request, at: context.now)
        if head != nil, context.view.isCatchingUp(plan.partition) { head = nil }
        var alarm: Instant = context.fallbackTime(before: read.deadline)
        if plan.map.holders & plan.map.reachable != holders.asked {
            alarm = min(alarm, context.now.advanced(byNanoseconds: delay + plan.roundTrip(to: holders.asked)))
        }
        let work: Confirmation = Confirmation(
            of: read, token: token, under: plan, asking: holders.asked, own: holders.own, guessing: head)
        guard let slot = works.insert(consume work, alarm: alarm) else { preconditionFailure("the table is full") }
        works.change(slot) { $0.load(as: slot, into: &context.effects) }
    }

    mutating func handle(
        _ event: Confirmation.Event, of call: CallID, _ gets: inout Gets, _ context: inout ShardContext
    ) {
        let forgettings: UInt64 = context.forgettings
        let verdict: Confirmation.Verdict? = works.change(call.slot) {
            $0.successor == nil
                ? $0.handle(event, of: call, forgettings: forgettings, into: &context.effects)
                : .doubt(hasCounted: false)
        }
        switch verdict {
        case nil, .waiting:
            break
        case .confirmed:
            if let work = works.remove(call.slot) { finish(work, &gets, &context) }
        case .doubt(let hasCounted):
            guard let work = works[call.slot], let slot = work.successor ?? handOver(call.slot, work, &gets, &context)
            else { return }
            let passed: CallID = CallID(.gets, slot, position: call.position)
            switch event {
            case _ where hasCounted: break
            case .answered(let response): gets.answered(passed, response, &context)
            case .matched: gets.answered(passed, .copy(work.copy), &context)
            case .loaded(let result): gets.loaded(passed, result, &context)
            case .lost: gets.failed(passed, &context)
            }
            if !gets.contains(slot) { works.remove(call.slot) }
        }
    }

    mutating func failCalls(to lost: (ReplicaPlan) -> PositionSet, _ gets: inout Gets, _ context: inout ShardContext) {
        for slot in works.ids {
            for position in works.read(slot, { lost($0.plan) }) ?? [] {
                handle(.lost, of: CallID(.confirmations, slot, position: position), &gets, &context)
            }
        }
    }

    /// Handles the alarms that are due: hedges slow reads, or hands them over.
    mutating func expire(_ gets: inout Gets, _ context: inout ShardContext) {
        let (now, delay): (Instant, Int64) = (context.now, context.configuration.fallbackDelay)
        while let slot = works.popAlarm(at: now), let work = works[slot] {
            let fallbackTime: Instant = min(work.read.deadline, work.read.began.advanced(byNanoseconds: delay))
            if let successor = work.successor {
                let next: Instant = now.advanced(byNanoseconds: max(delay, 1))
                if gets.contains(successor) { works.setAlarm(next, of: slot) } else { works.remove(slot) }
            } else if now < fallbackTime, work.hasSent, !work.reserve.isEmpty {
                gets.hedge.record(inTime: work.agreeing.count, late: (work.asked - work.agreeing).count)
                context.emit(.observe(.hedged))
                works.setAlarm(fallbackTime, of: slot)
                works.change(slot) {
                    $0.hasHedged = true
                    $0.ask($0.reserve, as: slot, into: &context.effects)
                }
            } else {
                // The alarm of its successor is due at once.
                _ = handOver(slot, work, isLate: true, &gets, &context)
            }
        }
    }

    private mutating func finish(_ work: Confirmation, _ gets: inout Gets, _ context: inout ShardContext) {
        if !work.hasHedged { gets.hedge.record(inTime: work.agreeing.count, late: 0) }
        if case .firstRead(let slot, _) = work.read.recipient {
            return context.refer(.informed(slot, FirstRead.Result(holders: work.agreeing.count)))
        }
        if let copy = work.copy, copy.hasRegister, let hash = work.hash {
            recentHeads.remember(copy, hash: hash, as: work.read.request.key, at: context.now)
        }
        context.reply(work.copy.map(KeyResponse.init(reading:)) ?? .absent, toReader: work.read.recipient.caller)
    }

    /// Begins the get that takes over. Returns its slot, unless it has failed.
    private mutating func handOver(
        _ slot: SlotID, _ work: Confirmation, isLate: Bool = false, _ gets: inout Gets, _ context: inout ShardContext
    ) -> SlotID? {
        guard let successor = gets.takeOver(work, isLate: isLate, &context) else {
            works.remove(slot)
            return nil
        }
        works.change(slot) { $0.successor = successor }
        works.setAlarm(context.now.advanced(byNanoseconds: context.configuration.fallbackDelay), of: slot)
        return successor
    }
}
