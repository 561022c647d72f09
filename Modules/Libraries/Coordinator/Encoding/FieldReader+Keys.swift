import StateMachines

extension FieldReader {
    /// Decodes a key of 1 to `RequestLimits.keyBytes` bytes as a slice.
    package mutating func decodeKey() throws(DecodingFailure) -> ByteBuffer {
        let key = try decodePrefixed(limit: RequestLimits.keyBytes, "key")
        guard key.readableBytes > 0 else { throw .invalid("key") }
        return key
    }
}
