import Causality
import Coordinator
import StateMachines

// The fields that the messages of this module share. Its page has their layout.

extension ByteBuffer {
    /// The most entries that a list in a message may have.
    static let listLimit: Int = 1 << 14

    mutating func write<Value>(optional value: Value?, _ body: (inout ByteBuffer, Value) -> Void) {
        writeFlag(value != nil)
        if let value { body(&self, value) }
    }

    mutating func decodeOptional<Value>(
        _ field: String, _ body: (inout ByteBuffer) throws(DecodingFailure) -> Value
    ) throws(DecodingFailure) -> Value? {
        try decodeFlag(field) ? try body(&self) : nil
    }

    mutating func write<Value>(list: [Value], _ body: (inout ByteBuffer, Value) -> Void) {
        writeNumber(list.count)
        for value in list { body(&self, value) }
    }

    mutating func decodeList<Value>(
        _ field: String, limit: Int = listLimit, _ body: (inout ByteBuffer) throws(DecodingFailure) -> Value
    ) throws(DecodingFailure) -> [Value] {
        var list: [Value] = []
        for _ in 0..<(try decodeCount(limit: limit, field)) { list.append(try body(&self)) }
        return list
    }

    /// Decodes a key, a prefix, or the bound of a range, which may be a key with one more byte.
    mutating func decodeBound() throws(DecodingFailure) -> ByteBuffer {
        try decodePrefixed(limit: RequestLimits.keyBytes + 1, "key")
    }

    mutating func write(bound: ByteBuffer?) { write(optional: bound) { $0.writePrefixed($1) } }

    mutating func decodeOptionalBound() throws(DecodingFailure) -> ByteBuffer? {
        try decodeOptional("key") { (buffer) throws(DecodingFailure) in try buffer.decodeBound() }
    }

    mutating func write(_ states: [KeyState]) {
        write(list: states) { buffer, state in
            buffer.writePrefixed(state.key)
            state.object.encode(into: &buffer)
        }
    }

    mutating func decodeStates() throws(DecodingFailure) -> [KeyState] {
        try decodeList("keys") { (buffer) throws(DecodingFailure) in
            KeyState(key: try buffer.decodeBound(), object: try Object(decoding: &buffer))
        }
    }

    mutating func decodeDoubt() throws(DecodingFailure) -> LogDoubt {
        guard let doubt = LogDoubt(rawValue: try decodeInteger("doubt")) else { throw .invalid("doubt") }
        return doubt
    }

    mutating func decodeGeneration() throws(DecodingFailure) -> ReapGeneration {
        ReapGeneration(UInt64(try decodeCount(limit: 1 << 62, "generation")))
    }
}
