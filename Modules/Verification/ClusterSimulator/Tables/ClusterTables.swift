import Histories
import NodeCore
import RowGroups
import StateMachines

/// The clients of tables in runs with ``RunOptions/hasTables``, and their way into the world.
final class ClusterTables: TableCluster {
    private(set) lazy var clients: TableClients = TableClients(
        in: self, longestPause: 2 * FaultInjector.second, seed: seed)
    private var limits: GroupLimits = GroupLimits()
    private var isAudited: Bool = false
    private let atomic: AtomicClients
    private let world: World
    private let seed: UInt64
    private var steps: [(() -> Void)?] = []
    private var calls: [((GroupOutcome) -> Void)?] = []

    init(in world: World, beside atomic: AtomicClients, seed: UInt64) {
        (self.world, self.atomic, self.seed) = (world, atomic, seed)
        (limits.headBytes, limits.pageBytes, limits.leaseTicks, limits.sweepTicks) = (512, 2048, 40, 8)
        world.groups = HostedGroups.Configuration(keys: .standard, limits: limits, interpreter: clients.nodes.interpret)
    }

    var now: Int64 { world.now }
    var tableNodes: [Int] { world.running.filter { !world.hosts[$0].isEarlierRelease } }
    var marks: GroupMarks {
        GroupMarks(done: clients.marks.done, unknown: clients.marks.unknown, audited: isAudited ? 1 : 0)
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

    func takeTurn(_ number: Int) {
        if atomic.workload.isStopped { (clients.isStopped, clients.administrator.isStopped) = (true, true) }
        steps[number].take()?()
    }

    func receive(_ outcome: GroupOutcome, of call: Int) { calls[call].take()?(outcome) }

    /// Judges the replies for as long as registers have promised something, and if they always have, runs the checks of
    /// ``TableAudit``. Afterwards the groups are at rest.
    func audit(in simulation: Simulation) throws(Violation) {
        let audit: TableAudit = TableAudit(clients: clients) { time, isReached throws(Violation) in
            try simulation.run(for: time) { _ in isReached() }
        }
        try audit.stopClients()
        isAudited = atomic.checker.end == .max && tableNodes == world.running
        if isAudited { try audit.check() } else { try clients.judge(before: atomic.checker.end) }
        clients.nodes.isVisiting = false
        try audit.run(
            2 * Int64(limits.leaseTicks + limits.sweepTicks) * limits.tick.nanoseconds + 10 * FaultInjector.second
        ) { false }
    }
}
