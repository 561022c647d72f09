/// The tag of an extension field: a field that a later version has added after the end of a message.
///
/// | bytes | field |
/// |---|---|
/// | 1 | tag, from 1; the tags of a message ascend |
/// | 2 | length of the content |
/// | … | content |
///
/// Readers skip unknown tags, so a message can grow without a new protocol version.
@usableFromInline package struct ExtensionTag: RawRepresentable, Hashable, Sendable {
    /// The byte that identifies the field.
    @usableFromInline package let rawValue: UInt8

    /// The bytes that a field takes besides its content.
    @inlinable
    package static var overhead: Int { 3 }

    /// Creates the tag with this byte.
    @inlinable
    package init(rawValue: UInt8) {
        self.rawValue = rawValue
    }
}

extension ByteBuffer {
    /// Writes an extension field, which must come after those with lower tags. Omits the field if `body` writes more
    /// than 65,535 bytes.
    package mutating func writeExtension(_ tag: ExtensionTag, _ body: (inout ByteBuffer) -> Void) {
        let start = writerIndex
        writeFields(byteLimit: ExtensionTag.overhead) { writer in
            writer.writeInteger(tag.rawValue)
            writer.writeInteger(UInt16(0))
        }
        let first = writerIndex
        body(&self)
        guard let byteCount = UInt16(exactly: writerIndex - first) else {
            moveWriterIndex(to: start)
            return
        }
        if byteCount > 0 { setInteger(byteCount, at: start + 1) }
    }

    /// Reads all extension fields up to the end of the buffer. `read` gets each one in a slice of its own and has to
    /// read either all of it or nothing.
    package mutating func decodeExtensions(
        _ message: @autoclosure () -> String,
        _ read: (_ tag: ExtensionTag, _ field: inout ByteBuffer) throws(DecodingFailure) -> Void = {
            (_, _) throws(DecodingFailure) in
        }
    ) throws(DecodingFailure) {
        guard readableBytes > 0 else { return }
        try decodeFields { (reader) throws(DecodingFailure) in
            try reader.decodeExtensions(message()) { (tag, reader) throws(DecodingFailure) in
                var field: ByteBuffer =
                    reader.buffer.getSlice(at: reader.buffer.readerIndex + reader.offset, length: reader.readableBytes)
                    ?? ByteBuffer()
                try read(tag, &field)
                reader.offset += reader.readableBytes - field.readableBytes
            }
        }
    }
}

extension FieldWriter {
    /// Writes an extension field of less than 64 KiB, which must come after those with lower tags.
    @inlinable @inline(__always)
    package mutating func writeExtension(_ tag: ExtensionTag, _ body: (inout FieldWriter) -> Void) {
        writeInteger(tag.rawValue)
        writeWithLength(body)
    }
}

extension FieldReader {
    /// Reads all extension fields up to the end. `read` has to read either all of a field or nothing.
    @inlinable @inline(__always)
    package mutating func decodeExtensions(
        _ message: @autoclosure () -> String,
        _ read: (_ tag: ExtensionTag, _ field: inout FieldReader) throws(DecodingFailure) -> Void
    ) throws(DecodingFailure) {
        var last: UInt8 = 0
        while readableBytes > 0 {
            guard readableBytes >= ExtensionTag.overhead else { throw .invalid(message()) }
            let tag: UInt8 = try decodeInteger(message())
            let byteCount: Int = Int(try decodeInteger(as: UInt16.self, message()))
            guard tag > last, byteCount <= readableBytes else { throw .invalid(message()) }
            last = tag
            let start: Int = offset
            try decodePart(of: byteCount, message()) { (field) throws(DecodingFailure) in
                try read(ExtensionTag(rawValue: tag), &field)
            }
            guard offset == start || offset == start + byteCount else { throw .invalid(message()) }
            offset = start + byteCount
        }
    }
}
