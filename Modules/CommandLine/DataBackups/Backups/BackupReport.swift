import ClusterBackup
import CommandSupport
import ProcessOutput
import Ring
import StateMachines
import Storage

/// What a backup has, as text or as JSON.
package struct BackupReport: Encodable {
    /// A member that the backup was to copy.
    struct MemberRow: Encodable {
        let id: String
        let name: String
        let included: Bool
        let files: Int
        let bytes: Int
        /// The part of `bytes` that this command has copied. Absent after `--verify`.
        let copiedBytes: Int?
        /// Why the member does not count towards a quorum. Absent if it does.
        let problem: String?
    }

    /// A file that is not as it was written.
    package struct DamagedFile: Encodable {
        let name: String
        let problem: String
    }

    let cluster: String
    /// When the backup began, by the cluster's clock.
    let time: String
    let members: [MemberRow]
    let partitions: CoverageReport
    let damagedFiles: [DamagedFile]
    /// The databases of the atomic Redis port that the backup has, and has omitted. Absent if there are none.
    var atomicDatabases: [PartReport]?
    var omittedAtomicDatabases: [Int]?
    /// The same for tables.
    var tables: [PartReport]?
    var omittedTables: [String]?
    /// Whether its databases and tables are of one instant, and if not, why. Absent without any. `--verify` only
    /// knows that they are not, because backups of release 0.8 and earlier do not record it.
    var oneInstant: Bool?
    var whyNotOneInstant: String?
    /// How long it took until all members had a snapshot. Absent after `--verify`.
    var snapshotSeconds: Double?

    package init(
        _ manifest: BackupManifest, problems: [NodeID: String] = [:], copiedBytes: [NodeID: Int]? = nil,
        checked: CheckedBackup? = nil
    ) {
        let damaged: Set<NodeID> = checked?.damagedMembers ?? []
        let wanted = manifest.scope.map { [$0] } ?? manifest.cluster.makeRing().members.map(\.id)
        members = wanted.map { id in
            let copy = manifest.members.first { $0.id == id }
            var problem: String?
            if copy == nil { problem = "left out" + (problems[id].map { ": \($0)" } ?? "") }
            if let copy { problem = copy.problem }
            if damaged.contains(id) { problem = "its files in the backup are damaged" }
            return MemberRow(
                id: id.description, name: manifest.cluster.name(of: id), included: copy != nil,
                files: copy?.files.count ?? 0, bytes: copy?.byteCount ?? 0,
                copiedBytes: copiedBytes.map { $0[id] ?? 0 }, problem: problem)
        }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        cluster = manifest.cluster.name
        time = Quantity.time(manifest.cluster.time)
        partitions = CoverageReport(of: manifest, damaged: damaged)
        damagedFiles = checked?.damagedFiles ?? []
        if manifest.isTorn { oneInstant = false }
        if !manifest.databases.isEmpty { atomicDatabases = manifest.databases.map { PartReport(part: .database($0)) } }
        if !manifest.omittedDatabases.isEmpty { omittedAtomicDatabases = manifest.omittedDatabases }
        if !manifest.tables.files.isEmpty { tables = manifest.tables.files.map { PartReport(part: .table($0)) } }
        if !manifest.tables.omitted.isEmpty { omittedTables = manifest.tables.omitted }
    }

    /// The sites whose local writes the backup may lack.
    package var lackedSites: [String] { partitions.lackedSites ?? [] }

    private var parts: [PartReport] { (atomicDatabases ?? []) + (tables ?? []) }

    package func text(for screen: Screen) -> String {
        var table = Table(columns: [.left, .right, .right, .right])
        table.add(header: ["MEMBER", "FILES", "SIZE", snapshotSeconds == nil ? "" : "COPIED"])
        for member in members {
            let copied = member.copiedBytes.map { Quantity.bytes(UInt64($0)) } ?? ""
            table.add([member.name, "\(member.files)", Quantity.bytes(UInt64(member.bytes)), copied])
        }
        let problems = members.compactMap { member in member.problem.map { "\(member.name): \($0)\n" } }.joined()
        let damage = damagedFiles.map { "\($0.name): \($0.problem)\n" }.joined()
        let databases: String =
            (parts.map(\.sentence)
            + PartReport.omissions(databases: omittedAtomicDatabases, tables: omittedTables, beside: parts))
            .map { $0 + "\n" }.joined()
        let instant: String =
            oneInstant.map { RemoteSnapshot.verdict(on: PartReport.all, isOneInstant: $0, because: whyNotOneInstant) }
            ?? ""
        return
            "backup of cluster \(cluster) at \(time)\n\n\(table.text(for: screen))\n\(problems)\(databases)\(instant)"
            + (damage.isEmpty ? "all files were read back, and are as they were written\n" : damage) + partitions.text
    }
}

/// The numbers of partitions by how many of their holders a backup has.
struct CoverageReport: Encodable {
    let quorum: Int
    let minority: Int
    let missing: Int
    /// The sites whose local writes the backup may lack. Absent if there are none.
    let lackedSites: [String]?

    init(of manifest: BackupManifest, damaged: Set<NodeID>) {
        let (coverage, sites): (Coverage, [String]) = (
            manifest.coverage(damaged: damaged), manifest.lackedSites(damaged: damaged)
        )
        lackedSites = sites.isEmpty ? nil : sites
        (quorum, minority, missing) = (coverage.quorum.count, coverage.minority.count, coverage.missing.count)
    }

    var text: String { quorumText + (lackedSites.map { Wording.lack(of: $0, in: "the backup") + "\n" } ?? "") }

    private var quorumText: String {
        let total = quorum + minority + missing
        guard quorum < total else { return "the backup has a read quorum of all \(total) partitions\n" }
        var lines = "the backup has a read quorum of \(quorum) of \(total) partitions\n"
        if minority > 0 { lines += "\(minority) have fewer holders in it, and may lack acknowledged writes\n" }
        if missing > 0 { lines += "\(missing) have no sound holder in it\n" }
        return lines
    }
}
