import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Writes items and their entries into a draft. Nobody else uses its spaces, so this needs no transaction.
final class DraftLoad {
    private let name: DraftName
    private let drafts: Drafts
    private let completion: Completion<DraftAnswer>
    /// The items that may lack a row.
    private var rest: ArraySlice<Item>
    /// The time until which the current slice is repeated.
    private var deadline: Instant

    init(of items: [Item], into name: DraftName, among drafts: Drafts, then next: @escaping Completion<DraftAnswer>) {
        self.name = name
        self.drafts = drafts
        completion = next
        rest = items[...]
        deadline = drafts.calls.now.advanced(by: drafts.calls.limits.timeout)
    }

    private var calls: Calls { drafts.calls }

    func run() {
        drafts.renew(name) { [self] result in
            guard let (table, version) = result.value(else: completion) else { return }
            do throws(TableError) {
                let errand = Errand(calls, version: version, sharding: table.schema.sharding, deadline: deadline)
                try writeSlice(of: table.schema, for: errand)
            } catch {
                completion(.failure(.failed(.refused(error))))
            }
        }
    }

    /// Writes only some of the items at a time, because their entries can have 25 times their size.
    private func writeSlice(of schema: TableSchema, for errand: Errand) throws(TableError) {
        var later: ArraySlice<Item> = rest
        var changes: [RowChange] = []
        var places: [ByteBuffer] = []
        var byteCount: Int = 0
        while byteCount < 2 * TableLimits.pageBytes, let item = later.popFirst() {
            for (key, value, place) in try rows(of: item, in: schema) {
                changes.append(RowChange(key, next: .some(value)))
                places.append(place)
                byteCount += key.capacity + value.capacity
            }
        }
        gatherAll(errand.shards(of: places)) { part, next in
            let sorted: [RowChange] = part.places.map { changes[$0] }.sorted { $0.key.precedes($1.key) }
            send(sorted[...], to: part.shard, version: errand.version, then: next)
        } then: { [self] (result: Result<[Done], Setback>) in
            if case .failure(.outdated) = result, !errand.isLate { return run() }
            guard result.value(else: completion) != nil else { return }
            rest = later
            deadline = calls.now.advanced(by: calls.limits.timeout)
            if rest.isEmpty { completion(.success(.done)) } else { run() }
        }
    }

    /// Returns the rows of an item, each with the key whose hash chooses its shard.
    private func rows(of item: Item, in schema: TableSchema) throws(TableError)
        -> [(key: ByteBuffer, value: ByteBuffer, place: ByteBuffer)]
    {
        // The item may be older than an index whose key it does not fit.
        var checked: TableSchema = schema
        if !PlantedBug.draftRefusesUnindexedItem.isPlanted { checked.indexes = [] }
        let row: ByteBuffer = RowKeys.row(try ItemChange(.put, item).key(in: checked), in: schema.id)
        let entries = schema.indexes.compactMap { RowKeys.entry(for: item, in: $0, of: schema) }
        var all = ([(row: row, item: item)] + entries).map {
            (key: $0.row, value: StoredItem($0.item, stamp: schema.id).packed, place: $0.row)
        }
        if let expiry = schema.expiry, let seconds = item.seconds(in: expiry.attribute) {
            all.append((RowKeys.key(.expiry, expiry.id, seconds, rest: row), ByteBuffer(), row))
        }
        return all
    }

    private func send(_ rows: ArraySlice<RowChange>, to shard: Int, version: Int, then next: @escaping Completion<Done>)
    {
        guard !rows.isEmpty else { return next(.success(Done())) }
        let fenced: Int? = PlantedBug.lateLoadEntersTable.isPlanted ? nil : version
        calls.send(Load(beginningOf: rows), to: .shard(shard), version: fenced) { [self] result in
            guard let count = result.value(else: next) else { return }
            guard count > 0 else { return next(.failure(.malformed)) }
            send(rows.dropFirst(count), to: shard, version: version, then: next)
        }
    }
}

/// Sets rows of a draft for as long as the step has room, and returns their number.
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
            try row.apply(to: context.rows)
        }
        return rows.count
    }
}
