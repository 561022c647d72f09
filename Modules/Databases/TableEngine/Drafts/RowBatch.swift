import RowGroups
import StateMachines
import TableItems

/// Changes of the rows of a table that no client uses, which are written without a transaction.
struct RowBatch {
    private let schema: TableSchema
    private var shards: [[RowChange]]
    private var byteCount: Int = 0

    init(for schema: TableSchema) {
        self.schema = schema
        shards = Array(repeating: [], count: schema.sharding.count)
    }

    /// Whether it takes another item. The entries of a request can have 25 times the size of its items.
    var hasRoom: Bool { byteCount < 2 * TableLimits.pageBytes }

    mutating func change(_ row: ByteBuffer, to item: LoadedItem?) {
        add(row, item.map { StoredItem($0, stamp: schema.id).packed }, beside: row)
    }

    /// Adds what follows from the change of an item for its indexes and its time to live.
    mutating func changeEntries(of row: ByteBuffer, from old: Item?, to new: LoadedItem?) {
        for index in schema.indexes {
            let before = RowKeys.entry(for: old, in: index, of: schema)
            let after = RowKeys.entry(for: new?.item, in: index, of: schema)
            if let before, before.row != after?.row { add(before.row, nil, beside: before.row) }
            guard let after, after.item != before?.item else { continue }
            if index.projected == nil {
                change(after.row, to: new)
            } else {
                add(after.row, StoredItem(after.item, stamp: schema.id).packed, beside: after.row)
            }
        }
        guard let expiry = schema.expiry else { return }
        let before = old?.seconds(in: expiry.attribute)
        let after = new?.item.seconds(in: expiry.attribute)
        guard before != after else { return }
        if let before { add(RowKeys.key(.expiry, expiry.id, before, rest: row), nil, beside: row) }
        if let after { add(RowKeys.key(.expiry, expiry.id, after, rest: row), ByteBuffer(), beside: row) }
    }

    /// Writes to all shards at once, and to each in the order of its rows.
    func write(through calls: Calls, version: Int?, pass: UInt64?, then next: @escaping Completion<[Done]>) {
        func send(_ rows: ArraySlice<RowChange>, to shard: Int, then next: @escaping Completion<Done>) {
            guard !rows.isEmpty else { return next(.success(Done())) }
            calls.send(Load(beginningOf: rows), to: .shard(shard), version: version, pass: pass) { result in
                guard let count = result.value(else: next) else { return }
                guard count > 0 else { return next(.failure(.malformed)) }
                send(rows.dropFirst(count), to: shard, then: next)
            }
        }
        let sorted: [[RowChange]] = shards.map { rows in rows.sorted { $0.key.precedes($1.key) } }
        gatherAll(schema.sharding.shards, each: { send(sorted[$0][...], to: $0, then: $1) }, then: next)
    }

    /// Adds a change to the shard of an item or an entry.
    private mutating func add(_ key: ByteBuffer, _ value: ByteBuffer?, beside row: ByteBuffer) {
        let shard = schema.sharding.shard(ofRow: row)
        shards[shard].append(RowChange(key, next: .some(value)))
        byteCount += key.capacity + (value?.capacity ?? 0)
    }
}

/// Sets or removes rows for as long as the step has room, and returns their number.
struct Load: Step {
    static let kind: StepKind = .load
    static let isRead: Bool = false

    private var rows: [RowChange] = []

    init(beginningOf all: ArraySlice<RowChange>) {
        var byteCount: Int = 0
        for row in all where byteCount < TableLimits.pageBytes {
            rows.append(row)
            byteCount += row.byteCount
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { rows = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(rows) }

    func run(in context: StepContext) throws(GroupFailure) -> Int {
        context.addsData = true
        for (count, row) in rows.enumerated() {
            guard context.rows.hasRoom else { return count }
            try row.apply(in: context)
        }
        return rows.count
    }
}
