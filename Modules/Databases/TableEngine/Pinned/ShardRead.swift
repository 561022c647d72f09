import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Reads the items of some tables from a pin of a shard: all, or those that may have changed since an earlier pin.
///
/// It is not a ``Step``, which would need the state of the live shard.
package struct ShardRead: Packable {
    private let tables: [UInt64]
    private let pin: UInt64
    private let earlier: UInt64?
    private let start: ByteBuffer
    private let byteLimit: Int

    package init(tables: [UInt64], in pin: UInt64, since earlier: UInt64?, from start: ByteBuffer, byteLimit: Int) {
        self.tables = tables
        self.pin = pin
        self.earlier = earlier
        self.start = start
        self.byteLimit = byteLimit
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            tables: buffer.unpack(), in: buffer.unpack(), since: buffer.unpack(), from: buffer.unpack(),
            byteLimit: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(tables, pin, earlier, start, byteLimit) }

    package func run(on rows: GroupRows) throws(GroupFailure) -> ShardItems {
        let ranges = tables.sorted().map { RowKeys.all(.item, in: $0) }
        // Each of the three reads can end early, and so lowers the end for the others.
        var bounds = KeyRange(start: start, end: nil)
        var held: [ByteBuffer] = []
        if let earlier, !PlantedBug.earlierIntentIsForgotten.isPlanted {
            try rows.select(earlier)
            held = try intents(on: ranges, within: &bounds, of: rows).map(\.row)
        }
        try rows.select(pin)
        let own = try intents(on: ranges, within: &bounds, of: rows)
        held += own.map(\.row)
        let read = try RangeRead(ranges, within: bounds, of: rows, since: earlier, byteLimit: byteLimit)
        if let next = read.next { bounds = bounds.before(next) }

        let intentsByRow = Dictionary(uniqueKeysWithValues: own.map { ($0.row, $0.intent) })
        var keys = read.rows.map(\.key)
        if !held.isEmpty { keys = (keys + held.filter(bounds.contains)).distinct.sorted { $0.precedes($1) } }
        var known = read.rows[...]
        var items: [ShardItems.Row] = []
        var room = max(byteLimit, 1)
        for key in keys {
            guard room > 0 else { return ShardItems(rows: items, next: key) }
            let value: ByteBuffer? = try known.first?.key == key ? known.removeFirst().value : rows.value(for: key)
            items.append(ShardItems.Row(key: key, value: value, intent: intentsByRow[key]))
            room -= RangeRead.weight(key, value)
        }
        return ShardItems(rows: items, next: bounds.end)
    }

    /// Returns the intents that would change their rows.
    private func intents(on ranges: [KeyRange], within bounds: inout KeyRange, of rows: GroupRows)
        throws(GroupFailure) -> [Intents.Held]
    {
        let read = try RangeRead(
            ranges.map { Intents.keys(on: $0) }, within: Intents.keys(on: bounds), of: rows, since: nil,
            byteLimit: byteLimit)
        if let next = read.next { bounds = bounds.before(RowKeys.rest(of: next, afterNumbers: 0)) }
        var held: [Intents.Held] = []
        for case (let key, let value?) in read.rows {
            let intent = try Intent(stored: value)
            if case .some = intent.next { held.append((RowKeys.rest(of: key, afterNumbers: 0), intent)) }
        }
        return held
    }
}
