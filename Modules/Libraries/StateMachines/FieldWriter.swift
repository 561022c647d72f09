/// A writer for the fields of a whole structure, into space that was reserved for all of them.
///
/// Every separate write to a `ByteBuffer` checks its storage and capacity again, which costs more than writing most
/// fields. A writer checks them once, in ``NIOCore/ByteBuffer/writeFields(byteLimit:_:)``. Writing more than was
/// reserved is a programming error and traps.
@frozen
@usableFromInline package struct FieldWriter: ~Copyable {
    @usableFromInline let bytes: UnsafeMutableRawBufferPointer
    @usableFromInline var written = 0
    /// The number of bytes that have been written.
    @inlinable
    package var byteCount: Int { written }

    /// Creates a writer over memory that the caller owns and keeps valid while the writer is in use.
    @inlinable
    package init(over bytes: UnsafeMutableRawBufferPointer) {
        self.bytes = bytes
    }

    /// Reserves the next `count` bytes and returns their offset.
    @inlinable @inline(__always)
    mutating func claim(_ count: Int) -> Int {
        let offset = written
        precondition(
            count <= bytes.count &- offset,
            "writing \(count) bytes at offset \(offset) exceeds the reserved \(bytes.count)")
        written = offset &+ count
        return offset
    }

    /// Writes a big-endian integer of fixed width.
    @inlinable @inline(__always)
    package mutating func writeInteger<Value: FixedWidthInteger>(_ value: Value) {
        let offset = claim(MemoryLayout<Value>.size)
        bytes.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Value.self)
    }

    /// Writes an unsigned LEB128 varint: seven bits per byte, the least significant first; 1 to 10 bytes.
    @inlinable @inline(__always)
    package mutating func writeVarint(_ value: UInt64) {
        if value < 0x80 { writeInteger(UInt8(truncatingIfNeeded: value)) } else { writeLongVarint(value) }
    }

    @usableFromInline
    mutating func writeLongVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            writeInteger(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        writeInteger(UInt8(truncatingIfNeeded: rest))
    }

    /// Writes the 16 bytes of a node ID.
    @inlinable
    package mutating func writeNodeID(_ id: NodeID) {
        let offset = claim(NodeID.byteCount)
        bytes.storeBytes(of: id.high.bigEndian, toByteOffset: offset, as: UInt64.self)
        bytes.storeBytes(of: id.low.bigEndian, toByteOffset: offset &+ 8, as: UInt64.self)
    }

    /// Writes bytes without a length.
    @inlinable @inline(__always)
    package mutating func writeBytes(_ source: UnsafeRawBufferPointer) {
        let offset = claim(source.count)
        guard let start = source.baseAddress else { return }
        bytes.baseAddress?.advanced(by: offset).copyMemory(from: start, byteCount: source.count)
    }

    /// Writes a buffer's readable bytes without a length.
    @inlinable
    package mutating func writeBytes(_ source: ByteBuffer) {
        source.withUnsafeReadableBytes { writeBytes($0) }
    }

    /// Writes `count` zero bytes.
    @inlinable
    package mutating func writeZeros(_ count: Int) {
        let offset = claim(count)
        for index in offset..<offset &+ count {
            bytes[index] = 0
        }
    }

    /// Writes bytes, preceded by their length as a varint.
    @inlinable
    package mutating func writePrefixed(_ source: ByteBuffer) {
        writeVarint(UInt64(source.readableBytes))
        writeBytes(source)
    }

    /// Writes text as UTF-8, preceded by its length as a varint.
    @inlinable
    package mutating func writePrefixed(_ text: String) {
        guard !text.isEmpty else { return writeVarint(0) }
        var text = text
        text.withUTF8 { source in
            writeVarint(UInt64(source.count))
            writeBytes(UnsafeRawBufferPointer(source))
        }
    }

    /// Has `body` write less than 64 KiB, and puts their length before them in two bytes.
    @inlinable @inline(__always)
    package mutating func writeWithLength(_ body: (inout FieldWriter) -> Void) {
        let offset: Int = claim(2)
        body(&self)
        setInteger(UInt16(written - offset - 2), at: offset)
    }

    /// Overwrites bytes that were written before with a big-endian integer.
    @inlinable
    package mutating func setInteger<Value: FixedWidthInteger>(_ value: Value, at offset: Int) {
        precondition(
            offset >= 0 && offset <= written &- MemoryLayout<Value>.size,
            "the integer at offset \(offset) exceeds the \(written) bytes written")
        bytes.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Value.self)
    }

    /// Calls `body` with the bytes that were written from `offset` on.
    @inlinable
    package func withBytes<Result>(from offset: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        body(UnsafeRawBufferPointer(rebasing: bytes[offset..<written]))
    }
}

extension ByteBuffer {
    /// Writes fields of at most `byteLimit` bytes in total, for which space is reserved once.
    @inlinable
    package mutating func writeFields(byteLimit: Int, _ body: (inout FieldWriter) -> Void) {
        if capacity == 0 {
            self = ByteBuffer(capacity: byteLimit)
        }
        writeWithUnsafeMutableBytes(minimumWritableBytes: byteLimit) { bytes in
            // The buffer may have more space than was reserved. Limiting the writer makes a wrong `byteLimit` trap
            // always, not only when the buffer happens to be full.
            var writer = FieldWriter(over: UnsafeMutableRawBufferPointer(rebasing: bytes[..<byteLimit]))
            body(&writer)
            return writer.written
        }
    }

    /// Returns the maximum size of `byteCount` bytes with their length prefix.
    @inlinable
    package static func prefixedByteLimit(_ byteCount: Int) -> Int { varintByteLimit + byteCount }
}
