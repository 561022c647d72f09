import PlantedBugs
import StateMachines
import TableItems

/// A packed item from a restore, which its table can have. It keeps its bytes, so that it is not packed again.
struct LoadedItem {
    /// More than the largest item takes. It bounds the memory for decoding.
    private static let packedByteLimit: Int = 3 * Item.byteLimit
    private static let tooLarge: TableError = .validation("Item size has exceeded the maximum allowed size")

    let item: Item
    let bytes: ByteBuffer
    /// The size by DynamoDB's rules.
    let byteCount: Int
    let row: ByteBuffer

    /// Checks an item. It may be older than an index whose key it does not fit.
    init(_ bytes: ByteBuffer, in schema: TableSchema) throws(TableError) {
        guard bytes.readableBytes <= Self.packedByteLimit else { throw Self.tooLarge }
        guard let item = try? Item(packed: bytes), Self.hasValidTexts(.map(item)) else {
            throw TableError(.serialization, "An item for the table \(schema.name) is malformed")
        }
        if PlantedBug.draftRefusesUnindexedItem.isPlanted { _ = try ItemChange(.put, item).key(in: schema) }
        self.item = item
        self.bytes = bytes
        row = RowKeys.row(try schema.key.checkedKey(of: item), in: schema.id)
        byteCount = item.byteCount
        guard byteCount <= Item.byteLimit else { throw Self.tooLarge }
    }

    /// Checks what the decoder of stored items takes for granted. Replies copy these bytes into JSON.
    private static func hasValidTexts(_ value: Value) -> Bool {
        switch value {
        case .string(let text): isUTF8(text)
        case .list(let values): values.allSatisfy(hasValidTexts)
        case .set(let set): set.members.allSatisfy(hasValidTexts)
        case .map(let item): item.attributes.allSatisfy { isName($0.name) && hasValidTexts($0.value) }
        case .number, .binary, .boolean, .null: true
        }
    }

    private static func isName(_ name: ByteBuffer) -> Bool { (try? Item.check(name: name)) != nil && isUTF8(name) }

    private static func isUTF8(_ text: ByteBuffer) -> Bool {
        text.withUnsafeReadableBytes { bytes in
            let bits: UInt8 = bytes.reduce(0, |)
            return bits < 0x80 || String(validating: bytes, as: UTF8.self) != nil
        }
    }
}
