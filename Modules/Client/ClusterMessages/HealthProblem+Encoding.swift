import StateMachines

// In a node's statistics: the number of problems, then the kind and the message of each, with their lengths.
extension [HealthProblem] {
    private static let countLimit = 16
    private static let textByteLimit = 2048

    /// Writes the first problems, and shortens their texts to the limit.
    package func encode(into buffer: inout ByteBuffer) {
        let listed = prefix(Self.countLimit)
        buffer.writeNumber(listed.count)
        for text in listed.flatMap({ [$0.kind, $0.message] }) {
            // A scalar takes at most four bytes.
            let fits = text.utf8.count <= Self.textByteLimit
            buffer.writePrefixed(fits ? text : String(text.unicodeScalars.prefix(Self.textByteLimit / 4)))
        }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = []
        for _ in 0..<(try buffer.decodeCount(limit: Self.countLimit, "problems")) {
            let kind = try buffer.decodePrefixedString(limit: Self.textByteLimit, "the kind of a problem")
            let message = try buffer.decodePrefixedString(limit: Self.textByteLimit, "a problem")
            append(HealthProblem(kind: kind, message: message))
        }
    }
}
