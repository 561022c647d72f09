import ClusterArchive
import Histories
import StateMachines

/// The archivers of a ``TableCluster``, with their faults, their clients and their judges.
final class ArchiveUsers {
    /// The groups that need upkeep besides those of the other clients.
    static let groups: [ByteBuffer] = ArchiverNodes.databases.dropFirst(2) + [Logbook.group]

    let nodes: ArchiverNodes
    let faults: ArchiveFaults
    let inspector: ArchiveInspector
    let attendant: ArchiveOperator
    let tables: TableClients
    let copies: DatabaseCopies
    let relay: DatabaseRelay
    private var snapshotCount: Int = 0

    init(at site: any ArchiveSite, beside tables: TableClients, _ databases: DatabaseClients, seed: UInt64) {
        var generator = SeededGenerator(seed: seed ^ 0xa4c_41fe)
        self.tables = tables
        nodes = ArchiverNodes(in: tables.nodes.cluster, at: site, seed: generator.next())
        faults = ArchiveFaults(of: nodes, seed: generator.next())
        inspector = ArchiveInspector(of: nodes)
        attendant = ArchiveOperator(of: nodes, beside: inspector)
        copies = DatabaseCopies(clients: databases)
        relay = DatabaseRelay(copies)
    }

    var marks: ArchiveMarks {
        let whole = inspector.points.count { $0.manifest.point.isWhole }
        return ArchiveMarks(whole: whole, partial: inspector.points.count - whole, snapshots: snapshotCount)
    }

    /// Starts all but the faults. The clients stop with those of the databases.
    func start() {
        nodes.followRoles()
        inspector.keepLooking()
        attendant.keepWatching { [unowned self] in !copies.clients.isStopped }
        relay.keepWriting()
        copies.clients.repeatedly { [unowned self] in if nodes.generator.chance(1, in: 16) { takeSnapshot() } }
    }

    func takeSnapshot() {
        guard let process = nodes.drawProcess() else { return }
        let client = SnapshotClient(at: process, with: copies) { [unowned self] claim in
            if nodes.site.isJudged { snapshotCount += 1 }
            inspector.add(claim)
        }
        client.take()
    }

    /// Judges all points and snapshots so far, by the replies before some time.
    func judge(before end: Int64) throws(Violation) {
        inspector.look(verifies: true)
        if let violation = inspector.violation { throw violation }
        let judge = ClaimJudge(site: nodes.site, relay: relay, rounds: try tables.rounds(before: end))
        try judge.judge(inspector.claims)
        guard !inspector.lateClaims.isEmpty else { return }
        do throws(Violation) {
            try judge.judge(inspector.lateClaims)
        } catch {
            var violation = Violation(.gapsAreTrue, error.what)
            violation.story = error.story
            throw violation
        }
    }
}
