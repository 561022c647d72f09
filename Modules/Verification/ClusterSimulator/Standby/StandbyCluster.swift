import ClusterArchive
import Histories
import ReplicaSync
import Ring
import RowGroups
import SimulatedNode
import Standby
import StateMachines
import TableItems

/// Whole nodes with tables, databases, upkeep and reaping, in which a follower's work can be held up at each stage.
final class StandbyCluster: TableCluster {
    enum Stage {
        /// A request is on its way to a node.
        case request(ApplyRequest)
        /// A node sends a program to a group.
        case program(GroupRequest, group: ByteBuffer)
        /// A node has checked the point of a merge, and not yet stored it.
        case merge
    }

    enum Fate {
        case delayed(nanoseconds: Int64)
        /// It waits for ``StandbyCluster/releaseHeld()``.
        case held

        static let prompt: Fate = .delayed(nanoseconds: 0)
    }

    /// The milliseconds after which the sender of a program that is held up gives up.
    static let patience: Int64 = 3000
    static let valueByteLimit: Int = 1 << 10

    let scripted: ScriptedCluster
    var generator: SeededGenerator
    var fate: (Stage) -> Fate = { _ in .prompt }
    private(set) var held: [() -> Void] = []
    private(set) lazy var tables: TableNodes = TableNodes(in: self, seed: generator.next())
    private var upkeep: UpkeepNodes?
    private let groups: WorldGroups
    /// Never iterated.
    private var ports: [Int: StandbyNode] = [:]

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        var options = WorldOptions(ring: RingConfiguration(partitions: 8, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        // Comparisons would hide what a follower has missed.
        options.repair.period = nil
        options.reaping = ReapConfiguration(period: .seconds(2))
        scripted = ScriptedCluster(options: options, seed: generator.next())
        groups = WorldGroups(in: scripted.world)
        scripted.groups = groups
    }

    var world: World { scripted.world }

    func start() throws(Violation) {
        var limits = GroupLimits()
        limits.headBytes = 512
        limits.pageBytes = 1024
        limits.leaseTicks = 40
        world.groups = HostedGroups.Configuration(keys: .standard, limits: limits) { [tables] group in
            { program, rows throws(GroupFailure) in
                guard program == StandbyClient.readRows else {
                    return try tables.interpret(program, on: rows, of: group)
                }
                return ProgramEnd(try rows.rows(in: .all, limit: .max).map { [$0.key, $0.value] }.packed)
            }
        }
        tables.clockError.own = 0
        try scripted.start(nodes: 3)
        upkeep = UpkeepNodes(of: tables, using: &generator)
        upkeep?.followPlacements()
    }

    /// Adds a node, which has to know the cluster's role before it could serve a client.
    func join() throws(Violation) {
        guard let inviter = world.running.first, let role = port(of: inviter)?.ring.role else { return }
        try scripted.starting { try world.add(joining: world.invitation(from: inviter)) }
        guard let own = port(of: world.hosts.count - 1)?.ring.role, own >= role else {
            throw Violation(.rolesReachAll, "a new node starts without the role \(role)")
        }
    }

    /// Returns the port of a host's process, if one is running.
    func port(of host: Int) -> StandbyNode? {
        if ports[host]?.isRunning != true { ports[host] = StandbyNode(on: world.hosts[host], in: self) }
        return ports[host]
    }

    func pass(_ stage: Stage, then next: @escaping () -> Void) {
        switch fate(stage) {
        case .delayed(let nanoseconds): after(nanoseconds, next)
        case .held: held.append(next)
        }
    }

    func releaseHeld() {
        world.report("\(held.count) held requests go on")
        for next in held { after(0, next) }
        held = []
    }

    /// Begins a job, and runs until it completes.
    func result<Value>(of what: String, _ job: (@escaping (Value) -> Void) -> Void) throws(Violation) -> Value {
        var result: Value?
        job { result = $0 }
        scripted.run(for: 120_000, step: 2) { result != nil }
        guard let result else { throw Violation(.answeredInTime, "\(what) does not end") }
        return result
    }

    // MARK: - TableCluster

    var now: Int64 { groups.now }
    var tableNodes: [Int] { groups.tableNodes }

    func life(of node: Int) -> UInt32 { groups.life(of: node) }

    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void) { groups.after(nanoseconds, step) }

    /// Sends a program. If that is held up, its sender gives up, and it still runs later.
    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        var completion: ((GroupOutcome) -> Void)? = next
        var isSent = false
        after(Self.patience * FaultInjector.millisecond) {
            if !isSent { completion.take()?(.unknown(GroupFailure(.unavailable, "the program is held up"))) }
        }
        pass(.program(request, group: group)) { [unowned self] in
            isSent = true
            groups.perform(request, on: group, at: node) { [unowned self] outcome in
                if !request.isRead { upkeep?.noteChange(of: group) }
                completion.take()?(outcome)
            }
        }
    }

    func placements(of names: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        groups.placements(of: names, at: node)
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection { groups.inspect(group, at: node) }

    func sweep(_ group: ByteBuffer, at node: Int) { groups.sweep(group, at: node) }
}
