import Causality
import Coordinator
import Testing

/// A get next to a simple model of it, which uses sets and evaluates every rule again after each event.
struct GetRun {
    /// An event of the run.
    enum Event: Hashable {
        case answer(Int)
        case fail(Int)
        case hedge
        case patience
        case deadline
    }

    let world: World
    let required: QuorumRequirement
    /// The copy at each position.
    let copies: [Object?]
    let reach: GetReach
    private let map: ReplicaMap
    private var coordination: GetCoordination
    private var asked: PositionSet = []
    private var answered: PositionSet = []
    private var failed: PositionSet = []
    /// The merge of the copies that were answered.
    private var merged: Object?
    private var events: [Event] = []
    private var reply: GetOutcome?
    private(set) var isFinished = false
    private var isImpatient = false
    /// The reachable replicas that have not been asked yet.
    private var reserve: PositionSet = []

    init(world: World, required: QuorumRequirement, copies: [Object?], reach: GetReach = .everyHolder) {
        self.world = world
        self.required = required
        self.copies = copies
        self.reach = reach
        var map = world.map
        if world.isSloppy, required.owners + required.primaries == 0 {
            map.fallbacks = map.fallbacks | (map.owners - map.holders)
        }
        self.map = map
        coordination = GetCoordination(
            map: world.map, requirement: required, isSloppy: world.isSloppy, reach: reach, writesBack: false)
    }

    private var outstanding: PositionSet { asked - answered - failed }

    private var realHolders: Int { world.holders(forPrimaries: required.primaries, among: answered) }
    private var asksOwners: Bool { required.owners > 0 || (required.primaries > 0 && map.replicas != map.holders) }

    /// The events that can happen next; none once the run has finished.
    var enabled: [Event] {
        guard !isFinished else { return [] }
        return outstanding.flatMap { [.answer($0), .fail($0)] } + (coordination.canHedge ? [.hedge] : [])
            + (isImpatient ? [] : [.patience]) + [.deadline]
    }

    /// Returns which of the reachable replicas are asked first: all, or the shortest prefix of the order of preference
    /// that has enough holders and owners.
    private func first(of reachable: PositionSet) -> PositionSet {
        guard case .enough(let own) = reach, !asksOwners else { return reachable }
        let order = reachable.sorted { left, right in
            left == own ? right != own : right == own ? false : left < right
        }
        let count = (0...order.count).first { count in
            let owners = order.prefix(count).count { map.owners.contains($0) }
            return count >= required.holders && owners >= required.primaries
        }
        return PositionSet(Array(order.prefix(count ?? order.count)))
    }

    mutating func begin() {
        let step = coordination.begin()
        let reachable = (asksOwners ? map.replicas : map.holders) & map.reachable
        let available = Array(map.fallbacks & map.reachable)
        let silent = (map.holders - reachable).count
        let standIns = world.isSloppy ? PositionSet(Array(available.prefix(silent))) : []
        let counted = (reachable & map.holders).count + (world.isSloppy ? available.count : 0)
        let owners = (reachable & map.owners).count
        if min(counted, map.holders.count) < leastAnswers || owners < max(required.owners, required.primaries)
            || (reachable & map.holders).count < world.holders(forPrimaries: required.primaries, among: reachable)
        {
            guard case .unavailable(let required, let available)? = step.reply else {
                Issue.record("\(self): must fail at once, but returned \(step)")
                return
            }
            #expect(available < required, "\(self)")
            #expect(step == GetStep(reply: step.reply, isFinished: true), "\(self): must only fail")
            isFinished = true
        } else {
            asked = first(of: reachable)
            reserve = reachable - asked
            if reserve.isEmpty {
                asked = asked | standIns
            }
            #expect(step == GetStep(ask: asked), "\(self)")
            #expect(coordination.canHedge == !reserve.isEmpty, "\(self)")
        }
    }

