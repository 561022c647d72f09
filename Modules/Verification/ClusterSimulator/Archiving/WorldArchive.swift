import Causality
import ClusterArchive
import GroupSnapshots
import Histories
import KeyQueries
import NodeControl
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage

/// The archive in runs with ``RunOptions/hasArchive``.
final class WorldArchive: ArchiveSite {
    /// The number that the world has for the first query.
    static let firstQuery: Int = 1 << 40

    private(set) lazy var users: ArchiveUsers = ArchiveUsers(
        at: self, beside: others.tables, others.databases, seed: simulation.options.seed)
    private unowned let simulation: Simulation
    private let others: GroupUsers
    private var queries: [((QueryAnswer) -> Void)?] = []
    private var keys: PlainKeyJudge = PlainKeyJudge()
    private var isAudited: Bool = false

    init(in simulation: Simulation, beside others: GroupUsers) {
        self.simulation = simulation
        self.others = others
    }

    var marks: ArchiveMarks {
        var marks = users.marks
        marks.audited = isAudited ? 1 : 0
        return marks
    }

    var isJudged: Bool { end == .max }
    private var end: Int64 { simulation.atomic?.checker.end ?? .max }
    private var world: World { simulation.world }
    private var cluster: any TableCluster { others.tables.nodes.cluster }

    func start() {
        var generator = SeededGenerator(seed: simulation.options.seed ^ 0x5e7_71e5)
        draw(&users.nodes.settings, using: &generator)
        users.start()
        if !simulation.injector.options.kinds.isEmpty, generator.chance(3, in: 4) { users.faults.begin() }
        // Each point is restored whole, so the tables must not grow throughout a fault of hours.
        cluster.after(2 * simulation.injector.requestedLength + Simulation.recoveryTime) { [unowned self] in
            others.stopClients()
        }
    }

    func role(of node: Int) -> Archiver.Role {
        guard !simulation.injector.isResting, !isFormerMember(node) else { return .off }
        return view(at: node).map {
            ArchiverChoice(at: $0.own, in: $0.ring, isReachable: $0.isReachable).role(given: [])
        } ?? .off
    }

    func view(at node: Int) -> ClusterView? { world.hosts[node].node?.view }

    func condition(at node: Int) -> ClusterCondition {
        view(at: node).map { ClusterCondition(of: $0.ring) } ?? ClusterCondition(role: .ordinary)
    }

    func time(at node: Int) -> CommonTime { world.hosts[node].node?.commonTime ?? CommonTime(0, .unchecked) }

    func pause(of node: Int) -> Int64 {
        // A host that is only slow can be busy all the time.
        world.hosts[node].busyUntil - world.hosts[node].eventCost - world.now
    }

    func report(_ what: String) { world.report(what) }

    func perform(_ query: KeyQuery, at node: Int, then next: @escaping (QueryAnswer) -> Void) {
        queries.append { [unowned self] answer in
            if case .changes(let page) = answer, page.silentMembers > 0 { keys.silences.append(world.now) }
            if !simulation.rules.listingsAreComplete || isFormerMember(node) { keys.end = min(keys.end, world.now) }
            next(answer)
        }
        // The delays of `lateControl` add up, so further questions would block a connection long after the faults.
        let backlog = (world.connections.links.lazy.map(\.drainsAt).max() ?? 0) - world.now - 2 * FaultInjector.second
        let delay = simulation.injector.options[.lateControl] > 0 ? min(backlog, 30 * FaultInjector.second) : 0
        let event = HostEvent.query(query, number: Self.firstQuery + queries.count - 1)
        world.after(delay, .host(event, host: Int32(node), life: cluster.life(of: node)))
    }

    func receive(_ answer: QueryAnswer, to number: Int) { queries[number - Self.firstQuery].take()?(answer) }

    func judge(_ found: [ByteBuffer: Object], madeIn span: TimeSpan) throws(Violation) {
        try keys.judge(found, madeIn: span, by: simulation.workload.history)
    }

    /// Judges all points, and if the groups were audited, also how the archive ends. Then it stops the archivers.
    func audit(isWhole: Bool, running run: @escaping GroupUsers.Run) throws(Violation) {
        // A damaged store answers no query.
        isAudited =
            isWhole && users.nodes.drawProcess() != nil
            && world.hosts.compactMap(\.node?.reader).allSatisfy { $0.isComplete && $0.damagedRecords == 0 }
        if isAudited { try ArchiveAudit(users: users, run: run).check() } else { try users.judge(before: end) }
        users.nodes.isStopped = true
        try run((others.limits.tick * others.limits.archiveLeaseTicks).nanoseconds) { false }
    }

    /// Checks that the pins of the stopped archive have run out, and that a sweep leaves none of their pages.
    func checkPages(running run: GroupUsers.Run) throws(Violation) {
        guard isAudited else { return }
        for group in others.upkeep.groups {
            for node in cluster.tableNodes { cluster.sweep(group, at: node) }
        }
        // Repair has to remove the copies that were under way during the sweep.
        try run(90 * FaultInjector.second) { false }
        for group in others.upkeep.groups {
            try GroupCensus.check(ClusterGroups.stored(of: group, in: world), of: group)
        }
    }

    private func isFormerMember(_ node: Int) -> Bool { simulation.formerMembers.contains(world.hosts[node].id) }

    private func draw(_ settings: inout ArchiverSettings, using generator: inout SeededGenerator) {
        settings.interval = .seconds(1 << generator.below(3))
        settings.retention *= 1 << generator.below(2)
        settings.feedHistory = world.options.feeds.history
        settings.limits.pollInterval = .seconds(1)
        settings.limits.baseInterval = .milliseconds(250 << generator.below(3))
        settings.limits.pageKeys = 8 << generator.below(5)
        settings.limits.roundWeight <<= generator.below(4)
        settings.limits.snapshots.batchBytes = 512 << generator.below(6)
        settings.limits.files.blockBytes <<= generator.below(5)
        settings.limits.files.pendingBytes = 2 * settings.limits.files.blockBytes
        settings.limits.files.fileBytes = 2048 << generator.below(4)
        settings.limits.files.sortBytes = 32 << 10
    }
}
