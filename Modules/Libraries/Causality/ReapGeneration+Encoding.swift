import StateMachines

extension ReapGeneration {
    /// The maximum size of the extension field in bytes.
    @inlinable
    package static var fieldByteLimit: Int { ExtensionTag.overhead + ByteBuffer.varintByteLimit }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in try ReapGeneration(decoding: &reader) }
    }

    package init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        self.init(try reader.decodeVarint("generation"))
        // Counting never gets this far, and near the end of the range a round could not advance.
        guard number < 1 << 62 else { throw .invalid("generation") }
    }

    /// Writes the extension field, except for the first generation.
    package func encodeField(into writer: inout FieldWriter) {
        if self != .first { writer.writeExtension(.generation) { $0.writeVarint(number) } }
    }
}