    mutating func apply(_ event: Event) {
        events.append(event)
        let step: GetStep
        switch event {
        case .answer(let position):
            step = coordination.receive(copies[position], from: position)
            answered.insert(position)
            merge(copies[position])
        case .fail(let position):
            step = coordination.fail(position)
            failed.insert(position)
        case .hedge:
            step = coordination.hedge()
        case .patience:
            step = coordination.useFallbacks()
            isImpatient = true
        case .deadline:
            step = coordination.expire()
            failed = failed | outstanding
        }
        check(step, after: event)
    }

    private mutating func check(_ step: GetStep, after event: Event) {
        require((step.ask & asked).isEmpty, "\(step) asks twice")
        require(step.ask.isEmpty || reply == nil, "\(step) asks after the reply")
        let fallbacks = step.ask - reserve
        require((fallbacks - (map.fallbacks & map.reachable)).isEmpty, "\(step) asks others than the fallbacks")
        require(fallbacks.isEmpty || world.isSloppy, "a fallback in a strict read")
        switch event {
        case .hedge, .patience:
            require(reply != nil || (reserve - step.ask).isEmpty, "a replica is not asked")
        case .fail where reply == nil && !reserve.isEmpty:
            require(!step.ask.isEmpty, "a failed replica is not replaced")
        case .fail, .answer, .deadline:
            break
        }
        asked = asked | step.ask
        reserve = reserve - step.ask
        require(fallbacks.isEmpty || reserve.isEmpty, "a fallback before the reserve")

        var expected: GetOutcome?
        if reply == nil {
            if isAnswerable {
                expected = merged.map { .found($0) } ?? .absent
            } else if case .deadline = event {
                expected = .timeout(required: shortfall.0, available: shortfall.1)
            } else if outstanding.isEmpty {
                require(reserve.isEmpty, "fails with replicas left to ask")
                expected = .unavailable(required: shortfall.0, available: shortfall.1)
            }
        }
        require(step.reply == expected, "\(step) must reply \(String(describing: expected))")
        reply = reply ?? step.reply
        let ends = event == .deadline || (reply != nil && outstanding.isEmpty)
        require(step.isFinished == ends, "\(step) is finished too early or too late")
        require(step.repair == (ends ? stale : []), "\(step) must repair exactly the stale replicas")
        require(!ends || reply != nil, "no reply by the deadline")
        isFinished = ends
    }

    private mutating func merge(_ copy: Object?) {
        guard let copy else { return }
        if merged == nil {
            merged = copy
        } else {
            merged?.merge(copy)
        }
    }

    private var counted: Int {
        let holders = answered & map.holders
        guard merged != nil else { return holders.count }
        let isHolderExpected = !(map.holders & outstanding).isEmpty
        let standIns = (answered & map.fallbacks) - map.holders
        return holders.count + standIns.count { copies[$0] != nil || !isHolderExpected }
    }

    /// R, without what a handover adds to it.
    private var leastAnswers: Int {
        world.isSloppy ? max(required.holders - max(map.holders.count - world.owners, 0), 1) : required.holders
    }

    private var neededAnswers: Int {
        merged != nil && outstanding.isEmpty && reserve.isEmpty ? leastAnswers : required.holders
    }

    private var ownersAnswered: Int { (answered & map.owners).count }

    private var isAnswerable: Bool {
        counted >= neededAnswers && ownersAnswered >= required.owners && ownersAnswered >= required.primaries
            && (answered & map.holders).count >= realHolders
    }

    private var shortfall: (Int, Int) {
        let owners = max(required.owners, required.primaries)
        if counted < neededAnswers { return (neededAnswers, counted) }
        return ownersAnswered < owners ? (owners, ownersAnswered) : (realHolders, (answered & map.holders).count)
    }

    private var stale: PositionSet {
        guard let merged else { return [] }
        let stale = (answered & map.replicas).filter { position in
            guard var copy = copies[position] else { return true }
            return copy.merge(merged)
        }
        return PositionSet(stale)
    }
}

extension GetRun: ComparedRun {
    var description: String {
        let kinds = copies.map { copy in copy.map { $0.siblings.count == 1 ? "copy" : "siblings" } ?? "none" }
        return "\(world); R \(required.holders), PR \(required.primaries); \(reach); copies \(kinds); \(events)"
    }
}
