import Backup
import Ring
import StateMachines

/// What a restore has done, as text or as JSON. The numbers count keys.
struct RestoreReport: Encodable {
    /// The name of the backup's cluster, and when the backup began.
    let cluster: String
    let time: String
    let partitions: CoverageReport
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
    /// The numbers of ``Rewrite``. Only present after `--as-writes`.
    var written: Int?
    var present: Int?

    init(_ backup: CheckedBackup) {
        cluster = backup.manifest.cluster.name
        time = ValueReport.time(backup.manifest.cluster.time)
        partitions = CoverageReport(backup.manifest.coverage(damaged: backup.damagedMembers))
    }

    mutating func add(_ run: RestoreRun) {
        (merged, known, quarantined) = (run.tally.merged, run.tally.known, run.tally.quarantined)
        incompleteMembers = run.incomplete.map(run.cluster.name(of:)).sorted()
        if !run.tally.tooLarge.isEmpty { tooLarge = run.tally.tooLarge.map { Key(bytes: $0).quoted } }
        guard run.tally.quarantined > 0 else { return }
        quarantinedAt = run.cluster.name(of: run.keeper)
        quarantineAddress = run.cluster.membership[run.keeper]?.endpoint.description
    }

    var text: String {
        var lines = ["restored the backup of cluster \(cluster) at \(time)"]
        if let written, let present {
            lines.append(
                "\(Quantity.keys(written)) written again, \(Quantity.keys(present)) left alone for having a value")
            if written + present == 0 { lines.append("the backup has no value with this prefix") }
        }
        if let merged, merged > 0 || known == 0 && quarantined == 0 {
            lines.append("\(Quantity.keys(merged)) merged at the owners, including deleted ones")
        }
        if let known, known > 0 { lines.append("\(Quantity.keys(known)) without a value that the cluster lacks") }
        if let quarantined, let quarantinedAt {
            lines.append(
                "\(Quantity.keys(quarantined)) in the quarantine of \(quarantinedAt), probably deleted since the backup"
            )
            lines.append("to list them or bring them back: toystore quarantine --node \(quarantineAddress ?? "")")
        }
        if let names = incompleteMembers, !names.isEmpty {
            lines.append("not everything has reached \(names.joined(separator: ", ")): run toystore repair --now")
        }
        return lines.map { "\($0)\n" }.joined() + partitions.text
    }
}
