import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The changes that some ``Work`` asks for, from the rows as they are. Drafting changes nothing.
struct WriteDraft {
    /// As in DynamoDB, a time more than five years ago is taken for a mistake, and deletes nothing.
    private static let oldestExpiry: UInt64 = 5 * 365 * 86_400

    private(set) var own: [RowChange] = []
    /// The entries that belong into other shards.
    private(set) var foreign: [RowChange] = []
    private(set) var results: [ActionResult] = []
    /// The intents in the way, with the places of their actions. If there are any, all else is void.
    private(set) var obstacles: [(place: Int, held: Intents.Held)] = []
    /// The size of the items of the actions: for each, the larger of before and after.
    private(set) var itemBytes: Int = 0
    private var entryBytes: Int = 0
    private let context: StepContext
    private let isSole: Bool

    /// Drafts some work, which may be the sole part of its write.
    init(_ work: Work, isSole: Bool, in context: StepContext) throws(GroupFailure) {
        (self.context, self.isSole) = (context, isSole)
        switch work {
        case .items(let schemas, let actions):
            if !(isSole && PlantedBug.writePassesIntent.isPlanted) { try findObstacles(on: actions.map(\.row)) }
            for action in actions where obstacles.isEmpty && itemBytes <= TableLimits.transactionBytes {
                results.append(try add(action, in: schemas[action.table]))
            }
        case .entries(let changes):
            try findObstacles(on: changes.map(\.key))
            // A page that is lost has to fail the write now, and not its resolution.
            for change in changes { _ = try context.rows.value(for: change.key) }
            own = changes
        case .backfill(let schema, let row):
            results = [.done(report: try backfill(schema, from: row).packed)]
        case .expire(let schema):
            results = [.done(report: try expire(schema).packed)]
        case .series(let series):
            try findObstacles(on: [series.row])
            if obstacles.isEmpty { results = [.done(report: try add(series).packed)] }
        }
    }

    private mutating func findObstacles(on rows: [ByteBuffer]) throws(GroupFailure) {
        for (place, row) in rows.enumerated() {
            if let intent = try context.intents.intent(on: row) { obstacles.append((place, (row, intent))) }
        }
    }

    private mutating func add(_ action: Work.Action, in schema: TableSchema) throws(GroupFailure) -> ActionResult {
        let stored: StoredItem? = try context.value(for: action.row)
        itemBytes += stored?.byteCount ?? 0
        guard let change = action.change else {
            own.append(RowChange(action.row, next: nil))
            return .done(report: stored.packed)
        }
        let old: Item? = if let stored { try Item(stored: stored.bytes) } else { nil }
        let (new, report): (Item?, ByteBuffer)
        do { (new, report) = try change.apply(to: old, in: schema) } catch { return .rejected(error) }
        guard !change.isCheck else {
            if !PlantedBug.checkLeavesNoIntent.isPlanted { own.append(RowChange(action.row, next: nil)) }
            return .done(report: report)
        }
        let next: StoredItem? = new.map { StoredItem($0, stamp: context.rows.seed) }
        own.append(RowChange(action.row, next: .some(next?.packed)))
        itemBytes += max((next?.byteCount ?? 0) - (stored?.byteCount ?? 0), 0)
        if let note = ChangeNote(from: old, to: new, in: schema) { add([note.packed], on: action.row, in: schema) }
        if new != nil || isSole || !PlantedBug.transactionLeavesEntries.isPlanted {
            changeEntries(of: action.row, from: old, to: new, in: schema)
        }
        return .done(report: report)
    }

    /// Nobody can see the item between two of the writes, so only its last state gets a row and entries.
    private mutating func add(_ series: Series) throws(GroupFailure) -> Series.Report {
        let applied = try series.apply(in: context)
        guard applied.report.contains(where: { $0?.report != nil }) else { return applied.report }
        let next = applied.new.map { StoredItem($0, stamp: context.rows.seed) }
        own.append(RowChange(series.row, next: .some(next?.packed)))
        changeEntries(of: series.row, from: applied.old, to: applied.new, in: series.schema)
        add(
            PlantedBug.seriesLeavesOneNote.isPlanted ? applied.notes.suffix(1) : applied.notes, on: series.row,
            in: series.schema)
        return applied.report
    }

