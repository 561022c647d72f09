import StateMachines

/// A hint as it is stored: an owner or holder of a key, the *recipient*, lacks this node's copy of it. The copy itself
/// is in the space ``Space/objects``.
///
/// The engine's key consists of the recipient's 16 bytes and the key. It is stored under the token of the key, so the
/// hints and objects of a partition are in the same token range.
package struct HintRecord: Hashable, Sendable {
    /// The node that lacks the copy.
    package let recipient: NodeID
    /// The key's token.
    package let token: UInt64
    /// The key.
    package let key: ByteBuffer
    /// The sequence number of the hint. If the hint is renewed, it gets a higher one.
    package let sequence: UInt64

    /// Creates a hint from its parts.
    package init(recipient: NodeID, token: UInt64, key: ByteBuffer, sequence: UInt64) {
        self.recipient = recipient
        self.token = token
        self.key = key
        self.sequence = sequence
    }

    /// Creates the hint of an engine's record, or returns `nil` if the record is not a hint.
    init?(_ record: Record) {
        var rest = record.key
        guard let recipient = try? rest.decodeNodeID("recipient") else { return nil }
        self.init(recipient: recipient, token: record.token, key: rest, sequence: record.sequence)
    }

    /// Returns the engine's key.
    static func engineKey(recipient: NodeID, key: ByteBuffer) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(NodeID.byteCount + key.readableBytes)
        buffer.writeNodeID(recipient)
        buffer.writeImmutableBuffer(key)
        return buffer
    }

    /// Returns the engine's hash: the lower half of the recipient's identity, so that a scan finds its hints without
    /// the disk.
    static func engineHash(recipient: NodeID) -> UInt64 {
        recipient.low
    }
}
