import StateMachines

extension ByteBuffer {
    /// The maximum length of a sentence in a message, in bytes.
    private static let sentenceByteLimit: Int = 64 << 10

    mutating func writeFlag(_ flag: Bool) {
        writeInteger(flag ? 1 : 0, as: UInt8.self)
    }

    mutating func decodeFlag(_ field: String) throws(DecodingFailure) -> Bool {
        let byte: UInt8 = try decodeInteger(field)
        guard byte <= 1 else { throw .invalid(field) }
        return byte == 1
    }

    /// Writes two flags in one byte. Releases without tables reject it if the second one is set.
    mutating func writeFlags(_ first: Bool, _ second: Bool) {
        writeInteger((first ? 1 : 0) | (second ? 2 : 0), as: UInt8.self)
    }

    mutating func decodeFlags(_ field: String) throws(DecodingFailure) -> (Bool, Bool) {
        let byte: UInt8 = try decodeInteger(field)
        guard byte <= 3 else { throw .invalid(field) }
        return (byte & 1 != 0, byte & 2 != 0)
    }

    mutating func decodeSentence(_ field: String) throws(DecodingFailure) -> String {
        try decodePrefixedString(limit: Self.sentenceByteLimit, field)
    }

    mutating func writeList<Element>(_ list: [Element], _ write: (inout ByteBuffer, Element) -> Void) {
        writeVarint(UInt64(list.count))
        for element in list { write(&self, element) }
    }

    /// Decodes a list. Its memory grows with the elements that are there, not with the count that is claimed.
    mutating func decodeList<Element>(
        limit: Int = .max, _ field: String, _ decode: (inout ByteBuffer) throws(DecodingFailure) -> Element
    ) throws(DecodingFailure) -> [Element] {
        var list: [Element] = []
        for _ in 0..<(try decodeCount(limit: limit, field)) { list.append(try decode(&self)) }
        return list
    }
}
