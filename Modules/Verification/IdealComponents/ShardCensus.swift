import RowGroups
import StateMachines
import TableEngine

/// What a shard has, for checks.
package struct ShardCensus: Equatable {
    package let intents: Int
    package let records: Int
    /// Receipts, kept replies and tallies.
    package let receipts: Int
    /// Items, and the entries of indexes and of times to live.
    package let rows: Int
    /// Outboxes and notes; in the other groups, the entries of streams, logs and records.
    package let streamRows: Int

    package init(of shard: GroupRows) throws(GroupFailure) {
        intents = try shard.count(in: RowKeys.all(.intent))
        records = try shard.count(in: RowKeys.all(.record))
        receipts =
            try shard.count(in: RowKeys.all(.receipt)) + shard.count(in: RowKeys.all(.reply))
            + shard.count(in: RowKeys.all(.tally))
        rows = try shard.count(in: RowKeys.all(.item)) + shard.count(in: RowKeys.all(.expiry))
        var count = 0
        for tag in [RowKeys.Tag.stream, .outbox, .note, .log, .logged] {
            count += try shard.count(in: RowKeys.all(tag))
        }
        streamRows = count
    }
}
