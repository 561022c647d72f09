import Causality
import Hashing
import Histories
import NodeRequests
import RedisCommands
import ReplicaSync
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage
import TableEngine
import VirtualTime

/// Whole nodes with tables, databases and their upkeep, whose disks can all lose the same records.
final class LossyCluster: TableCluster {
    let scripted: ScriptedCluster
    /// The groups that streams may use.
    let logs: [TableGroup]
    private(set) lazy var nodes: TableNodes = TableNodes(in: self, seed: generator.next())
    private(set) lazy var upkeep: UpkeepNodes = makeUpkeep()
    /// Whether every group counts as too large to be scrubbed without a reason.
    private let areGroupsLarge: Bool
    private var generator: SeededGenerator
    private var steps: [(() -> Void)?] = []
    private var calls: [((GroupOutcome) -> Void)?] = []

    init(logs: [TableGroup], seed: UInt64) {
        self.logs = logs
        areGroupsLarge = seed % 3 == 1
        generator = SeededGenerator(seed: seed)
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        // Comparisons and reaping have no part in this, and take most of the time.
        options.repair.period = nil
        options.reaping.period = nil
        scripted = ScriptedCluster(options: options, seed: seed)
    }

    private var world: World { scripted.world }
    var now: Int64 { world.now }
    var tableNodes: [Int] { world.running }

    func start(nodeCount: Int = 3) throws(Violation) {
        var limits = GroupLimits()
        limits.headBytes = 512
        limits.pageBytes = 512
        limits.sweepTicks = 8
        if areGroupsLarge { limits.largeBytes = 0 }
        world.groups = HostedGroups.Configuration(keys: .standard, limits: limits) { [unowned self] group in
            { program, rows throws(GroupFailure) in try self.interpret(program, on: rows, of: group) }
        }
        nodes.clockError.own = 0
        try scripted.start(nodes: nodeCount)
        upkeep.followPlacements()
    }

    /// Runs for some seconds, or until a condition holds. Returns whether it does.
    @discardableResult
    func run(for seconds: Int64, until isReached: () -> Bool = { false }) -> Bool {
        let end = now + seconds * FaultInjector.second
        while !isReached(), let next = world.schedule.popFirst(until: end) {
            world.now = max(world.now, next.time)
            switch next.event {
            case .cluster(let event): world.handleClusterEvent(event)
            case .client(.groupTurn(let number)): steps[number].take()?()
            case .client(.groupOutcome(let outcome, let number)): calls[number].take()?(outcome)
            default: break
            }
        }
        return isReached()
    }

    /// Restarts all nodes with a flipped bit in each copy of some records of each group: a page, the head, or both.
    func loseRecords(of groups: [ByteBuffer]) throws(Violation) {
        try restart(damaging: groups.flatMap { drawRecords(of: $0) })
    }

    /// Lets each store do what it does once the other holders have had no copy of its damaged pages.
    func giveUpDamagedPages() throws(Violation) {
        run(for: 20)
        for node in scripted.nodes { try scripted.starting { try node.store.forgetLoss() } }
        run(for: 20)
    }

    func restart(damaging keys: [ByteBuffer] = []) throws(Violation) {
        for host in world.hosts {
            try scripted.starting { try host.node?.close() }
            world.end(host, by: .kill)
            for key in keys { RecordDamage.flipValues(of: key, at: host) }
        }
        for host in world.hosts { try scripted.starting { try world.start(host) } }
        run(for: 15)
    }

    /// Runs a step of the first database, and waits for its outcome.
    func step(_ work: DatabaseStep.Work, on database: ByteBuffer) -> GroupOutcome {
        var program = ByteBuffer()
        DatabaseStep(work, in: 0).encode(into: &program)
        return execute(program, on: database)
    }

    func execute(_ program: ByteBuffer, on group: ByteBuffer) -> GroupOutcome {
        var outcome: GroupOutcome?
        perform(GroupRequest(program: program, isRead: true), on: group, at: world.running[0]) { outcome = $0 }
        run(for: 60) { outcome != nil }
        return outcome ?? .unknown(GroupFailure(.unavailable, "no outcome"))
    }

    func life(of node: Int) -> UInt32 { world.life(of: node) }

    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void) {
        steps.append(step)
        world.after(nanoseconds, .groupTurn(client: steps.count - 1))
    }

    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        calls.append(next)
        send(.requested(request, group: group, client: UInt64(calls.count - 1)), to: node)
    }

    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        world.hosts[node].node?.view.placements(of: groups) ?? [:]
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection {
        world.hosts[node].node?.groups?.inspect(group) ?? GroupInspection(hasHead: false)
    }

    func sweep(_ group: ByteBuffer, at node: Int) { send(.sweepIsDue(group: group), to: node) }

    private func send(_ event: GroupEvent, to node: Int) {
        world.after(0, .host(.group(event), host: Int32(node), life: life(of: node)))
    }

    private func makeUpkeep() -> UpkeepNodes {
        var own = SeededGenerator(seed: generator.next())
        return UpkeepNodes(of: nodes, and: logs.map(\.name), using: &own)
    }

    private func interpret(_ program: ByteBuffer, on rows: GroupRows, of group: ByteBuffer) throws(GroupFailure)
        -> ProgramEnd
    {
        defer {
            if rows.failure?.kind == .damaged, !ScrubProgram.matches(program) {
                after(0) { [unowned self] in upkeep.noteDamage(in: group) }
            }
        }
        return try nodes.interpret(program, on: rows, of: group)
    }

    private func drawRecords(of group: ByteBuffer) -> [ByteBuffer] {
        let keys = GroupKeys.standard
        let census = try? GroupCensus(head: stored(keys.head(of: group))) { stored(keys.page($0, of: group)) }
        let pages: [PageName] = (census?.present ?? []).sorted { $0.description < $1.description }
        let lost = pages.shuffled(using: &generator).prefix(Int(generator.below(4)))
        let losesHead = lost.isEmpty || generator.chance(1, in: 6)
        world.report("\(String(buffer: group)) loses \(losesHead ? "its head and " : "")the pages \(Array(lost))")
        return lost.map { keys.page($0, of: group) } + (losesHead ? [keys.head(of: group)] : [])
    }

    private func stored(_ key: ByteBuffer) -> ByteBuffer? {
        guard let node = world.hosts[0].node else { return nil }
        let copy = try? node.reader.read(token: node.view.ring.tokenSpace.token(of: key).value, key: key)
        return copy.flatMap { GroupKeys.value(of: $0.visible) }
    }
}
