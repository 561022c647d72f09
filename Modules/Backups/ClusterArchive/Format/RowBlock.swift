import GroupSnapshots
import StateMachines

/// At least one row or removal, in the order of their keys, each key once.
struct RowBlock: Equatable {
    /// What a row takes in memory besides its key and value.
    static let rowOverhead: Int = 48

    let rows: [ChangedRow]

    var firstKey: ByteBuffer { rows[0].key }
    var lastKey: ByteBuffer { rows[rows.count - 1].key }
    var rowBytes: Int { rows.reduce(0) { $0 + $1.footprint - Self.rowOverhead } }

    var content: ByteBuffer {
        var content = ByteBuffer()
        var previous = ByteBuffer()
        content.writeFields(byteLimit: rowBytes + rows.count * 3 * ByteBuffer.varintByteLimit) { writer in
            for row in rows {
                let shared = Self.sharedBytes(previous, row.key)
                var suffix = row.key
                suffix.moveReaderIndex(forwardBy: shared)
                writer.writeVarint(UInt64(shared) << 1 | (row.value == nil ? 1 : 0))
                writer.writePrefixed(suffix)
                if let value = row.value { writer.writePrefixed(value) }
                previous = row.key
            }
        }
        return content
    }

    private static func sharedBytes(_ left: ByteBuffer, _ right: ByteBuffer) -> Int {
        left.withUnsafeReadableBytes { left in
            right.withUnsafeReadableBytes { right in
                let limit = min(left.count, right.count)
                return (0..<limit).first { left[$0] != right[$0] } ?? limit
            }
        }
    }
}

extension RowBlock {
    init(content: ByteBuffer) throws(DecodingFailure) {
        var rest = content
        rows = try rest.decodeFields(Self.decodeRows)
    }

    private static func decodeRows(from reader: inout FieldReader) throws(DecodingFailure) -> [ChangedRow] {
        var rows: [ChangedRow] = []
        var previous = ByteBuffer()
        var footprint = 0
        repeat {
            let head = try reader.decodeCount(limit: previous.readableBytes << 1 | 1, "shared prefix")
            let shared = head >> 1
            let suffix = try reader.decodePrefixed(limit: .max, "key")
            var key = ByteBuffer()
            key.writeFields(byteLimit: shared + suffix.readableBytes) { writer in
                previous.withUnsafeReadableBytes { writer.writeBytes(UnsafeRawBufferPointer(rebasing: $0[..<shared])) }
                writer.writeBytes(suffix)
            }
            guard rows.isEmpty || previous.precedes(key), sharedBytes(previous, key) == shared else {
                throw .invalid("order of keys")
            }
            let row = ChangedRow(key: key, value: head & 1 == 1 ? nil : try reader.decodePrefixed(limit: .max, "value"))
            // Shared prefixes let a few bytes stand for many long keys.
            footprint += row.footprint
            guard footprint <= ArchiveCodec.byteLimit else { throw .tooLarge("block", limit: ArchiveCodec.byteLimit) }
            rows.append(row)
            previous = key
        } while reader.readableBytes > 0
        return rows
    }
}

extension ChangedRow {
    /// The bytes that the row takes in memory.
    package var footprint: Int { key.readableBytes + (value?.readableBytes ?? 0) + RowBlock.rowOverhead }
}
