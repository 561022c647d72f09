import StateMachines
import TableItems

/// A place among the items of a table. Their order does not depend on the number of shards.
package struct ItemCursor {
    /// The key from which a ``ShardRead`` begins.
    package let row: ByteBuffer
    /// Whether it is before all items of its shard. Its key is then at most a hash.
    package let beginsShard: Bool
    private let sharding: Sharding

    /// Creates a cursor from a key without its tag and its space, which is empty at the beginning.
    package init(_ key: ByteBuffer, in schema: TableSchema) {
        row = RowKeys.key(.item, schema.id, rest: key)
        beginsShard = key.readableBytes <= MemoryLayout<UInt32>.size
        sharding = schema.sharding
    }

    package var shard: Int { sharding.shard(ofRow: row) }

    /// Returns the key of the next cursor, given the ``ShardItems/next`` of a read from here; `nil` at the end.
    package func key(goingOnAt next: ByteBuffer?) -> ByteBuffer? {
        if let next { return RowKeys.rest(of: next, afterNumbers: 1).detached }
        guard shard + 1 < sharding.count else { return nil }
        return ByteBuffer(integer: UInt32(RowKeys.firstHash(ofPart: shard + 1, among: sharding.count)))
    }
}
