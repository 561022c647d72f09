import ClusterArchive
import GroupSnapshots
import IdealComponents
import NodeRequests
import RedisCommands
import Ring
import StateMachines

/// Runs an `Archiver` and a `SnapshotDesk` in each process of a cluster. All of them share one bucket.
final class ArchiverNodes {
    struct Process {
        let ports: ProcessPorts
        let archiver: Archiver
        let desk: SnapshotDesk

        var logbook: Logbook { Logbook(groups: ports, scheduler: ports) }
    }

    /// The groups of the databases that clients use.
    static let databases: [ByteBuffer] = Array(DatabaseStep.groups.prefix(4))

    unowned let cluster: any TableCluster
    unowned let site: any ArchiveSite
    let store: MemoryBucket.Store = MemoryBucket.Store()
    var settings: ArchiverSettings = ArchiverSettings(
        place: "bucket", nodeName: "a node", clusterID: 1, clusterName: World.cluster,
        databases: ArchiverNodes.databases, databaseRows: LastingRows.ranges)
    var generator: SeededGenerator
    var times: PointTimes = PointTimes()
    /// Returns what becomes of a node's call of the bucket, unless that just succeeds.
    var fate: (MemoryBucket.Call, _ node: Int) -> MemoryBucket.Fate? = { _, _ in nil }
    /// A node that is active although it should be passive.
    var rival: Int?
    var isStopped: Bool = false
    /// Never iterated.
    private var processes: [Int: Process] = [:]

    init(in cluster: any TableCluster, at site: any ArchiveSite, seed: UInt64) {
        self.cluster = cluster
        self.site = site
        generator = SeededGenerator(seed: seed)
        settings.interval = .seconds(1)
        settings.retention = .seconds(12)
        settings.limits = .tiny
        settings.limits.retirementInterval = .seconds(1)
    }

    /// Draws one of the processes that may take snapshots.
    func drawProcess() -> Process? {
        cluster.tableNodes.filter { site.role(of: $0) != .off }.randomElement(using: &generator).map(process)
    }

    /// Keeps an archiver in each process, and gives it the roles that no election does.
    func followRoles() {
        for node in cluster.tableNodes {
            let role = isStopped ? .off : site.role(of: node)
            let archiver = process(at: node).archiver
            guard role == .off || site.view(at: node) == nil else { continue }
            archiver.role = role == .passive && node == rival ? .active : role
        }
        if !isStopped { cluster.after(FaultInjector.second / 4) { [unowned self] in followRoles() } }
    }

    private func process(at node: Int) -> Process {
        if let process = processes[node], process.ports.isAlive { return process }
        let ports = ProcessPorts(of: node, life: cluster.life(of: node), among: self)
        let bucket = MemoryBucket(store, scheduler: ProcessPorts(of: node, life: nil, among: self))
        bucket.pageSize = 8 << generator.below(5)
        bucket.fate = { [unowned self] call in
            guard ports.isAlive else { return .fails(after: .seconds(1), effectAfter: nil) }
            return fate(call, node) ?? .succeeds(after: .nanoseconds(generator.logUniform(100_000...10_000_000)))
        }
        let source = SnapshotSource(
            groups: ports, scheduler: ports, databaseRows: LastingRows.ranges, limits: settings.limits.snapshots)
        let process = Process(
            ports: ports, archiver: Archiver(settings, node: ports, bucket: bucket, scheduler: ports),
            desk: SnapshotDesk(of: source, databases: Self.databases))
        processes[node] = process
        if site.view(at: node) != nil { elect(process.archiver, at: node) }
        return process
    }

    private func elect(_ archiver: Archiver, at node: Int) {
        let election = ArchiverElection(of: archiver) { [unowned self] in
            choice(at: node)
        } changed: { [unowned self] role in
            site.report("archiver \(node) is \(role)")
        }
        election.run()
    }

    /// The rival knows of no other member, so it elects itself.
    private func choice(at node: Int) -> ArchiverChoice {
        guard !isStopped, site.role(of: node) != .off, let view = site.view(at: node) else {
            return ArchiverChoice(at: NodeID.zero, among: [])
        }
        guard node == rival, let own = view.ring.members.first(where: { $0.id == view.own }) else {
            return ArchiverChoice(at: view.own, in: view.ring, isReachable: view.isReachable)
        }
        return ArchiverChoice(at: own.id, among: [ArchiverChoice.Node(own.id, bootID: own.bootID, isReachable: true)])
    }
}
