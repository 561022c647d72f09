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
        writeFields(byteLimit: 3) { writer in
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
        var last: UInt8 = 0
        while readableBytes > 0 {
            guard let (tag, byteCount) = readMultipleIntegers(as: (UInt8, UInt16).self), tag > last,
                var field = readSlice(length: Int(byteCount))
            else { throw .invalid(message()) }
            last = tag
            try read(ExtensionTag(rawValue: tag), &field)
            guard field.readableBytes == 0 || field.readableBytes == Int(byteCount) else { throw .invalid(message()) }
        }
    }
}
