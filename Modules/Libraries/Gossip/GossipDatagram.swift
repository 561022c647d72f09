import StateMachines

/// A datagram between two members: a failure detector message with piggybacked updates.
public struct GossipDatagram: Hashable, Sendable {
    /// The message of a datagram.
    public enum Message: Hashable, Sendable {
        /// A probe. Only the node with the identity `target` replies, because the address may belong to another node by
        /// now.
        case ping(sequence: UInt64, source: NodeID, target: NodeID, digest: UInt64)
        /// A request to a helper to ping a target that did not reply in time.
        case pingRequest(sequence: UInt64, source: NodeID, target: NodeID, address: GossipAddress)
        /// The reply to a ping, with its sequence number. Helpers forward it, so `source` is the member that was
        /// pinged.
        case acknowledgement(sequence: UInt64, source: NodeID, digest: UInt64)
        /// A helper's message that it is alive but has no reply from the target yet (Lifeguard, section IV-A).
        case negativeAcknowledgement(sequence: UInt64, source: NodeID)
        /// No message, only updates.
        case updates(source: NodeID)
    }

    /// The maximum size in bytes: it fits into an Ethernet frame, with room for the overhead of encryption.
    public static let byteLimit = 1400
    /// The maximum number of updates; more than a datagram has room for.
    static let updateLimit = 64

    /// The tag of the sender's cluster.
    public let cluster: ClusterTag
    /// The failure detector message.
    public let message: Message
    /// The piggybacked updates, at most 64.
    public let updates: [GossipUpdate]
    /// The sender's wall clock when it acknowledged a ping, in milliseconds since 1970, set by the application; 0 if it
    /// is not set. Only acknowledgements carry it.
    public var clock: UInt64 = 0

    /// Creates a datagram; updates beyond the 64th are dropped.
    public init(cluster: ClusterTag, message: Message, updates: [GossipUpdate] = []) {
        self.cluster = cluster
        self.message = message
        self.updates = updates.count <= Self.updateLimit ? updates : Array(updates.prefix(Self.updateLimit))
    }
}
