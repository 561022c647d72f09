import StateMachines
import TableItems

/// A data file, and some or all of its blocks, in the order in which they were written.
package struct DataFile: ArchiveRecord {
    let point: Int
    let id: UInt64
    var blocks: [BlockEntry] = []

    package var name: String { ArchiveNames.dataFile(id, of: point) }

    /// Returns the file with only some of its blocks, or `nil` if none is left.
    func keeping(_ isWanted: (BlockEntry) -> Bool) -> DataFile? {
        let wanted = blocks.filter(isWanted)
        return wanted.isEmpty ? nil : DataFile(point: point, id: id, blocks: wanted)
    }
}

extension DataFile {
    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(point: fields.unpack(), id: fields.unpack(), blocks: fields.unpack())
        guard zip(blocks, blocks.dropFirst()).allSatisfy({ $0.end <= $1.offset }) else {
            throw .invalid("order of blocks")
        }
    }

    package func encode(fields: inout ByteBuffer) { fields.pack(point, id, blocks) }
}

package enum BlockKind: Int, Sendable, Packable {
    /// Rows and removals since the parent. A later block wins.
    case changes = 0
    /// The next rows of a base.
    case slice = 1
}

/// What a manifest says about a block.
struct BlockEntry: ArchiveRecord {
    private static let boundBytes: Int = 64
    private static let sizeLimit: Int = ObjectSize.envelopeLimit

    let part: PartID
    let kind: BlockKind
    let offset: Int
    let storedBytes: Int
    let rowCount: Int
    /// The size of its keys and values.
    let rowBytes: Int
    /// The beginnings of a slice's first and last key. They are empty for changes.
    let lowerBound: ByteBuffer
    let upperBound: ByteBuffer

    var end: Int { offset + storedBytes }

    init(_ block: RowBlock, as kind: BlockKind, of part: PartID, at place: Range<Int>) {
        self.part = part
        self.kind = kind
        offset = place.lowerBound
        storedBytes = place.count
        rowCount = block.rows.count
        rowBytes = block.rowBytes
        lowerBound = kind == .slice ? Self.bound(block.firstKey) : ByteBuffer()
        upperBound = kind == .slice ? Self.bound(block.lastKey) : ByteBuffer()
    }

    init(fields: inout ByteBuffer) throws(DecodingFailure) {
        part = try fields.unpack()
        kind = try fields.unpack()
        offset = try fields.decodeCount(limit: Self.sizeLimit, "offset of a block")
        storedBytes = try fields.decodeCount(limit: Self.sizeLimit, "size of a block")
        rowCount = try fields.decodeCount(limit: Self.sizeLimit, "number of rows")
        rowBytes = try fields.decodeCount(limit: Self.sizeLimit, "size of the rows")
        // An entry outlives its manifest, which a slice of the bytes would keep in memory.
        lowerBound = Self.bound(try fields.unpack())
        upperBound = Self.bound(try fields.unpack())
        guard storedBytes > 0 else { throw .invalid("size of a block") }
    }

    func encode(fields: inout ByteBuffer) {
        fields.pack(part, kind, offset, storedBytes, rowCount, rowBytes, lowerBound, upperBound)
    }

    /// Returns whether a slice can have keys with a prefix.
    func mayHave(_ prefix: ByteBuffer) -> Bool {
        let start = Self.bound(prefix)
        return !upperBound.precedes(start) && (lowerBound.precedes(start) || lowerBound.begins(with: start))
    }

    /// Decodes the block, and checks that it is the one that this entry describes.
    func block(in content: ByteBuffer) throws(DecodingFailure) -> RowBlock {
        let block = try RowBlock(content: content)
        guard self == BlockEntry(block, as: kind, of: part, at: offset..<end) else { throw .invalid("block") }
        return block
    }

    private static func bound(_ key: ByteBuffer) -> ByteBuffer {
        key.readableBytes == 0 ? ByteBuffer() : ByteBuffer(bytes: key.readableBytesView.prefix(boundBytes))
    }
}
