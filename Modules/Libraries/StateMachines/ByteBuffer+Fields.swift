// The fields that all encodings consist of. Integers are big-endian; lengths and counters are LEB128 varints. Every
// read names its field and its limit, so that an error says which field was wrong, and a peer cannot cause a large
// allocation by claiming a large length.
//
// Writers are named `write…`. Readers are named `decode…`, to distinguish them from ByteBuffer's own, which
// return optionals.
//
// Use these for one or two fields. A structure with many fields that is read or written often uses FieldReader
// and FieldWriter.

extension ByteBuffer {
    /// The maximum size of a 64-bit varint in bytes.
    @usableFromInline package static let varintByteLimit = 10

    /// Writes an unsigned LEB128 varint: seven bits per byte, the least significant first; 1 to 10 bytes.
    @inlinable
    package mutating func writeVarint(_ value: UInt64) {
        guard value >= 0x80 else {
            writeInteger(UInt8(truncatingIfNeeded: value))
            return
        }
        // A single write, because each one checks ByteBuffer's storage, which costs more than writing the bytes.
        writeWithUnsafeMutableBytes(minimumWritableBytes: Self.varintByteLimit) { bytes in
            var rest = value
            var count = 0
            while rest >= 0x80 {
                bytes[count] = UInt8(truncatingIfNeeded: rest) | 0x80
                count += 1
                rest >>= 7
            }
            bytes[count] = UInt8(truncatingIfNeeded: rest)
            return count + 1
        }
    }

    /// Returns the number of bytes that ``writeVarint(_:)`` writes for a value.
    @inlinable
    package static func varintByteCount(_ value: UInt64) -> Int {
        (70 - (value | 1).leadingZeroBitCount) / 7
    }

    /// Reads a varint. Rejects one that is longer than its value needs, so that every value has exactly one encoding.
    @inlinable
    package mutating func decodeVarint(_ field: @autoclosure () -> String) throws(DecodingFailure) -> UInt64 {
        try decodeFields { (reader) throws(DecodingFailure) in try reader.decodeVarint(field()) }
    }

    /// Reads a varint of at most `limit`, such as a length or a count.
    @inlinable
    package mutating func decodeCount(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> Int {
        try decodeFields { (reader) throws(DecodingFailure) in try reader.decodeCount(limit: limit, field()) }
    }

    /// Reads a big-endian integer of fixed width.
    @inlinable
    package mutating func decodeInteger<Value: FixedWidthInteger>(
        as type: Value.Type = Value.self, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> Value {
        guard let value = readInteger(as: type) else { throw .truncated(field()) }
        return value
    }

    /// Writes bytes, preceded by their length as a varint.
    @inlinable
    package mutating func writePrefixed(_ bytes: ByteBuffer) {
        writeVarint(UInt64(bytes.readableBytes))
        writeImmutableBuffer(bytes)
    }

    /// Reads length-prefixed bytes, at most `limit`, as a slice of this buffer, without copying.
    @inlinable
    package mutating func decodePrefixed(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> ByteBuffer {
        let count = try decodeCount(limit: limit, field())
        guard let bytes = readSlice(length: count) else { throw .truncated(field()) }
        return bytes
    }

    /// Writes text as UTF-8, preceded by its length as a varint.
    @inlinable
    package mutating func writePrefixed(_ text: String) {
        writeVarint(UInt64(text.utf8.count))
        writeString(text)
    }

    /// Reads length-prefixed text of at most `limit` bytes. Rejects invalid UTF-8.
    @inlinable
    package mutating func decodePrefixedString(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> String {
        try decodeFields { (reader) throws(DecodingFailure) in
            try reader.decodePrefixedString(limit: limit, field())
        }
    }

    /// Writes the 16 bytes of a node ID.
    @inlinable
    package mutating func writeNodeID(_ id: NodeID) {
        writeMultipleIntegers(id.high, id.low)
    }

    /// Returns the node ID at an index without moving the reader index, or `nil` if there are fewer than 16 bytes.
    @inlinable
    package func getNodeID(at index: Int) -> NodeID? {
        guard let (high, low) = getMultipleIntegers(at: index, as: (UInt64, UInt64).self) else { return nil }
        return NodeID(high: high, low: low)
    }

    /// Reads the 16 bytes of a node ID.
    @inlinable
    package mutating func decodeNodeID(_ field: @autoclosure () -> String) throws(DecodingFailure) -> NodeID {
        guard let (high, low) = readMultipleIntegers(as: (UInt64, UInt64).self) else { throw .truncated(field()) }
        return NodeID(high: high, low: low)
    }

    /// Throws if bytes follow the end of a message, so that every message has exactly one encoding.
    @inlinable
    package func decodeEnd(_ field: @autoclosure () -> String) throws(DecodingFailure) {
        guard readableBytes == 0 else { throw .invalid(field()) }
    }
}
