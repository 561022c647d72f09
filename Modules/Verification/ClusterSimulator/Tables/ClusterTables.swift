import Histories
import RowGroups
import StateMachines

/// The clients of tables and databases in runs with ``RunOptions/hasTables``.
final class ClusterTables {
    let users: GroupUsers
    private var isAudited: Bool = false
    private let atomic: AtomicClients
    private let world: World
    private let groups: WorldGroups

    init(in world: World, beside atomic: AtomicClients, for run: RunOptions) {
        self.world = world
        self.atomic = atomic
        groups = WorldGroups(in: world)
        users = GroupUsers(
            in: groups, longestPause: 2 * FaultInjector.second, hasArchive: run.hasArchive, hasStreams: run.usesStreams,
            seed: run.seed)
        groups.host(users.tables.nodes, within: users.limits)
    }

    var marks: GroupMarks {
        GroupMarks(
            done: users.marks.done, unknown: users.marks.unknown, audited: isAudited ? 1 : 0,
            records: users.marks.records)
    }

    func takeTurn(_ number: Int) {
        if atomic.workload.isStopped { users.stopClients() }
        groups.takeTurn(number)
    }

    func receive(_ outcome: GroupOutcome, of call: Int) { groups.receive(outcome, of: call) }

    /// Judges the replies for as long as registers have promised something, and if they always have, also what is
    /// stored. Afterwards the groups are at rest.
    func audit(in simulation: Simulation) throws(Violation) {
        let run: GroupUsers.Run = { time, isReached throws(Violation) in
            try simulation.run(for: time) { _ in isReached() }
        }
        try users.awaitOutcomes(running: run)
        isAudited = atomic.checker.end == .max && groups.tableNodes == world.running
        if isAudited { try users.audit(running: run) } else { try users.judge(before: atomic.checker.end) }
        try simulation.archive?.audit(isWhole: isAudited, running: run)
        users.upkeep.isStopped = true
        let ticks = 2 * (users.limits.leaseTicks + users.limits.sweepTicks)
        try run((users.limits.tick * ticks).nanoseconds + 10 * FaultInjector.second) { false }
        try simulation.archive?.checkPages(running: run)
    }
}
