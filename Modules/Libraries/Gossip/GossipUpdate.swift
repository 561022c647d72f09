import StateMachines

/// A record of a member as it is disseminated: with the member that reported it if it is suspect or unreachable.
public struct GossipUpdate: Hashable, Sendable {
    /// The record.
    public let member: GossipMember
    /// The member that found this one suspect or unreachable, because Lifeguard counts *different* accusers; `nil` for
    /// other statuses.
    public let accuser: NodeID?

    /// Creates an update. The accuser is dropped if the status does not need one. If it is missing where the status
    /// needs one, it is the member itself, which does not count as an independent confirmation.
    public init(_ member: GossipMember, accuser: NodeID? = nil) {
        self.member = member
        self.accuser = Self.hasAccuser(member.status) ? accuser ?? member.id : nil
    }

    static func hasAccuser(_ status: GossipMember.Status) -> Bool {
        status == .suspect || status == .unreachable
    }
}

extension GossipUpdate {
    /// The maximum size of an update in bytes.
    public static let encodedByteLimit =
        1 + NodeID.byteCount + ByteBuffer.varintByteLimit + 3 + GossipAddress.hostByteLimit + 2
        + GossipMember.metadataByteLimit + NodeID.byteCount

    /// The size of the encoded update, by which the state machine fills datagrams.
    public var encodedByteCount: Int {
        let metadataCount = member.metadata.readableBytes
        return 1 + NodeID.byteCount + ByteBuffer.varintByteCount(member.incarnation) + member.address.encodedByteCount
            + ByteBuffer.varintByteCount(UInt64(metadataCount)) + metadataCount
            + (accuser == nil ? 0 : NodeID.byteCount)
    }

    /// Writes the update; the module's documentation has the layout.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(member.status.rawValue)
        buffer.writeNodeID(member.id)
        buffer.writeVarint(member.incarnation)
        member.address.encode(into: &buffer)
        buffer.writePrefixed(member.metadata)
        if let accuser {
            buffer.writeNodeID(accuser)
        }
    }

    /// Decodes an update; its metadata is a slice of `buffer`.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let status = GossipMember.Status(rawValue: try buffer.decodeInteger("status")) else {
            throw .invalid("status")
        }
        let id = try buffer.decodeNodeID("member")
        let incarnation = try buffer.decodeVarint("incarnation")
        guard incarnation <= GossipMember.incarnationLimit else { throw .invalid("incarnation") }
        let address = try GossipAddress(decoding: &buffer)
        let metadata = try buffer.decodePrefixed(limit: GossipMember.metadataByteLimit, "metadata")
        let accuser = Self.hasAccuser(status) ? try buffer.decodeNodeID("accuser") : nil
        self.init(
            GossipMember(
                id: id, address: address, incarnation: incarnation, status: status, checkedMetadata: metadata),
            accuser: accuser)
    }
}
