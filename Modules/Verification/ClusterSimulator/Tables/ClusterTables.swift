import Histories
import NodeCore
import RowGroups
import StateMachines

/// The clients of tables and databases in runs with ``RunOptions/hasTables``, and their way into the world.
final class ClusterTables: TableCluster {
    private(set) lazy var users: GroupUsers = GroupUsers(
        in: self, longestPause: 2 * FaultInjector.second, seed: seed)
    private var isAudited: Bool = false
    private let atomic: AtomicClients
    private let world: World
    private let seed: UInt64
    private var steps: [(() -> Void)?] = []
    private var calls: [((GroupOutcome) -> Void)?] = []

    init(in world: World, beside atomic: AtomicClients, seed: UInt64) {
        (self.world, self.atomic, self.seed) = (world, atomic, seed)
        world.groups = HostedGroups.Configuration(keys: .standard, limits: users.limits) {
            [nodes = users.tables.nodes] group in
            { program, rows throws(GroupFailure) in try nodes.interpret(program, on: rows, of: group) }
        }
    }

    var now: Int64 { world.now }
    var tableNodes: [Int] { world.running.filter { !world.hosts[$0].isEarlierRelease } }
    var marks: GroupMarks {
        GroupMarks(done: users.marks.done, unknown: users.marks.unknown, audited: isAudited ? 1 : 0)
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
        let event: GroupEvent = .requested(request, group: group, client: UInt64(calls.count - 1))
        world.after(0, .host(.group(event), host: Int32(node), life: life(of: node)))
    }

    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        world.hosts[node].node?.view.placements(of: groups) ?? [:]
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection {
        world.hosts[node].node?.groups?.inspect(group) ?? GroupInspection(hasHead: false)
    }

    func sweep(_ group: ByteBuffer, at node: Int) {
        world.after(0, .host(.group(.sweepIsDue(group: group)), host: Int32(node), life: life(of: node)))
    }

    func takeTurn(_ number: Int) {
        if atomic.workload.isStopped { users.stopClients() }
        steps[number].take()?()
    }

    func receive(_ outcome: GroupOutcome, of call: Int) { calls[call].take()?(outcome) }

    /// Judges the replies for as long as registers have promised something, and if they always have, also what is
    /// stored. Afterwards the groups are at rest.
    func audit(in simulation: Simulation) throws(Violation) {
        let run: GroupUsers.Run = { time, isReached throws(Violation) in
            try simulation.run(for: time) { _ in isReached() }
        }
        try users.awaitOutcomes(running: run)
        isAudited = atomic.checker.end == .max && tableNodes == world.running
        if isAudited { try users.audit(running: run) } else { try users.judge(before: atomic.checker.end) }
        users.upkeep.isStopped = true
        let ticks = 2 * (users.limits.leaseTicks + users.limits.sweepTicks)
        try run((users.limits.tick * ticks).nanoseconds + 10 * FaultInjector.second) { false }
    }
}
