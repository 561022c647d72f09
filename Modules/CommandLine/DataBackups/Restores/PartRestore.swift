import ClusterBackup
import CommandSupport

/// The place in the cluster to which a table or a database goes.
package protocol RestoreTarget {
    /// Whether it has a table with a stream, which ends with that table.
    var hasStream: Bool { get }

    func survey() async throws -> OverwriteRule.Place
    /// Fills the place. Returns `false` if it has got data that has to stay.
    func install(at pace: RestorePace, replacing: Bool) async throws -> Bool
}

extension RestoreTarget {
    var hasStream: Bool { false }
}

/// Restores the tables and databases of a source, each by itself.
struct PartRestore {
    let source: any RestoreSource
    let links: MemberLinks
    let rule: OverwriteRule
    let rate: ByteRate?
    let console: Console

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
        guard !source.isDamaged(part) else { return .damaged }
        // A table is surveyed in any case, because the report has to name a fragment.
        guard rule.mayFill || rule.isRecovery || part.isTable else {
            return .leftAlone(.notRequested, isMissing: true)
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
        do {
            defer { progress.end() }
            guard try await target.install(at: RestorePace(rate: rate, progress: progress), replacing: rule.replaces)
            else { return .leftAlone(.occupied, isMissing: true) }
        }
        if target.hasStream, case .table(let file, let name) = part {
            console.remark(
                "the stream of \(name ?? file.table) has ended without records of the restore: "
                    + "enable a new one with UpdateTable\n")
        }
        return .restored
    }

    private func target(of part: BackupPart) async throws -> any RestoreTarget {
        switch part {
        case .database(let file, let number):
            return DatabaseRestore(file: file, source: source, database: links.database(number ?? file.database))
        case .table(let file, let name):
            return try await source.target(for: file, as: name, through: links)
        }
    }
}
