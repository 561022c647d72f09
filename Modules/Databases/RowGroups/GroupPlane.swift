import StateMachines

/// The groups at one node: for each that is in use, a sender for the node's own clients, and a runner for those senders
/// that turn to this node. An owner answers some reads by itself (`OwnerReader`). A node can divide its groups among
/// several planes, which share only their cache.
package struct GroupPlane: StateMachine {
    private struct Group {
        let name: ByteBuffer
        var sender: GroupSender
        var runner: GroupRunner = GroupRunner()
        var reader: OwnerReader = OwnerReader()
        var nextTick: Instant
        /// The ticks since the last request, question or archive pin.
        var idleTicks: Int = 0

        var isIdle: Bool { sender.isIdle && runner.isIdle && reader.isIdle }

        mutating func adopt(candidates: [NodeID], own: NodeID) {
            sender.adopt(candidates: candidates)
            runner.isPreferred = candidates.first == own
            reader.isOwner = candidates.contains(own)
        }
    }

    private let own: NodeID
    private var context: GroupContext
    private var candidates: @Sendable (ByteBuffer) -> [NodeID] = { _ in [] }
    private var isSick: Bool = false
    private var groups: SlotTable<Group> = SlotTable(capacity: 4096)
    private var deadlines: DeadlineQueue = DeadlineQueue()
    /// The group of each name, and of each call to the store. Neither is iterated.
    private var slots: [ByteBuffer: SlotID] = [:]
    private var calls: [UInt64: SlotID] = [:]
    /// The ledgers with accounts outlast their groups, or a pause would give a producer a new allowance.
    private var idleLedgers: [ByteBuffer: ReserveLedger] = [:]
    /// The effects that are being passed on, the next one last. It keeps its memory between events.
    private var passing: [GroupEffect] = []

    /// Creates a plane. The seed has to differ for each plane and process, because IDs are drawn from it.
    package init(own: NodeID, limits: GroupLimits = GroupLimits(), cache: PageCache? = nil, seed: UInt64) {
        self.own = own
        context = GroupContext(limits: limits, cache: cache, seed: seed)
    }

    package var nextDeadline: Instant? { deadlines.earliest }

    /// Returns why the sweeps of a group keep failing at this node, if they do.
    package func sweepFailure(of name: ByteBuffer) -> GroupFailure? {
        slots[name].flatMap { groups[$0]?.runner.sweeper.setback }
    }

    /// Returns what is known of a group whose pages take this much of the node's store; `nil` if it is small.
    package func bulk(of name: ByteBuffer, storedBytes: Int) -> GroupInspection.Bulk? {
        guard storedBytes >= context.limits.largeBytes else { return nil }
        let named: Int? = slots[name].flatMap { groups[$0]?.runner.namedBytes }
        return GroupInspection.Bulk(
            deadBytes: named.map { max(storedBytes - $0, 0) },
            sweepBytes: max(storedBytes / 8, context.limits.largeBytes / 2))
    }

    package mutating func receive(
        _ event: consuming GroupEvent, at now: Instant, into effects: inout Effects<GroupEffect>
    ) {
        context.now = now
        handle(event)
        pass(into: &effects)
    }

    package mutating func expire(at now: Instant, into effects: inout Effects<GroupEffect>) {
        context.now = now
        while let index = deadlines.popExpired(at: now) {
            change(groups.id(at: index)) { group, context in
                group.reader.endTurn(&context)
                guard group.nextTick <= now else { return }
                group.nextTick = now.advanced(by: context.limits.tick)
                group.idleTicks = group.runner.watchesArchivePins ? 0 : group.idleTicks + 1
                group.reader.tick(else: &group.sender, &context)
                group.sender.tick(&context)
                group.runner.tick(&context)
            }
        }
        pass(into: &effects)
    }

    private mutating func handle(_ event: GroupEvent) {
        switch event {
        case .requested(let request, let name, let client):
            let flaw: GroupFailure? = self.flaw(of: request, for: name)
            guard flaw == nil, let slot = use(name) else {
                return context.emit(.reply(.notApplied(flaw ?? .busy), client: client))
            }
            let entry = PendingRequest(request, of: client, at: context.now)
            change(slot) { [isSick] in if isSick || !$0.reader.submit(entry) { $0.sender.submit(entry, &$1) } }
        case .withdrawn(let name, let client):
            change(slots[name]) { $0.sender.withdraw(client: client, &$1) }
        case .asked(let question, let caller):
            guard let slot = use(question.group) else {
                context.group = question.group
                return context.answer(.declined(.busy), to: question.call, of: caller)
            }
            change(slot) { $0.runner.handle(question, of: caller, &$1) }
        case .answered(let answer, let node):
            change(slots[answer.group]) { $0.sender.handle(answer, of: node, &$1) }
        case .stored(let result, let call):
            change(calls.removeValue(forKey: call)) { group, context in
                if group.reader.handle(result, of: call, else: &group.sender, &context) { return }
                group.runner.handle(result, of: call, &context)
            }
        case .ran(let result) where result.round != nil:
            change(slots[result.group]) { $0.reader.handle(result, else: &$0.sender, &$1) }
        case .ran(let result):
            change(slots[result.group]) { $0.runner.handle(result, &$1) }
        case .reachChanged(let isMemberMissing, let isSick):
            (context.isMemberMissing, self.isSick) = (isMemberMissing, isSick)
        case .sweepIsDue(let name):
            change(use(name)) { group, _ in group.runner.sweeper.requestFullSweep() }
        case .lost(let node):
            for slot in groups.ids {
                change(slot) { group, context in
                    group.sender.lose(node, &context)
                    group.runner.lose(node)
                }
            }
        case .transferring(let node):
            for slot in groups.ids {
                change(slot) { group, context in
                    group.sender.noteTransfer(with: node, at: context.now)
                    group.runner.noteTransfer(with: node)
                }
            }
        case .placementChanged(let next):
            candidates = next
            for slot in groups.ids {
                change(slot) { [own] group, _ in group.adopt(candidates: next(group.name), own: own) }
            }
        }
    }

    private func flaw(of request: GroupRequest, for name: ByteBuffer) -> GroupFailure? {
        if name.readableBytes > GroupLimits.nameBytes {
            return .tooLarge("the group's name", limit: GroupLimits.nameBytes)
        }
        return request.program.readableBytes > context.limits.messageBytes
            ? .tooLarge("the request", limit: context.limits.messageBytes) : nil
    }

    /// Returns the place of a group, which it gets if it has none; `nil` if all places have work.
    private mutating func use(_ name: ByteBuffer) -> SlotID? {
        if let slot = slots[name] {
            groups.change(slot) { $0.idleTicks = 0 }
            return slot
        }
        if groups.isFull {
            for slot in groups.ids where groups.change(slot, { $0.isIdle }) == true { forget(slot) }
        }
        var group: Group = Group(
            name: name.detached, sender: GroupSender(id: context.generator.next()),
            nextTick: context.now.advanced(by: context.limits.tick))
        group.adopt(candidates: candidates(name), own: own)
        slots[group.name] = groups.insert(group)
        if let slot = slots[name], let ledger = idleLedgers.removeValue(forKey: name) {
            groups.change(slot) { $0.runner.ledger = ledger }
        }
        return slots[name]
    }

    /// Passes an event to a group, and lets it go on. It is forgotten once its leases and sweeps have had their time.
    private mutating func change(_ slot: SlotID?, _ event: (inout Group, inout GroupContext) -> Void) {
        guard let slot, groups.contains(slot) else { return }
        var deadline: Instant?
        groups.change(slot) { group in
            context.group = group.name
            event(&group, &context)
            group.sender.advance(&context)
            group.runner.advance(&context)
            let isOver: Bool = group.idleTicks > 2 * (context.limits.leaseTicks + context.limits.sweepTicks)
            if isOver, group.isIdle { return }
            deadline = group.sender.nextDeadline.orEarlier(group.runner.nextDeadline).orEarlier(group.nextTick)
                .orEarlier(group.reader.nextDeadline)
        }
        if let deadline { deadlines.set(deadline, for: slot.index) } else { forget(slot) }
    }

    private mutating func forget(_ slot: SlotID) {
        deadlines.remove(slot.index)
        guard let group = groups.remove(slot) else { return }
        slots[group.name] = nil
        if group.runner.ledger.hasAccounts { idleLedgers[group.name] = group.runner.ledger }
    }

    /// Gives the effects to the driver, except for the messages between this node's own sender and runner.
    private mutating func pass(into effects: inout Effects<GroupEffect>) {
        while !context.effects.isEmpty {
            swap(&passing, &context.effects)
            passing.reverse()
            while let effect = passing.popLast() {
                switch effect {
                case .ask(let question, own):
                    handle(.asked(question, by: GroupCaller(node: own)))
                case .answer(let answer, let caller) where caller.node == own:
                    handle(.answered(answer, by: own))
                case .store(_, let name, let call, _):
                    calls[call] = slots[name]
                    effects.emit(effect)
                default:
                    effects.emit(effect)
                }
            }
        }
    }
}
