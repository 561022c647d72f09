import StateMachines
import TableItems

/// The row of an item, or of an entry of an index. A reader decodes the item on its own thread.
package struct StoredItem: Equatable, Sendable {
    /// A random number that changes with each write.
    let stamp: UInt64
    /// The size by DynamoDB's rules.
    package let byteCount: Int
    /// The packed `Item`.
    package let bytes: ByteBuffer

    init(_ item: Item, stamp: UInt64) {
        (self.stamp, byteCount, bytes) = (stamp, item.byteCount, item.packed)
    }

    init(_ item: LoadedItem, stamp: UInt64) {
        self.stamp = stamp
        byteCount = item.byteCount
        bytes = item.bytes
    }
}

extension StoredItem: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (stamp, byteCount, bytes) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        let byteLimit = 8 + ByteBuffer.varintByteLimit + ByteBuffer.prefixedByteLimit(bytes.readableBytes)
        buffer.writeFields(byteLimit: byteLimit) { writer in
            writer.writeInteger(stamp)
            writer.writeVarint(UInt64(byteCount))
            writer.writePrefixed(bytes)
        }
    }
}
