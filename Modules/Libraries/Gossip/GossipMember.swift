import StateMachines

/// The record of a member: what it last published about itself (address and metadata, under an incarnation), and its
/// status as the group sees it.
///
/// The two parts always travel together, so a node that knows an incarnation also has its metadata.
public struct GossipMember: Hashable, Sendable {
    /// The status of a member, in increasing precedence.
    public enum Status: UInt8, Hashable, Sendable, CaseIterable {
        /// It replies to probes, or has not been probed yet.
        case alive = 0
        /// A probe failed; the member has time to refute.
        case suspect = 1
        /// It did not refute in time. It is still a member, and is probed less often.
        case unreachable = 2
        /// It announced that it leaves, or the application declared that it will not return.
        case left = 3
    }

    /// The maximum size of ``metadata`` in bytes.
    public static let metadataByteLimit = 512
    /// The largest valid incarnation. Larger ones are rejected, so that an increment cannot overflow.
    public static let incarnationLimit: UInt64 = 1 << 62

    /// The identity of the member.
    public let id: NodeID
    /// The address at which the member can be reached.
    public internal(set) var address: GossipAddress
    /// A counter that only the member itself raises: for every change, and to refute a suspicion.
    public internal(set) var incarnation: UInt64
    /// The status of the member in this incarnation.
    public internal(set) var status: Status
    /// The application's bytes, at most ``metadataByteLimit``. Every update carries them, so keep them small.
    public internal(set) var metadata: ByteBuffer

    /// Creates a record, or returns `nil` if the metadata or the incarnation exceeds its limit.
    public init?(
        id: NodeID, address: GossipAddress, incarnation: UInt64, status: Status = .alive,
        metadata: ByteBuffer = ByteBuffer()
    ) {
        guard metadata.readableBytes <= Self.metadataByteLimit, incarnation <= Self.incarnationLimit else { return nil }
        self.init(id: id, address: address, incarnation: incarnation, status: status, checkedMetadata: metadata)
    }

    /// Creates a record from parts that are known to be within their limits.
    init(id: NodeID, address: GossipAddress, incarnation: UInt64, status: Status, checkedMetadata metadata: ByteBuffer)
    {
        self.id = id
        self.address = address
        self.incarnation = incarnation
        self.status = status
        self.metadata = metadata
    }

    /// Returns whether this record replaces `other`, a record of the same member.
    ///
    /// The higher incarnation wins; within an incarnation, the higher status. This is a total order, so members that
    /// have received the same records, in any order and any number of times, keep the same one. In the notation of the
    /// SWIM paper (section 4.2): Alive *i* replaces Suspect *j* if *i > j*, Suspect *i* replaces Alive *j* if *i ≥ j*.
    /// Unlike there, Confirm is not final: the member can return with a higher incarnation.
    public func supersedes(_ other: GossipMember) -> Bool {
        incarnation != other.incarnation ? incarnation > other.incarnation : status.rawValue > other.status.rawValue
    }
}
