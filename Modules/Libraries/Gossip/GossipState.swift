import StateMachines

/// The records of all members that a member knows. In a push-pull, two members exchange these over the reliable
/// channel, and both merge.
public struct GossipState: Hashable, Sendable {
    /// The maximum number of members in a state.
    public static let memberLimit = 1024
    /// The version of the layout, the first byte of every state.
    public static let version: UInt8 = 1

    /// The tag of the sender's cluster.
    public let cluster: ClusterTag
    /// The sender. Its own record is among the members; the others are second-hand.
    public let sender: NodeID
    /// The records of all known members, the sender included; at most ``memberLimit``.
    public let members: [GossipUpdate]

    /// Creates a state; members beyond ``memberLimit`` are dropped.
    public init(cluster: ClusterTag, sender: NodeID, members: [GossipUpdate]) {
        self.cluster = cluster
        self.sender = sender
        self.members = members.count <= Self.memberLimit ? members : Array(members.prefix(Self.memberLimit))
    }

    /// Writes version, cluster, sender and number of members, then each member.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(Self.version, cluster.rawValue)
        buffer.writeNodeID(sender)
        buffer.writeVarint(UInt64(members.count))
        for member in members {
            member.encode(into: &buffer)
        }
    }

    /// Decodes a state from the front of `buffer` and leaves the bytes after it, so that a driver can send its own data
    /// in the same call.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.decodeInteger(as: UInt8.self, "version") == Self.version else { throw .invalid("version") }
        let cluster = ClusterTag(rawValue: try buffer.decodeInteger("cluster"))
        let sender = try buffer.decodeNodeID("sender")
        let count = try buffer.decodeCount(limit: Self.memberLimit, "members")
        var members: [GossipUpdate] = []
        // Reserve memory for the bytes that were received, not for the count that they claim.
        members.reserveCapacity(min(count, buffer.readableBytes / 2 / NodeID.byteCount))
        for _ in 0..<count {
            members.append(try GossipUpdate(decoding: &buffer))
        }
        self.init(cluster: cluster, sender: sender, members: members)
    }
}
