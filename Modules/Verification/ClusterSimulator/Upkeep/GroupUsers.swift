import ClusterMessages
import GroupKinds
import Histories
import RowGroups
import StateMachines
import TableEngine

/// All that uses the groups of a ``TableCluster``: the clients of tables, streams and databases, and the upkeep.
final class GroupUsers {
    /// Runs for some nanoseconds, or until a condition holds.
    typealias Run = (Int64, () -> Bool) throws(Violation) -> Void

    let tables: TableClients
    let upkeep: UpkeepNodes
    /// The limits that the cluster has to give its groups.
    private(set) var limits: GroupLimits = GroupLimits()
    /// Whether a program may change so few bytes that some data cannot be removed by one.
    let isCramped: Bool
    private let bulkyTable: BulkyTable
    let databases: DatabaseClients
    private let workloads: [any DatabaseWorkload]
    private let streams: StreamClients?
    private var recordCount: Int = 0

    init(in cluster: any TableCluster, longestPause: Int64, hasArchive: Bool = false, hasStreams: Bool, seed: UInt64) {
        var generator = SeededGenerator(seed: seed ^ 0x4ed15)
        isCramped = generator.chance(1, in: 3)
        limits.headBytes = 512
        limits.pageBytes = isCramped ? 512 : 2048
        limits.leaseTicks = 40
        limits.sweepTicks = 8
        if isCramped { limits.programBytes = (48 + Int(generator.below(48))) << 10 }
        if hasArchive {
            limits.archiveLeaseTicks = 80
            limits.comparisonSteps = 8 << generator.below(6)
            if generator.chance(1, in: 4) { limits.archivePinBytes = 16 << 10 }
        }
        tables = TableClients(in: cluster, longestPause: longestPause, seed: seed)
        streams = hasStreams ? StreamClients(of: tables.nodes, longestPause: longestPause, seed: seed) : nil
        let others = (hasArchive ? ArchiveUsers.groups : []) + (hasStreams ? StreamClients.logs.map(\.name) : [])
        upkeep = UpkeepNodes(of: tables.nodes, and: others, using: &generator)
        bulkyTable = BulkyTable(nodes: tables.nodes)
        databases = DatabaseClients(of: tables.nodes, beside: upkeep, seed: generator.next())
        workloads = [
            JobQueues(databases), WatchedCounters(databases), ExpiringKeys(databases, hasBurst: isCramped),
            FollowedRedis(databases),
        ]
    }

    var marks: GroupMarks {
        var marks = tables.marks
        marks.merge(databases.marks)
        marks.records = recordCount
        return marks
    }

    func start() {
        streams?.start()
        tables.start()
        upkeep.followPlacements()
        if isCramped { bulkyTable.start() }
        for workload in workloads { workload.start() }
    }

    func stopClients() {
        tables.isStopped = true
        tables.administrator.isStopped = true
        bulkyTable.isStopped = true
        streams?.isStopped = true
        databases.isStopped = true
    }

    /// Stops the clients, and checks that each request ends.
    func awaitOutcomes(running run: @escaping Run) throws(Violation) {
        stopClients()
        try TableAudit(clients: tables, run: run).awaitOutcomes()
    }

    /// Judges the replies before some time.
    func judge(before end: Int64) throws(Violation) {
        try databases.judge(before: end)
        try tables.judge(before: end)
        try judgeStreams(before: end)
    }

    /// Judges all replies, and what is stored once the upkeep has had its time.
    func audit(running run: @escaping Run) throws(Violation) {
        bulkyTable.delete()
        try TableAudit(clients: tables, run: run).check()
        for workload in workloads {
            var isDone = false
            workload.audit { isDone = true }
            try run(30 * FaultInjector.second) { isDone }
            try databases.judge(before: .max)
            guard isDone else { throw Violation(.goodput, "a database cannot be read after the faults") }
        }
        if let streams {
            let audit = StreamAudit(clients: streams, tables: TableAudit(clients: tables, run: run))
            try audit.readAndClose()
            try judgeStreams(before: .max)
            try audit.awaitRemoval()
        }
        try checkForTrouble()
    }

    private func judgeStreams(before end: Int64) throws(Violation) {
        guard let streams else { return }
        recordCount = try StreamJudge(streams.history, before: end).judge(by: tables.rounds(before: end))
    }

    func checkForTrouble() throws(Violation) {
        guard let problem = UpkeepProblem.all(in: upkeep.troubles).first else { return }
        throw Violation(.troubleIsReported, "after the faults, \(problem.health.message)")
    }
}
