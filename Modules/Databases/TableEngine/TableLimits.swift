import StateMachines
import TableItems

/// The sizes and times of tables. Only tests change them, except for ``shardCount`` and ``replyBytes``.
package struct TableLimits: Sendable {
    /// The size of a transaction's items, and of a page.
    static let transactionBytes: Int = 4 << 20
    static let pageBytes: Int = 1 << 20
    /// The entries that a write may send to one shard. Its home has to resolve as many in one step.
    static let entryBytes: Int = 24 << 20

    package static let shardCounts: ClosedRange<Int> = 1...Sharding.widest.count

    /// The shards that the tables get if this node creates the first one. Only a schema tells where items are.
    package var shardCount: Int = Sharding.standard.count
    /// The items that one transaction adds to a new index, or deletes because they have expired.
    package var batchItems: Int = 256
    /// The intents that one step resolves, unless that would rewrite too many pages.
    package var batchIntents: Int = 1024
    /// The writes of one item that share a transaction.
    package var seriesWrites: Int = 256
    /// A series ends with the write at which its changes, or its results, reach this size.
    package var seriesBytes: Int = 1 << 20
    /// The node's limit on replies that are unread. The outputs of steps count as such.
    package var replyBytes: Int = 128 << 20
    /// The output for one item that never waits for room. The gate counts as much for a small request.
    package var smallOutputBytes: Int = 8 << 10
    /// The output for the largest item.
    package var largeOutputBytes: Int = 404 << 10
    /// The time after which a request begins nothing again.
    package var timeout: Duration = .seconds(8)
    /// How long a write waits for an intent before it asks the record, and loses its place in the line.
    package var patience: Duration = .seconds(3)
    /// The milliseconds for which an intent may block writes, before they abort its attempt.
    package var pendingAge: UInt64 = 3000
    /// The milliseconds after which the upkeep finishes a transaction.
    package var orphanAge: UInt64 = 10_000
    /// The milliseconds after which the upkeep discards a draft that nobody fills.
    package var draftAge: UInt64 = 120_000
    package var receiptAge: UInt64 = 600_000
    /// The budget of a shard for results that return items.
    package var keptReplyBytes: Int = 2 << 20
    /// Results up to this size, such as a counter's value, last as long as their receipts.
    package var smallReplyBytes: Int = 128
    /// The notes of a stream in one shard beyond which writes that store data are throttled.
    package var outboxBytes: Int = 16 << 20
    /// The notes that return with the output of a step, and those that are read or trimmed at once.
    package var carriedNoteBytes: Int = 4 << 10
    package var noteBatchBytes: Int = 256 << 10
    /// The time between two rounds of a mover, in which notes gather for one step.
    package var moverPause: Duration = .milliseconds(20)
    /// The milliseconds for which a record or a disabled stream stays, and for which an iterator is valid.
    package var recordAge: UInt64 = 86_400_000
    package var iteratorAge: UInt64 = 900_000
    /// The newest records of a stream, which stay on a full disk, so that a prompt reader misses none.
    package var keptRecordBytes: UInt64 = 256 << 10
    /// The streams beyond which the catalogue forgets disabled ones early.
    package var streamCount: Int = 10_000

    package init() {}

    package var groups: [TableGroup] { TableGroup.all(shardCount: shardCount) }

    /// The size of the outputs at which a batch of reads ends.
    var callBytes: Int { min(replyBytes / 4, 16 << 20) }

    /// Returns the usual sizes of the output for some items. A step ends with the item that exceeds 4 MB.
    func outputSizes(ofItems count: Int) -> ClosedRange<Int> {
        (count * smallOutputBytes...count * largeOutputBytes).clamped(
            to: 0...Self.transactionBytes + 2 * largeOutputBytes)
    }
}

/// One of the groups that all tables share.
package enum TableGroup: Hashable, Sendable {
    case catalogue
    case shard(Int)
    /// It has the records of some streams.
    case log(Int)

    /// Returns the shards and then the catalogue; by default, all that a cluster can have.
    package static func all(shardCount: Int = TableLimits.shardCounts.upperBound) -> [TableGroup] {
        (0..<shardCount).map(shard) + [.catalogue]
    }

    package var name: ByteBuffer {
        switch self {
        case .catalogue: ByteBuffer(string: "tables/catalogue")
        case .shard(let number): ByteBuffer(string: "tables/\(number)")
        case .log(let number): ByteBuffer(string: "tables/log/\(number)")
        }
    }
}
