import StateMachines

/// A value with one binary encoding, for the rows of tables and the programs that work on them.
///
/// An `Int` is a varint, a `UInt64` has 8 bytes, a flag 1. Bytes, text and lists begin with their length, and an
/// optional value with a flag.
@usableFromInline
package protocol Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure)
    func encode(into buffer: inout ByteBuffer)
}

extension Packable {
    /// Decodes a value that fills some bytes.
    @inlinable package init(packed bytes: ByteBuffer) throws(DecodingFailure) {
        var rest: ByteBuffer = bytes
        try self.init(decoding: &rest)
        try rest.decodeEnd("end")
    }

    @inlinable package var packed: ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(capacity: 256)
        encode(into: &bytes)
        return bytes
    }
}

extension ByteBuffer: Packable {
    @usableFromInline package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodePrefixed(limit: .max, "bytes")
    }

    @usableFromInline package func encode(into buffer: inout ByteBuffer) { buffer.writePrefixed(self) }

    /// The compiler does not specialize a parameter pack, so code that runs for each row calls `encode` itself.
    @inlinable package mutating func pack<each Value: Packable>(_ values: repeat each Value) {
        repeat (each values).encode(into: &self)
    }

    @inlinable package mutating func unpack<Value: Packable>() throws(DecodingFailure) -> Value {
        try Value(decoding: &self)
    }
}

extension Int: Packable {
    @usableFromInline package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        // Sums of such numbers cannot overflow.
        self = try buffer.decodeCount(limit: 1 << 48, "number")
    }

    @usableFromInline package func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(UInt64(clamping: Swift.min(self, 1 << 48)))
    }
}

extension UInt64: Packable {
    @usableFromInline package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeInteger("word")
    }
    @usableFromInline package func encode(into buffer: inout ByteBuffer) { buffer.writeInteger(self) }
}

extension Bool: Packable {
    @usableFromInline package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let byte: UInt8 = try buffer.decodeInteger("flag")
        guard byte <= 1 else { throw .tooLarge("flag", limit: 1) }
        self = byte == 1
    }

    @usableFromInline package func encode(into buffer: inout ByteBuffer) { buffer.writeInteger(UInt8(self ? 1 : 0)) }
}

extension String: Packable {
    @usableFromInline package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodePrefixedString(limit: .max, "text")
    }

    @usableFromInline package func encode(into buffer: inout ByteBuffer) { buffer.writePrefixed(self) }
}

extension Optional: Packable where Wrapped: Packable {
    @inlinable package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try Bool(decoding: &buffer) ? Wrapped(decoding: &buffer) : nil
    }

    @inlinable package func encode(into buffer: inout ByteBuffer) {
        (self != nil).encode(into: &buffer)
        if let wrapped = self { wrapped.encode(into: &buffer) }
    }
}

extension Array: Packable where Element: Packable {
    @inlinable package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let count = try Int(decoding: &buffer)
        self = []
        if count > 0 { reserveCapacity(Swift.min(count, 64)) }
        for _ in 0..<count { append(try Element(decoding: &buffer)) }
    }

    @inlinable package func encode(into buffer: inout ByteBuffer) {
        count.encode(into: &buffer)
        for element in self { element.encode(into: &buffer) }
    }
}

extension Packable where Self: RawRepresentable, RawValue: Packable {
    @inlinable package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let known = Self(rawValue: try buffer.unpack()) else { throw .invalid("\(Self.self)") }
        self = known
    }

    @inlinable package func encode(into buffer: inout ByteBuffer) { rawValue.encode(into: &buffer) }
}
