import Coordinator
import Testing

/// A put next to a simple model of it.
struct PutRun {
    /// An event of the run.
    enum Event: Hashable {
        case answer(Int)
        case fail(Int)
        case patience
        case deadline
    }

    let world: World
    let required: QuorumRequirement
    let own: Int
    /// The positions whose copy is on disk when they acknowledge.
    let durable: PositionSet
    private let map: ReplicaMap
    private var coordination: PutCoordination
    private var sent: PositionSet = []
    private var acknowledged: PositionSet = []
    private var failed: PositionSet = []
    private var standIns: [Int: Int] = [:]
    private var events: [Event] = []
    private var reply: PutOutcome?
    private(set) var isFinished = false
    private var isPrepared = false
    private var isImpatient = false

    init(world: World, required: QuorumRequirement, own: Int, durable: PositionSet) {
        self.world = world
        self.required = required
        self.own = own
        self.durable = durable
        map = world.map
        coordination = PutCoordination(map: map, requirement: required, isSloppy: world.isSloppy, own: own)
    }

    private var outstanding: PositionSet { sent - acknowledged - failed }

    private var acceptsAnyCopies: Bool { world.isSloppy && required.primaries == 0 }

    private var together: Int { world.isSloppy ? 0 : required.replicas }

    var enabled: [Event] {
        guard !isFinished else { return [] }
        return outstanding.flatMap { [.answer($0), .fail($0)] } + (isImpatient ? [] : [.patience]) + [
            .deadline
        ]
    }

    /// Begins the put, and lets the local store make the object.
    mutating func begin() {
        let step = coordination.begin()
        let silent = map.replicas - map.reachable
        let helpers = world.isSloppy ? (map.reachable & map.fallbacks).count : 0
        let represented = (map.replicas & map.reachable) | PositionSet(Array(silent.prefix(helpers)))
        let isJoint =
            (represented & map.owners).count >= required.owners && (represented & map.holders).count >= required.holders
            && represented.count >= together
        guard isJoint || acceptsAnyCopies && represented.count >= required.owners,
            (map.owners & map.reachable).count >= required.primaries, represented.count >= required.durable
        else {
            guard case .unavailable(let required, let available, .notApplied)? = step.reply else {
                Issue.record("\(self): must fail at once, but returned \(step)")
                return
            }
            #expect(available < required, "\(self)")
            #expect(step == PutStep(reply: step.reply, isFinished: true), "\(self): must only fail")
            isFinished = true
            return
        }
        #expect(step == PutStep(), "\(self)")
        sent = [own]
        isPrepared = true
        let prepared = coordination.prepared()
        let wanted = (map.replicas & map.reachable) - [own]
        #expect(prepared.send == wanted, "\(self): must send to all other reachable replicas")
        sent = sent | wanted
        failed = silent - [own]
        check(prepared, standInsFor: failed, isDeadline: false)
    }

    mutating func apply(_ event: Event) {
        events.append(event)
        switch event {
        case .answer(let position):
            let step = coordination.acknowledge(position, isDurable: durable.contains(position))
            acknowledged.insert(position)
            check(step, standInsFor: [], isDeadline: false)
        case .fail(let position):
            let step = coordination.fail(position)
            failed.insert(position)
            var replica = position
            if let represented = standIns.first(where: { $0.value == position })?.key {
                standIns[represented] = nil
                replica = represented
            }
            check(step, standInsFor: [replica], isDeadline: false)
        case .patience:
            let step = coordination.useFallbacks()
            isImpatient = true
            check(step, standInsFor: reply == nil ? outstanding : [], isDeadline: false)
        case .deadline:
            let step = coordination.expire()
            failed = failed | outstanding
            check(step, standInsFor: [], isDeadline: true)
        }
    }

    private mutating func check(_ step: PutStep, standInsFor missing: PositionSet, isDeadline: Bool) {
        let chosen = chooseStandIns(for: missing)
        require(step.sendToFallbacks == chosen, "\(step) must send to the fallbacks \(chosen)")
        var expected: PutOutcome?
        if reply == nil {
            if let (required, available) = shortfall {
                if isDeadline {
                    expected = .timeout(required: required, available: available)
                } else if outstanding.isEmpty {
                    expected = .unavailable(required: required, available: available, .unknown)
                }
            } else {
                expected = .written
                require(acknowledged.count >= required.owners, "fewer copies than required")
            }
        }
        require(step.reply == expected, "\(step) must reply \(String(describing: expected))")
        reply = reply ?? step.reply
        let ends = isDeadline || (reply != nil && outstanding.isEmpty)
        require(step.isFinished == ends, "\(step) is finished too early or too late")
        isFinished = ends
        guard ends else {
            require(step.hint.isEmpty, "\(step) has hints before the end")
            return
        }
        require(reply != nil, "no reply by the deadline")
        require((step.hint - (map.replicas - acknowledged)).isEmpty, "\(step) has hints that nobody needs")
        for replica in map.replicas where replica != own && map.owners.contains(own) {
            let isStoodInFor = standIns[replica].map { acknowledged.contains($0) } ?? false
            require(
                step.hint.contains(replica) != (acknowledged.contains(replica) || isStoodInFor),
                "each replica without the object needs a hint or a fallback")
        }
    }

    /// Chooses a fallback for each missing replica: the coordinator if it is a free fallback, then the next one that
    /// can be reached.
    private mutating func chooseStandIns(for missing: PositionSet) -> PositionSet {
        var chosen: PositionSet = []
        guard world.isSloppy else { return [] }
        for replica in (missing & map.replicas) - acknowledged where replica != own && standIns[replica] == nil {
            if !map.replicas.contains(own), !failed.contains(own), !standIns.values.contains(own) {
                standIns[replica] = own
            } else if let next = ((map.reachable & map.fallbacks) - sent).first {
                standIns[replica] = next
                sent.insert(next)
                chosen.insert(next)
            }
        }
        return chosen
    }

    private var shortfall: (Int, Int)? {
        var standing = acknowledged
        for (replica, standIn) in standIns where acknowledged.contains(standIn) {
            standing.insert(replica)
        }
        if acceptsAnyCopies, outstanding.isEmpty, (standing & map.replicas).count >= required.owners,
            (acknowledged & durable).count >= required.durable
        {
            return nil
        }
        let counts = [
            (required.owners, (standing & map.owners).count), (required.holders, (standing & map.holders).count),
            (together, standing.count), (required.primaries, (acknowledged & map.owners).count),
            (required.durable, (acknowledged & durable).count),
        ]
        return counts.first { $0.0 > $0.1 }
    }
}

extension PutRun: ComparedRun {
    var description: String {
        "\(world); coordinator \(own); W \(required.owners) of owners and \(required.holders) of holders, "
            + "PW \(required.primaries), DW \(required.durable), durable \(durable); \(events)"
    }
}
