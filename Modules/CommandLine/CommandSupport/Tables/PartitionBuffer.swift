import DynamoProtocol
import GroupSnapshots
import StateMachines

/// Converts the rows of a snapshot into items. It keeps back the last partition key of each batch, so that a scan can
/// take over at any time, and that key's items are still of one instant.
struct PartitionBuffer {
    /// More than the packed items of one page of a scan take.
    private static let byteLimit: Int = 4 << 20

    private let keyNames: [String]
    private var rows: [ChangedRow] = []
    /// The place after the items that were returned.
    private(set) var cursor: ScanCursor

    init(keyNames: [String]) {
        self.keyNames = keyNames
        cursor = ScanCursor(keyNames: keyNames)
    }

    /// Returns the hash of the partition key, with which the key of a row begins.
    static func hash(in key: ByteBuffer) -> UInt32 { key.getInteger(at: key.readerIndex) ?? 0 }

    /// Adds the rows before a key, which is `nil` at the end, and returns the items to keep.
    mutating func advance(over batch: [ChangedRow], to next: ByteBuffer?) throws -> [JSONSlice] {
        rows += batch
        let open = next.map(Self.hash(in:))
        let end = rows.firstIndex { Self.hash(in: $0.key) == open } ?? rows.count
        let openBytes: Int = rows[end...].reduce(0) { $0 + ($1.value?.readableBytes ?? 0) }
        let count = openBytes > Self.byteLimit ? rows.count : end
        let items = try rows.prefix(count).compactMap(\.value).map {
            JSONSlice(bytes: try CopyJSON.item(packed: $0)[...])
        }
        rows.removeFirst(count)
        if let last = items.last { cursor.move(past: last, endingPartition: count == end) }
        return items
    }
}
