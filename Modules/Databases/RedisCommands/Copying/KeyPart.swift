import StateMachines

/// A key of the atomic port with some of its value, in a form that does not depend on the layout of the rows. The guide
/// to exports describes the items of each kind.
package struct KeyPart: Equatable, Sendable {
    package let name: ByteBuffer
    package let kind: ValueKind
    /// In milliseconds since 1970; 0 for never. Only that of a key's first part counts.
    package let expiry: UInt64
    /// Whether an earlier part has begun the key.
    package var continues: Bool
    package var items: [[ByteBuffer]] = []

    package init(name: ByteBuffer, kind: ValueKind, expiry: UInt64, continues: Bool) {
        (self.name, self.kind, self.expiry, self.continues) = (name, kind, expiry, continues)
    }

    package init(decoding bytes: inout ByteBuffer) throws(DecodingFailure) {
        name = try bytes.decodePrefixed(limit: .max, "key")
        kind = ValueKind(rawValue: try bytes.decodePrefixedString(limit: 16, "type")) ?? .unknown
        expiry = UInt64(try bytes.decodeCount(limit: .max, "expiry"))
        continues = try bytes.decodeCount(limit: 1, "continuation") == 1
        for _ in 0..<(try bytes.decodeCount(limit: CopyRequest.itemTarget + 1, "items")) {
            items.append(try bytes.decodeStrings("item"))
        }
    }

    package func encode(into bytes: inout ByteBuffer) {
        bytes.writePrefixed(name)
        bytes.writePrefixed(kind.rawValue)
        for number in [expiry, continues ? 1 : 0, UInt64(items.count)] { bytes.writeVarint(number) }
        for item in items { bytes.writeStrings(item) }
    }
}
