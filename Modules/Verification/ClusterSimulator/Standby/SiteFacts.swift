import Causality
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Data as lines of text, so that the difference between a cluster and its model explains itself.
struct SiteFacts {
    private(set) var lines: Set<String> = []
    /// The number of items, entries and expiries, each of which is a row of a shard.
    private(set) var shardRows: Int = 0

    init() {}

    init(of data: SiteData) {
        for table in data.tables.values {
            let schema = table.definition.schema
            add(table.definition, items: Array(table.items.values))
            let indexed = table.items.values.filter { $0["c"] != nil }
            for index in schema.indexes {
                let kept: [String] = ["p", "s", "c"] + (index.projected ?? ["w", "t"])
                add(indexed.map { $0.keeping(kept) }, of: schema, index: index)
            }
        }
        for number in SiteData.databases.indices {
            for row in data.rows(ofDatabase: number) { add(row: row.key, row.value, ofDatabase: number) }
        }
        for (key, object) in data.keys { add(object, of: key) }
    }

    mutating func add(_ table: Table, items: [Item]) {
        let schema = table.schema
        lines.insert("table \(schema.name): \(schema.indexes.map(\.name)), expiry \(schema.expiry?.attribute ?? "off")")
        add(items, of: schema, index: nil)
        if schema.expiry != nil { shardRows += items.count { $0["t"] != nil } }
    }

    mutating func add(_ items: [Item], of schema: TableSchema, index: IndexSchema?) {
        shardRows += items.count
        for item in items {
            let values: [String] = ["s", "w", "c", "t"].compactMap { name in
                item.seconds(in: name).map { "\(name)=\($0)" }
            }
            lines.insert("\(index?.name ?? "item") of \(schema.name): \(values.joined(separator: " "))")
        }
    }

    /// Adds a row, unless it is the mark or a setting, such as the database's clock.
    mutating func add(row key: ByteBuffer, _ value: ByteBuffer, ofDatabase number: Int) {
        guard let area = key.readableBytesView.first, area > 1 else { return }
        lines.insert("database \(number): \(Array(key.readableBytesView)) = \(Array(value.readableBytesView))")
    }

    /// Adds the values of a key. Its tombstones count only beside a value, because they are reaped otherwise.
    mutating func add(_ object: Object, of key: ByteBuffer) {
        let time = UInt64(World.firstWall)
        guard !object.isDeleted(at: time) else { return }
        let siblings: [String] = object.siblings.map { sibling in
            guard sibling.isLive(at: time), case .value(let bytes, _) = sibling.content else { return "nothing" }
            return "\(String(buffer: bytes)) at \(sibling.timestamp) until \(sibling.expiry)"
        }
        lines.insert("\(String(buffer: key)): \(siblings.joined(separator: ", "))")
    }
}
