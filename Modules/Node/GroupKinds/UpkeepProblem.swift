import ClusterMessages
import RowGroups
import TableEngine

/// A trouble of the upkeep, in the words of an operator, who knows databases and tables but not their groups.
package struct UpkeepProblem: Sendable {
    /// What is wrong, without the reason. It names no node and no shard, so that the status has it once.
    package let summary: String
    package let health: HealthProblem

    /// Returns one problem for all troubles with the same summary.
    package static func all(in troubles: [UpkeepTrouble]) -> [UpkeepProblem] {
        var seen: Set<String> = []
        return troubles.compactMap(UpkeepProblem.init).filter { seen.insert($0.summary).inserted }
    }

    private init?(_ trouble: UpkeepTrouble) {
        guard let kind = GroupKind(name: trouble.group) else { return nil }
        let detail: String
        switch (kind, trouble.isDamage) {
        case (.database(let number), true):
            summary = "atomic database \(number) has lost data that no owner has"
            detail =
                "replace it from the archive or a backup with toystore restore PLACE --atomic-db \(number) --replace, or clear it with FLUSHDB"
        case (.tables(.log), true):
            summary = "the streams of tables have lost data that no owner has"
            detail = "toystore repair --lost names them, and toystore repair --accept-loss begins new ones"
        case (.tables, true):
            summary = "the tables have lost data that no owner has"
            detail =
                "toystore repair --lost names them; replace them from the archive or a backup with "
                + "toystore restore PLACE --table NAME --replace, "
                + "delete them, or keep what is left with toystore repair --accept-loss"
        case (.logbook, true):
            summary = "the archive's logbook has lost data that no owner has"
            detail = "rebuild it with toystore repair --adopt-archive PLACE"
        case (_, false):
            let subject =
                switch kind {
                case .database(let number): "atomic database \(number)"
                case .tables: "the tables"
                case .logbook: "the archive's logbook"
                }
            summary = "the upkeep of \(subject) keeps failing to \(Self.purpose(of: trouble.chore, for: kind))"
            detail = trouble.failure.reason
        }
        health = HealthProblem(trouble.isDamage ? .damage : .upkeep, "\(summary): \(detail)")
    }

    private static func purpose(of chore: UpkeepTrouble.Chore, for kind: GroupKind) -> String {
        switch (chore, kind) {
        case (.visit, .database): "remove expired keys"
        case (.visit, .tables(.shard)): "finish transactions, feed streams and remove expired items"
        case (.visit, .tables(.catalogue)): "build indexes, open or close streams, and remove deleted tables"
        case (.visit, .tables(.log)): "remove old records of streams"
        case (.sweep, _): "free unused pages"
        case (.scrub, _), (.visit, .logbook): "check the stored pages"
        }
    }
}
