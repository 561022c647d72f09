import StateMachines

extension ReapGeneration {
    /// The maximum size of the extension field in bytes.
    @inlinable
    package static var fieldByteLimit: Int { 3 + ByteBuffer.varintByteLimit }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(try buffer.decodeVarint("generation"))
        // Counting never gets this far, and near the end of the range a round could not advance.
        guard number < 1 << 62 else { throw .invalid("generation") }
    }

    /// Writes the extension field, except for the first generation.
    package func encodeField(into buffer: inout ByteBuffer) {
        if self != .first { buffer.writeExtension(.generation) { $0.writeVarint(number) } }
    }
}
