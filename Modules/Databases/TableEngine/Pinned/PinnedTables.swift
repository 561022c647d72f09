import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// What a snapshot needs to know of the catalogue and of transactions. Each function reads the selected tree.
package enum PinnedTables {
    /// The catalogue's rows that are tables. Drafts lie elsewhere.
    package static let catalogueKeys: KeyRange = RowKeys.all(.item)

    /// Returns the range that has only the row of one table.
    package static func keys(ofTable name: String) -> KeyRange {
        KeyRange(start: LookUp.key(of: name), end: LookUp.key(of: name + "\0"))
    }

    /// Returns the table in such a row without its work in progress, which a restore does not inherit; `nil` if it is
    /// being deleted, or is a placeholder. An arriving table has all of its items.
    package static func definition(in row: ByteBuffer) throws(GroupFailure) -> Table? {
        let stored = try Table(stored: row)
        guard stored.hasItems else { return nil }
        var table = Table(stored.schema, settings: stored.settings.detached)
        table.schema.stream = stored.openStream
        table.creationTime = stored.creationTime
        return table
    }

    /// Returns the number of shards; 0 if there has never been a table.
    package static func shardCount(in catalogue: GroupRows) throws(GroupFailure) -> Int {
        let context = try StepContext(catalogue, at: CommonTime(0, .unchecked), limits: TableLimits())
        return try FindSharding().run(in: context)?.count ?? 0
    }

    /// Returns whether a shard has an intent, or has lost a page that may have had one.
    package static func mayHaveIntents(in shard: GroupRows) throws(GroupFailure) -> Bool {
        let first = try shard.skippingLoss { () throws(GroupFailure) in
            try shard.rows(in: RowKeys.all(.intent), limit: 1)
        }
        return !first.value.isEmpty || !first.isWhole
    }

    /// Returns the IDs of the attempts that have committed.
    package static func committed(among attempts: [UInt64], in home: GroupRows) throws(GroupFailure) -> [UInt64] {
        var committed: [UInt64] = []
        for id in attempts {
            guard let row = try home.value(for: RowKeys.key(.record, id)) else { continue }
            if try Record(stored: row).isCommitted || PlantedBug.pendingIntentIsSettled.isPlanted {
                committed.append(id)
            }
        }
        return committed
    }
}
