import ClusterBackup
import CommandSupport
import Ring
import StateMachines

/// What a restore has done, as text or as JSON. The numbers count keys.
package struct RestoreReport: Encodable {
    /// The name of the source's cluster, and when the backup began or the point was made.
    let cluster: String
    let time: String
    /// A backup has the first, and an archive the second.
    var partitions: CoverageReport?
    var point: PointReport?
    /// The numbers of ``RestoreBatch/Tally``. Absent after `--as-writes`.
    var merged: Int?
    var known: Int?
    var quarantined: Int?
    /// The name and the address of the member with the quarantined keys. Absent if there are none.
    var quarantinedAt: String?
    var quarantineAddress: String?
    /// The owners that have not stored everything. Absent after `--as-writes`.
    var incompleteMembers: [String]?
    /// The keys that were left out for their size, in quotes. Absent if there are none.
    var tooLarge: [String]?
    /// The keys that too few of their owners have stored, for their size. Absent if there are none.
    var belowQuorum: [String]?
    /// The keys that another cluster had written or deleted itself, so that they have both histories now.
    var conflicts: Int?
    /// The keys that stay deleted. Absent if there are none. They are not counted if some keys are quarantined.
    var leftDeleted: Int?
    /// The numbers of ``BackupReader``. Absent if they are 0.
    var unreadRecords: Int?
    var passedOver: Int?
    /// The numbers of ``Rewrite``. Only present after `--as-writes`.
    var written: Int?
    var present: Int?
    /// The databases of the atomic Redis port that the backup has, and has omitted. Absent if there are none.
    var atomicDatabases: [PartReport]?
    var omittedAtomicDatabases: [Int]?
    /// The same for tables.
    var tables: [PartReport]?
    var omittedTables: [String]?
    /// Present, and false, if the backup records that these two are not of one instant.
    var oneInstant: Bool?

    /// Creates the part about the backup, whose reader has come to its end.
    init(_ backup: CheckedBackup, read reader: BackupReader?) {
        cluster = backup.manifest.cluster.name
        time = Quantity.time(backup.manifest.cluster.time)
        partitions = CoverageReport(of: backup.manifest, damaged: backup.damagedMembers)
        if !backup.manifest.omittedDatabases.isEmpty { omittedAtomicDatabases = backup.manifest.omittedDatabases }
        if !backup.manifest.tables.omitted.isEmpty { omittedTables = backup.manifest.tables.omitted }
        if backup.manifest.isTorn { oneInstant = false }
        guard let reader else { return }
        if reader.unreadCount > 0 { unreadRecords = reader.unreadCount }
        if reader.passedOverCount > 0 { passedOver = reader.passedOverCount }
    }

    init(_ point: PointReport) {
        cluster = point.cluster
        time = point.time
        self.point = point
    }

    /// The word for the source in a message.
    var noun: String { point == nil ? "backup" : "archive" }

    mutating func add(_ parts: [PartReport]) {
        atomicDatabases = parts.databases
        tables = parts.tables
    }

    mutating func add(_ run: RestoreSession) {
        (merged, known, quarantined) = (run.tally.merged, run.tally.known, run.tally.quarantined)
        incompleteMembers = run.tally.incomplete.map(run.cluster.name(of:)).sorted()
        let stored = Set(run.tally.belowQuorum)
        let leftOut = run.tally.tooLarge.filter { !stored.contains($0) }
        if !leftOut.isEmpty { tooLarge = leftOut.map { Key(bytes: $0).quoted } }
        if !run.tally.belowQuorum.isEmpty { belowQuorum = run.tally.belowQuorum.map { Key(bytes: $0).quoted } }
        conflicts = run.comparison.conflictCount
        guard run.tally.quarantined > 0 else { return }
        quarantinedAt = run.cluster.name(of: run.quarantineMember)
        quarantineAddress = run.cluster.membership[run.quarantineMember]?.endpoint.description
    }

    private var parts: [PartReport] { (atomicDatabases ?? []) + (tables ?? []) }
    var omissions: [String] {
        PartReport.omissions(
            databases: omittedAtomicDatabases, tables: omittedTables, beside: (atomicDatabases ?? []) + (tables ?? []))
    }

    /// The line that says that the tables and databases are not of one instant, or nothing.
    var verdict: String { oneInstant.map { RemoteSnapshot.verdict(on: PartReport.all, isOneInstant: $0) } ?? "" }

    private var sizeAdvice: String {
        "They are too large together with the values that they have now: --as-writes with --replace replaces those."
    }

    /// What the backup has, and the cluster may lack.
    var shortfalls: [CommandFailure] {
        func list(_ keys: [String]) -> String {
            keys.prefix(3).joined(separator: ", ") + (keys.count > 3 ? " and \(keys.count - 3) more" : "")
        }
        let deleted: Int = (leftDeleted ?? 0) + (quarantined ?? 0)
        let unheld: Int = merged == nil ? 0 : partitions?.missing ?? 0
        let sentences: [String] = [
            deleted == 0
                ? nil
                : "the restore has left out \(Quantity.keys(deleted)) deleted since the \(point == nil ? noun : "point"). "
                    + "To bring deleted keys back, use --as-writes.",
            unheld == 0 ? nil : "the backup has no sound copy of \(Wording.count(unheld, "partition")).",
            tooLarge.map {
                """
                left out for their size: \(list($0)); --json has all. \(sizeAdvice)
                """
            },
            belowQuorum.map {
                """
                stored by only some of their owners, because they are too large for the others: \(list($0)); --json has \
                all. Reads can miss them until repair has spread them. \(sizeAdvice)
                """
            },
            unreadRecords.map {
                """
                at least \(Wording.count($0, "record")) of the backup could not be read, in partitions without a sound \
                copy. Their keys may be missing, or have earlier values.
                """
            },
            passedOver.map {
                """
                damaged members have other copies of \(Quantity.keys($0)) than the sound ones, which are not a majority. \
                These copies were not restored, and may have been the latest.
                """
            },
        ].compactMap(\.self)
        return parts.compactMap(\.shortfall) + sentences.map { CommandFailure(.no, $0) }
    }

    var text: String {
        let share: String = !shortfalls.isEmpty ? "only a part of " : ""
        var lines = ["restored \(share)the \(noun) of cluster \(cluster) at \(time)"]
        if let written, let present {
            lines.append(
                "\(Quantity.keys(written)) written again, \(Quantity.keys(present)) left alone for having a value")
            if written + present == 0 { lines.append("the \(noun) has no value with this prefix") }
        }
        if let merged, merged > 0 || known == 0 && quarantined == 0 {
            lines.append(
                "\(Quantity.keys(merged)) merged at the owners\(point == nil ? ", including deleted ones" : "")")
        }
        if let conflicts, conflicts > 0 {
            lines.append(
                "\(Quantity.keys(conflicts)) also written or deleted in this cluster: they got siblings, or came back")
        }
        if let known, known > 0 { lines.append("\(Quantity.keys(known)) without a value that the cluster lacks") }
        if let quarantined, let quarantinedAt {
            lines.append(
                "\(Quantity.keys(quarantined)) in the quarantine of \(quarantinedAt), probably deleted since "
                    + (point == nil ? "the backup" : "the point")
            )
            lines.append("to list them or bring them back: toystore quarantine --node \(quarantineAddress ?? "")")
        }
        if let names = incompleteMembers, !names.isEmpty {
            lines.append("not everything has reached \(names.joined(separator: ", ")): run toystore repair --now")
        }
        lines += parts.map(\.sentence) + omissions
        lines += point?.notes ?? []
        return lines.map { "\($0)\n" }.joined() + verdict + (partitions?.text ?? "")
    }
}
