public import Causality
public import Ring
import StateMachines

/// A request from one node to another about one key.
public enum ReplicaRequest: Equatable, Sendable {
    /// Return your copy of this key, if your generation overlaps that under which this read began.
    case read(key: ByteBuffer, view: PlacementView, generation: ReapGeneration = .first)
    /// Merge this object into your copy, and reply once it is stored. It was read under this generation or later.
    case store(key: ByteBuffer, object: Object, purpose: StorePurpose, generation: ReapGeneration = .first)
    /// Coordinate this write, because you are the first in my order of coordinators that replies. The timeout is the
    /// remainder of the client's. Without a lease, the sender does not know your time, because you are of an earlier
    /// release.
    indirect case coordinate(PutRequest, view: PlacementView, lease: WriteLease?)
    /// Reply with your time at once, because I want to forward writes to you, or have had no reply for a while.
    case time
}

/// The sender's view of a key's partition. Equal fingerprints mean the same owners and the same holders.
///
/// Requests carry it so that a replica with a different view can say so, rather than answer for a partition that it
/// does not hold yet or no longer holds.
public struct PlacementView: Hashable, Sendable {
    /// The epoch of the sender's ring. Only the fingerprints decide whether two nodes agree. But a copy with a register
    /// is not evidence of a vote for a reader with another epoch.
    public var epoch: RingEpoch
    /// The fingerprint of the sender's view of this partition.
    public var fingerprint: UInt64
    /// In ``StorePurpose/write(_:)``: whether the write has no context, so that the replica is to say if it knows
    /// writes that this one has not seen.
    package var asksForUnseen = false

    /// Creates the view of one partition in one ring.
    public init(epoch: RingEpoch, fingerprint: UInt64) {
        self.epoch = epoch
        self.fingerprint = fingerprint
    }
}

/// The reason for which an object is to be stored.
public enum StorePurpose: Hashable, Sendable {
    /// A client's write. It counts towards W only if both ends agree about the partition.
    case write(PlacementView)
    /// A client's write for an owner that cannot be reached. The fallback keeps it until the owners have it.
    case fallback
    /// Read repair. Accepted under any view of the partition.
    case repair
}

/// The reply to a ``ReplicaRequest``.
public enum ReplicaResponse: Equatable, Sendable {
    /// The copy, or `nil` if there is none. In reply to a write without a context: the object was stored, but the
    /// write has not seen these dots of the copy, which comes without its values.
    case copy(Object?)
    /// The object was merged and stored, on disk or only in memory.
    case stored(durable: Bool)
    /// The response to a coordinated write, and the coordinator's time; `nil` from an earlier release. In reply to a
    /// read: a copy that may lack a vote of an atomic operation.
    case coordinated(Response, at: NodeTime?)
    /// The forwarded write arrived after the end of its lease; nothing was done. With the coordinator's time.
    case tooLate(NodeTime)
    /// The node's time.
    case time(NodeTime)
    /// The two nodes disagree about the owners or holders of this partition, or their generations do not overlap; the
    /// sender should exchange memberships and try again. Nothing was done. The epoch is that of the replying node's
    /// ring, and only shows in recorded messages which node was behind.
    case differentView(RingEpoch)
    /// The node is overloaded; nothing was done.
    case busy
    /// The copy is damaged or lost, so the node does not know whether there was one, or its content.
    case damaged
    /// The storage failed; a store may or may not have taken effect.
    case failed
}
