import RowGroups
import StateMachines
import TableItems

/// Reads items or entries of a shard, each with the intent that would change it.
enum Read: Step {
    typealias Limit = (itemCount: Int, byteCount: Int)

    struct Row {
        var item: StoredItem?
        /// The attempt that changes the row, and what that would leave.
        var writer: Attempt?
        var next: StoredItem?
    }

    struct Answer {
        var rows: [Row] = []
        /// The last key that the rows cover, if a limit has ended them.
        var last: ByteBuffer?
    }

    /// One row for each key.
    case keys([ByteBuffer])
    /// With a schema, the rows are entries of a local index, and their items are wanted.
    case range(KeyRange, isReversed: Bool, limit: Limit, itemsOf: TableSchema?)

    static let kind: StepKind = .read
    static let isRead: Bool = true

    func outputSizes(_ limits: TableLimits) -> ClosedRange<Int> {
        switch self {
        case .keys(let keys): limits.outputSizes(ofItems: keys.count)
        // Three of the largest items fill a page. Small ones take more, because each has a stamp.
        case .range(_, _, let limit, _): limits.smallOutputBytes...min(limit.itemCount, 4) * limits.largeOutputBytes
        }
    }

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        switch self {
        case .keys(let keys):
            var (answer, byteCount): (Answer, Int) = (Answer(), 0)
            for key in keys where answer.last == nil {
                let row: Row = try Self.row(key, in: context)
                answer.rows.append(row)
                byteCount += row.item?.byteCount ?? 0
                if byteCount > TableLimits.transactionBytes { answer.last = key }
            }
            return answer
        case .range(let range, let isReversed, let limit, let schema):
            return try Self.read(range, isReversed: isReversed, limit: limit, itemsOf: schema, in: context)
        }
    }

    private static func read(
        _ range: KeyRange, isReversed: Bool, limit: Limit, itemsOf schema: TableSchema?, in context: StepContext
    )
        throws(GroupFailure) -> Answer
    {
        var (answer, byteCount): (Answer, Int) = (Answer(), 0)
        func add(_ key: ByteBuffer, _ value: ByteBuffer?, _ intent: Intent?) throws(GroupFailure) -> Bool {
            var row: Row = try Row(value, intent)
            if let schema { row = try item(for: row, of: schema, in: context) }
            answer.rows.append(row)
            byteCount += max(row.item?.byteCount ?? 0, row.next?.byteCount ?? 0)
            if answer.rows.count >= limit.itemCount || byteCount >= limit.byteCount { answer.last = key }
            return answer.last == nil
        }
        // The next intent is the last.
        var held: [Intents.Held] = try context.intents.all(on: range)
        if !isReversed { held.reverse() }
        try context.scan(range, isReversed: isReversed, expecting: limit.itemCount) { key, value throws(GroupFailure) in
            while let new = held.last?.row, new.precedes(key, isReversed: isReversed) {
                guard try add(new, nil, held.removeLast().intent) else { return false }
            }
            return try add(key, value, held.last?.row == key ? held.removeLast().intent : nil)
        }
        while answer.last == nil, let new = held.popLast() { _ = try add(new.row, nil, new.intent) }
        return answer
    }

    private static func row(_ key: ByteBuffer, in context: StepContext) throws(GroupFailure) -> Row {
        try Row(context.rows.value(for: key), context.intents.intent(on: key))
    }

    /// Returns the item of an entry, as far as the entry exists. An attempt that changes the entry holds the item too.
    private static func item(for entry: Row, of schema: TableSchema, in context: StepContext) throws(GroupFailure)
        -> Row
    {
        guard let stored = entry.item ?? entry.next, let key = try schema.key.key(of: Item(stored: stored.bytes)) else {
            return Row()
        }
        var row: Row = try row(RowKeys.row(key, in: schema.id), in: context)
        if entry.item == nil { row.item = nil }
        if entry.writer != nil, entry.next == nil { row.next = nil }
        return row
    }

    /// Returns whether an encoded step is one of ``keys(_:)``.
    static func isOfKeys(_ step: ByteBuffer) -> Bool {
        var rest: ByteBuffer = step
        return (try? Bool(decoding: &rest)) == false
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self =
            try buffer.unpack()
            ? .range(
                buffer.unpack(), isReversed: buffer.unpack(), limit: (buffer.unpack(), buffer.unpack()),
                itemsOf: buffer.unpack())
            : .keys(buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .keys(let keys): buffer.pack(false, keys)
        case .range(let range, let isReversed, let limit, let schema):
            buffer.pack(true, range, isReversed, limit.itemCount, limit.byteCount, schema)
        }
    }
}

extension Read.Row: Packable {
    fileprivate init(_ value: ByteBuffer?, _ intent: Intent?) throws(GroupFailure) {
        if let value { item = try StoredItem(stored: value) }
        guard let intent, let change = intent.next else { return }
        writer = intent.attempt
        if let change { next = try StoredItem(stored: change) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (item, writer, next) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        item.encode(into: &buffer)
        writer.encode(into: &buffer)
        next.encode(into: &buffer)
    }
}

extension Read.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (rows, last) = try (buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        rows.encode(into: &buffer)
        last.encode(into: &buffer)
    }
}
