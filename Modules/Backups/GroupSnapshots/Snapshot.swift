import StateMachines
import TableEngine
import TableItems

/// Pins of groups that were all current at one instant. Whoever has this value can read them through any node.
package struct Snapshot: Equatable, Sendable {
    package struct Pin: Equatable, Sendable {
        package let group: ByteBuffer
        package let id: UInt64
        /// Whether the group is a shard whose items may depend on records in other shards.
        var hasIntents: Bool = false
    }

    /// Two snapshots with equal pins have the same rows.
    package let pins: [Pin]
    /// It is 0 if there has never been a table, and `nil` if the tables were left out.
    package let shardCount: Int?
    /// Why groups were left out. One group of the tables takes all others with it.
    package let unreadable: [SnapshotFailure]

    package func pin(of group: ByteBuffer) -> Pin? { pins.first { $0.group == group } }

    /// Adds an earlier snapshot's pins of the groups that this one has left out. The result is not of one instant, and
    /// serves only as the start of later changes.
    package func filled(from earlier: Snapshot?) -> Snapshot {
        guard let earlier, !unreadable.isEmpty else { return self }
        return Snapshot(
            pins: pins + earlier.pins.filter { pin(of: $0.group) == nil },
            shardCount: shardCount ?? earlier.shardCount, unreadable: unreadable)
    }

    /// Does the same for groups that were pinned, but whose changes could not be read.
    package func reverting(_ isLeftOut: (_ group: ByteBuffer) -> Bool, to earlier: Snapshot?) -> Snapshot {
        let old = (earlier?.pins ?? []).filter { isLeftOut($0.group) }
        return Snapshot(
            pins: pins.filter { !isLeftOut($0.group) } + old,
            shardCount: isLeftOut(TableGroup.catalogue.name) ? earlier?.shardCount : shardCount, unreadable: unreadable)
    }
}

extension Snapshot: Packable {
    private static let format: Int = 1

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try Int(decoding: &buffer) == Self.format else { throw .invalid("format") }
        try self.init(pins: buffer.unpack(), shardCount: buffer.unpack(), unreadable: buffer.unpack())
        guard shardCount ?? 0 <= TableLimits.shardCounts.upperBound else { throw .invalid("shards") }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(Self.format, pins, shardCount, unreadable) }
}

extension Snapshot.Pin: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(group: buffer.unpack(), id: buffer.unpack(), hasIntents: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(group, id, hasIntents) }
}
