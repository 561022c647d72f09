import Causality
import StateMachines

// Fields that the messages and the manifest share.

extension ByteBuffer {
    /// Writes the number of elements as a varint, and then each of them.
    mutating func writeList<Element>(_ elements: [Element], _ write: (Element, inout ByteBuffer) -> Void) {
        writeVarint(UInt64(elements.count))
        for element in elements { write(element, &self) }
    }

    /// Reads what ``writeList(_:_:)`` wrote. Allocates only for elements that are there.
    mutating func decodeList<Element>(
        limit: Int, _ field: String, _ decode: (inout ByteBuffer) throws(DecodingFailure) -> Element
    ) throws(DecodingFailure) -> [Element] {
        var elements: [Element] = []
        for _ in 0..<(try decodeCount(limit: limit, field)) { elements.append(try decode(&self)) }
        return elements
    }

    mutating func writeBool(_ value: Bool) {
        writeInteger(UInt8(value ? 1 : 0))
    }

    mutating func decodeBool(_ field: String) throws(DecodingFailure) -> Bool {
        try decodeCount(limit: 1, field) == 1
    }

    mutating func decodeGeneration() throws(DecodingFailure) -> ReapGeneration {
        ReapGeneration(try decodeVarint("generation"))
    }
}