    /// Stops before the first intent, whose writer may not know of the index, and whose item may not exist yet.
    private mutating func backfill(_ schema: TableSchema, from start: ByteBuffer) throws(GroupFailure) -> ByteBuffer? {
        let rest: KeyRange = RowKeys.all(.item, in: schema.id).from(start)
        let held: Intents.Held? = try context.intents.all(on: rest, limit: 1).first
        if let held, held.row == start {
            if PlantedBug.backfillSkipsIntents.isPlanted { return rest.after(start, isReversed: false).start }
            obstacles = [(0, held)]
            return nil
        }
        var (next, count): (ByteBuffer?, Int) = (held?.row, 0)
        try context.scan(next.map(rest.before) ?? rest) { row, value throws(GroupFailure) in
            guard hasRoom(after: count) else {
                next = row
                return false
            }
            let (item, before): (Item, Int) = (try item(in: value), entryBytes)
            changeEntries(of: row, from: nil, to: item, in: schema)
            if entryBytes > before { own.append(RowChange(row, next: nil)) }
            count += 1
            return true
        }
        return next
    }

    private mutating func expire(_ schema: TableSchema) throws(GroupFailure) -> Bool {
        guard let expiry = schema.expiry else { return false }
        let now: UInt64 = context.certainTime / 1000
        var count: Int = 0
        try context.scan(RowKeys.all(.expiry, in: expiry.id).before(RowKeys.key(.expiry, expiry.id, now))) {
            key, _ throws(GroupFailure) in
            let (time, row): (UInt64, ByteBuffer) = (RowKeys.number(1, in: key), RowKeys.rest(of: key, afterNumbers: 2))
            guard try context.intents.intent(on: row) == nil else { return true }
            if time + Self.oldestExpiry > now, let value = try context.rows.value(for: row) {
                own.append(RowChange(row, next: .some(nil)))
                let old = try item(in: value)
                changeEntries(of: row, from: old, to: nil, in: schema)
                if let note = ChangeNote(from: old, to: nil, isExpiry: true, in: schema),
                    !PlantedBug.expiryLeavesNoNote.isPlanted
                {
                    add([note.packed], on: row, in: schema)
                }
            } else {
                own += [RowChange(row, next: nil), RowChange(key, next: .some(nil), isEntry: true)]
            }
            count += 1
            return hasRoom(after: count)
        }
        return !hasRoom(after: count)
    }

    private func hasRoom(after count: Int) -> Bool {
        count < context.limits.batchItems && itemBytes + entryBytes < TableLimits.pageBytes
    }

    private mutating func item(in value: ByteBuffer) throws(GroupFailure) -> Item {
        let stored: StoredItem = try StoredItem(stored: value)
        itemBytes += stored.byteCount
        return try Item(stored: stored.bytes)
    }

    /// Adds what follows from the change of an item for its indexes and its time to live.
    private mutating func changeEntries(of row: ByteBuffer, from old: Item?, to new: Item?, in schema: TableSchema) {
        for index in schema.indexes {
            let before = RowKeys.entry(for: old, in: index, of: schema)
            let after = RowKeys.entry(for: new, in: index, of: schema)
            guard before?.item != after?.item else { continue }
            let shard: Int = schema.sharding.shard(ofRow: row)
            if let after {
                let value: ByteBuffer = StoredItem(after.item, stamp: context.rows.seed).packed
                addEntry(after.row, value, isOwn: schema.sharding.shard(ofRow: after.row) == shard)
            }
            if let before, before.row != after?.row || PlantedBug.entryRemovalWinsTie.isPlanted {
                entryBytes += before.item.byteCount
                addEntry(before.row, nil, isOwn: schema.sharding.shard(ofRow: before.row) == shard)
            }
        }
        guard let expiry = schema.expiry else { return }
        let (before, after): (UInt64?, UInt64?) = (
            old?.seconds(in: expiry.attribute), new?.seconds(in: expiry.attribute)
        )
        guard before != after else { return }
        if let before { addEntry(RowKeys.key(.expiry, expiry.id, before, rest: row), nil, isOwn: true) }
        if let after { addEntry(RowKeys.key(.expiry, expiry.id, after, rest: row), ByteBuffer(), isOwn: true) }
    }

    private mutating func add(_ notes: [ByteBuffer], on row: ByteBuffer, in schema: TableSchema) {
        guard let stream = schema.stream?.id else { return }
        own += notes.enumerated().map { Outbox.change(adding: $1, on: row, place: $0, to: stream) }
    }

    private mutating func addEntry(_ key: ByteBuffer, _ value: ByteBuffer?, isOwn: Bool) {
        entryBytes += key.readableBytes + (value?.readableBytes ?? 0)
        let change: RowChange = RowChange(key, next: .some(value), isEntry: true)
        if isOwn { own.append(change) } else { foreign.append(change) }
    }
}
