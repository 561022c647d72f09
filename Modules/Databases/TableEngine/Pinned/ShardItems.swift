import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The answer to a ``ShardRead``: rows whose intents have yet to be settled by the records in other shards.
package struct ShardItems {
    /// The key of a row without its tag and its space, and the packed `Item`, if there is one.
    package typealias Settled = (table: UInt64, key: ByteBuffer, item: ByteBuffer?)

    struct Row {
        let key: ByteBuffer
        let value: ByteBuffer?
        let intent: Intent?
    }

    let rows: [Row]
    /// The key from which a further read goes on; `nil` at the end of the shard.
    package let next: ByteBuffer?

    /// The attempts that have intents, by the shards of their records.
    package var attempts: [(home: Int, ids: [UInt64])] {
        let all = rows.compactMap { $0.intent?.attempt }.distinct
        return all.map(\.home).distinct.map { home in (home: home, ids: all.filter { $0.home == home }.map(\.id)) }
    }

    /// Returns the rows as they are once the committed attempts are applied, and all others are aborted.
    package func settled(committed: Set<UInt64>) throws(GroupFailure) -> [Settled] {
        var settled: [Settled] = []
        for row in rows {
            var value = row.value
            if let intent = row.intent, committed.contains(intent.attempt.id), let next = intent.next,
                !PlantedBug.snapshotIgnoresIntents.isPlanted
            {
                value = next
            }
            var item: ByteBuffer?
            if let value { item = try StoredItem(stored: value).bytes }
            settled.append((RowKeys.number(0, in: row.key), RowKeys.rest(of: row.key, afterNumbers: 1), item))
        }
        return settled
    }
}

extension ShardItems: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(rows: buffer.unpack(), next: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(rows, next) }
}

extension ShardItems.Row: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(key: buffer.unpack(), value: buffer.unpack(), intent: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        key.encode(into: &buffer)
        value.encode(into: &buffer)
        intent.encode(into: &buffer)
    }
}
