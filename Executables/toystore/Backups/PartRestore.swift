import Backup
import Ring
import StateMachines

/// The place in the cluster to which a part of a backup goes.
protocol RestoreTarget {
    func survey() async throws -> OverwriteRule.Place
    /// Fills the place with the chunks of the part's file. Returns `false` if it has got data that has to stay.
    func install(_ chunks: ChunkReader, replacing: Bool) async throws -> Bool
}

/// Restores the tables and databases of a backup, each by itself.
struct PartRestore {
    private let backup: CheckedBackup
    private let links: MemberLinks
    private let rule: OverwriteRule
    private let rate: ByteRate?
    private let console: Console
    private let restoredInPlace: Set<String>

    init(
        of backup: CheckedBackup, through links: MemberLinks, by rule: OverwriteRule, at rate: ByteRate?,
        on console: Console
    )
        async throws
    {
        self.backup = backup
        self.links = links
        self.rule = rule
        self.rate = rate
        self.console = console
        restoredInPlace = try await InPlaceTableRestore.recall(
            rule.isRecovery ? backup.manifest.tables.files : [], through: links)
    }

    /// Goes on after a part has failed, and throws only if it is cancelled.
    func restore(_ parts: [BackupPart]) async throws -> [PartReport] {
        var reports: [PartReport] = []
        for part in parts {
            do {
                reports.append(PartReport(part: part, outcome: try await restore(part)))
            } catch {
                try Task.checkCancellation()
                reports.append(
                    PartReport(part: part, outcome: .failed(CommandFailure(error, to: "restore \(part.title)"))))
            }
        }
        return reports
    }

    private func restore(_ part: BackupPart) async throws -> PartReport.Outcome {
        guard !backup.isDamaged(part.file) else { return .damaged }
        // A table is surveyed in any case, because the report has to name a fragment.
        guard rule.mayFill || rule.isRecovery || part.isTable else {
            return .leftAlone(.notRequested, isMissing: false)
        }
        let target: any RestoreTarget = try await target(of: part)
        if !rule.replaces {
            let place: OverwriteRule.Place = try await target.survey()
            if let obstacle = rule.obstacle(at: place) {
                return .leftAlone(obstacle, isMissing: rule.isIncomplete(leaving: place))
            }
        }
        let progress: BackupProgress = BackupProgress(
            "restoring \(part.title)", byteCount: part.file.byteCount, on: console)
        defer { progress.end() }
        let chunks: ChunkReader = ChunkReader(of: part.file, in: backup.directory, at: rate, progress: progress)
        return try await target.install(chunks, replacing: rule.replaces)
            ? .restored : .leftAlone(.occupied, isMissing: true)
    }

    private func target(of part: BackupPart) async throws -> any RestoreTarget {
        switch part {
        case .database(let file, let number):
            return DatabaseRestore(file: file, database: try links.database(number ?? file.database))
        case .table(let file, let name):
            let table: RemoteTable = try RemoteTable(name ?? file.table, through: links)
            let current: TableDefinition? = try await table.definition()
            let wasRestored: Bool = restoredInPlace.contains(file.table)
            if Capabilities.tableDrafts.refusal(by: links.cluster.membership.records) == nil {
                return TableRestore(
                    file: file, table: table, current: current, wasRestoredInPlace: wasRestored,
                    keepsExpiry: name == nil, console: console)
            }
            if name != nil { try links.require(.tableDrafts, to: "restore a table under another name") }
            return InPlaceTableRestore(
                table: table, current: current, links: links, wasRestored: wasRestored,
                leavesTombstone: !backup.manifest.isOf(links.cluster))
        }
    }
}
