/// A reader for the fields of a whole structure, which accesses the buffer's storage only once.
///
/// Every separate read of a `ByteBuffer` accesses its storage again, which costs more than reading most fields. A
/// reader accesses it once, in ``NIOCore/ByteBuffer/decodeFields(_:)``. It checks every read against the bytes that are
/// left: truncated or invalid input throws a ``DecodingFailure`` and never traps.
@frozen
@usableFromInline package struct FieldReader: ~Copyable {
    @usableFromInline let buffer: ByteBuffer
    /// The buffer's readable bytes, up to the end of the part that is being read.
    @usableFromInline var bytes: UnsafeRawBufferPointer
    /// The number of bytes that have been read.
    @usableFromInline var offset = 0

    @inlinable
    init(_ bytes: UnsafeRawBufferPointer, of buffer: ByteBuffer) {
        self.bytes = bytes
        self.buffer = buffer
    }

    /// The number of bytes that have not been read.
    @inlinable
    package var readableBytes: Int { bytes.count &- offset }

    /// Reads a varint. Rejects one that is longer than its value needs, so that every value has exactly one encoding.
    @inlinable
    package mutating func decodeVarint(_ field: @autoclosure () -> String) throws(DecodingFailure) -> UInt64 {
        guard offset < bytes.count else { throw .truncated(field()) }
        let first = bytes[offset]
        offset &+= 1
        // Most varints have one byte.
        guard first >= 0x80 else { return UInt64(first) }
        return try decodeRest(behind: first, field)
    }

    /// Reads the rest of a varint after its first byte.
    @usableFromInline
    mutating func decodeRest(behind first: UInt8, _ field: () -> String) throws(DecodingFailure) -> UInt64 {
        var value = UInt64(first & 0x7f)
        var shift: UInt64 = 7
        while true {
            guard offset < bytes.count else { throw .truncated(field()) }
            let byte = bytes[offset]
            offset &+= 1
            let bits = UInt64(byte & 0x7f)
            guard shift < 63 || bits <= 1 else { throw .invalid(field()) }
            value |= bits << shift
            if byte & 0x80 == 0 {
                guard byte != 0 else { throw .invalid(field()) }
                return value
            }
            shift += 7
            guard shift <= 63 else { throw .invalid(field()) }
        }
    }

    /// Reads a varint of at most `limit`, such as a length or a count.
    @inlinable
    package mutating func decodeCount(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> Int {
        let value = try decodeVarint(field())
        guard value <= UInt64(limit) else { throw .tooLarge(field(), limit: limit) }
        return Int(value)
    }

    /// Reads a big-endian integer of fixed width.
    @inlinable
    package mutating func decodeInteger<Value: FixedWidthInteger>(
        as type: Value.Type = Value.self, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> Value {
        guard readableBytes >= MemoryLayout<Value>.size else { throw .truncated(field()) }
        let value = Value(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Value.self))
        offset &+= MemoryLayout<Value>.size
        return value
    }

    /// Reads length-prefixed bytes, at most `limit`, as a slice of the buffer, without copying.
    @inlinable
    package mutating func decodePrefixed(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> ByteBuffer {
        let count = try decodeCount(limit: limit, field())
        guard let slice = buffer.getSlice(at: buffer.readerIndex &+ offset, length: count) else {
            throw .truncated(field())
        }
        offset &+= count
        return slice
    }

    /// Reads length-prefixed text of at most `limit` bytes. Rejects invalid UTF-8.
    @inlinable
    package mutating func decodePrefixedString(
        limit: Int, _ field: @autoclosure () -> String
    ) throws(DecodingFailure) -> String {
        let count = try decodeCount(limit: limit, field())
        guard count > 0 else { return "" }
        guard count <= readableBytes else { throw .truncated(field()) }
        guard let text = text(count) else { throw .invalid(field()) }
        offset &+= count
        return text
    }

    /// Returns the next `count` bytes as text, or `nil` if they are not valid UTF-8. The caller has checked that they
    /// exist.
    @usableFromInline
    func text(_ count: Int) -> String? {
        // Decoding replaces invalid UTF-8, so the result is compared with the input. Validating first is slower,
        // because the standard library does it generically for any encoding.
        let bytes = UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
        let text = String(decoding: bytes, as: UTF8.self)
        return bytes.allSatisfy { $0 < 0x80 } || text.utf8.elementsEqual(bytes) ? text : nil
    }

    /// Reads the 16 bytes of a node ID.
    @inlinable
    package mutating func decodeNodeID(_ field: @autoclosure () -> String) throws(DecodingFailure) -> NodeID {
        guard readableBytes >= NodeID.byteCount else { throw .truncated(field()) }
        let high = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        let low = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: offset &+ 8, as: UInt64.self))
        offset &+= NodeID.byteCount
        return NodeID(high: high, low: low)
    }

    /// Has `body` read from the next `byteCount` bytes, as if nothing followed them.
    @inlinable @inline(__always)
    package mutating func decodePart<Value>(
        of byteCount: Int, _ field: @autoclosure () -> String,
        _ body: (inout FieldReader) throws(DecodingFailure) -> Value
    ) throws(DecodingFailure) -> Value {
        guard byteCount >= 0, byteCount <= readableBytes else { throw .truncated(field()) }
        let whole: UnsafeRawBufferPointer = bytes
        bytes = UnsafeRawBufferPointer(rebasing: whole[..<(offset &+ byteCount)])
        defer { bytes = whole }
        return try body(&self)
    }

    /// Throws if bytes follow the end of a message, so that every message has exactly one encoding.
    @inlinable
    package func decodeEnd(_ field: @autoclosure () -> String) throws(DecodingFailure) {
        guard readableBytes == 0 else { throw .invalid(field()) }
    }
}

extension ByteBuffer {
    /// Reads fields with a single access to the storage, and advances the reader index past them. If `body` throws, the
    /// reader index does not move.
    @inlinable
    package mutating func decodeFields<Value>(
        _ body: (inout FieldReader) throws(DecodingFailure) -> Value
    ) throws(DecodingFailure) -> Value {
        let buffer = self
        var byteCount = 0
        let value = try buffer.withUnsafeReadableBytes { (bytes) throws(DecodingFailure) in
            var reader = FieldReader(bytes, of: buffer)
            let value = try body(&reader)
            byteCount = reader.offset
            return value
        }
        moveReaderIndex(forwardBy: byteCount)
        return value
    }
}
