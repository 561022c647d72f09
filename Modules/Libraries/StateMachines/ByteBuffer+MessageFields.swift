// Fields that several messages share.

extension ByteBuffer {
    /// Writes a number as a varint; a negative one, which is never valid, as 0.
    @inlinable
    @inline(__always)
    package mutating func writeNumber(_ number: Int) {
        writeVarint(UInt64(max(number, 0)))
    }

    /// Decodes a number from ``writeNumber(_:)``. It has no limit, so never allocate by it.
    package mutating func decodeNumber(_ field: @autoclosure () -> String) throws(DecodingFailure) -> Int {
        try decodeCount(limit: .max, field())
    }

    package mutating func writeFlag(_ isSet: Bool) { writeInteger(UInt8(isSet ? 1 : 0)) }

    /// Decodes a flag: a byte of 0 or 1.
    package mutating func decodeFlag(_ field: @autoclosure () -> String) throws(DecodingFailure) -> Bool {
        switch try decodeInteger(as: UInt8.self, field()) {
        case 0: false
        case 1: true
        default: throw .invalid(field())
        }
    }
}

extension FieldReader {
    /// Decodes a number from ``NIOCore/ByteBuffer/writeNumber(_:)``.
    package mutating func decodeNumber(_ field: @autoclosure () -> String) throws(DecodingFailure) -> Int {
        try decodeCount(limit: .max, field())
    }
}
