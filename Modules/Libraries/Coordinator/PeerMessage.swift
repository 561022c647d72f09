import Causality
import Ring
import StateMachines

/// A request from one node to another about one key.
package enum PeerRequest: Equatable, Sendable {
    /// Return your copy of this key, if your generation overlaps that under which this read began. With the hash of the
    /// reader's own copy, the answer may be ``PeerResponse/same``.
    case read(key: ByteBuffer, view: PlacementView, generation: ReapGeneration = .first, knownHash: UInt64? = nil)
    /// Merge this object into your copy, and reply once it is stored. It was read under this generation or later.
    case store(key: ByteBuffer, object: Object, purpose: StorePurpose, generation: ReapGeneration = .first)
    /// Coordinate this write, because you are the first in my order of coordinators that replies. The timeout is the
    /// remainder of the client's. Without a lease, the sender does not know your time.
    indirect case coordinate(WriteRequest, view: PlacementView, lease: WriteLease?)
    /// Reply with your time at once, because I want to forward writes to you, or have had no reply for a while.
    case time
}

/// The reason for which an object is to be stored.
package enum StorePurpose: Hashable, Sendable {
    /// A client's write. It counts towards W only if both ends agree about the partition.
    case write(PlacementView)
    /// A client's write for an owner that cannot be reached. The fallback keeps it until the owners have it.
    case fallback
    /// Read repair. Accepted under any view of the partition.
    case repair
}

/// The reply to a ``PeerRequest``.
package enum PeerResponse: Equatable, Sendable {
    /// The copy, or `nil` if there is none.
    case copy(Object?)
    /// The same from a replica that may lack a vote of an atomic operation.
    case nonVotingCopy(Object?)
    /// The copy has the hash that the reader knows, and is evidence of a vote.
    case same
    /// The object was merged and stored, on disk or only in memory.
    case stored(durable: Bool)
    /// The object was stored, but its write has not seen all that the copy knows.
    case storedButUnseen
    /// The response to a coordinated write, and the coordinator's time.
    case coordinated(KeyResponse, at: NodeTime?)
    /// The forwarded write arrived after the end of its lease; nothing was done. With the coordinator's time.
    case tooLate(NodeTime)
    /// The node's time.
    case time(NodeTime)
    /// The node stops, and has applied no forwarded write that it has not answered.
    case farewell(NodeTime)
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
    /// A full disk or the memory limit has kept out the head or a page of a group.
    case lacksRoom
}
