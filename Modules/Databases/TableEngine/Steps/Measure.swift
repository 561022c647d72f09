import RowGroups
import StateMachines
import TableItems

/// Counts the rows of some spaces. The first ones are a sample for their size, since they are ordered by a hash.
struct Measure: Step {
    static let kind: StepKind = .measure
    static let isRead: Bool = true

    let spaces: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> [TableSize] {
        try spaces.map { space throws(GroupFailure) in
            let count: Int = try context.rows.count(in: RowKeys.all(.item, in: space))
            var sample: TableSize = TableSize()
            try context.scan(RowKeys.all(.item, in: space), expecting: 1) { _, value throws(GroupFailure) in
                sample.itemCount += 1
                sample.byteCount += try StoredItem(stored: value).byteCount
                return sample.itemCount < 63 && sample.byteCount < 16 << 10
            }
            return TableSize(
                itemCount: count, byteCount: sample.byteCount * count / max(sample.itemCount, 1),
                intentCount: try context.rows.count(in: Intents.keys(on: RowKeys.all(.item, in: space))))
        }
    }

    /// Measures a shard, and also the receipts of the first space.
    func send(to shard: Int, by calls: Calls, then next: @escaping Completion<[TableSize]>) {
        calls.send(MeasureWithReceipts(items: self), to: .shard(shard)) { next($0.map(\.sizes)) }
    }
}

/// Does the same as ``Measure``, and adds the bytes of the receipts of the first space.
struct MeasureWithReceipts: Step {
    struct Answer {
        var sizes: [TableSize]
    }

    static let kind: StepKind = .measureWithReceipts
    static let isRead: Bool = true

    let items: Measure

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        var sizes = try items.run(in: context)
        if let table = items.spaces.first {
            sizes[0].receiptBytes = try ReceiptTally(space: table, context: context).byteCount()
        }
        return Answer(sizes: sizes)
    }
}

extension MeasureWithReceipts {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { items = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(items) }
}

extension MeasureWithReceipts.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        sizes = try buffer.unpack()
        if !sizes.isEmpty { sizes[0].receiptBytes = try Int(decoding: &buffer) }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(sizes)
        if let bytes = sizes.first?.receiptBytes { buffer.pack(bytes) }
    }
}

extension Measure {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { spaces = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(spaces) }
}

extension TableSize: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (itemCount, byteCount, intentCount) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }
    package func encode(into buffer: inout ByteBuffer) { buffer.pack(itemCount, byteCount, intentCount) }
}
