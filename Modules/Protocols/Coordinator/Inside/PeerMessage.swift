import Causality
import Ring
import StateMachines

/// A request from one node to another about one key. ``ReplicaRequest`` documents the cases.
package enum PeerRequest: Equatable, Sendable {
    /// With the hash of the reader's own copy, the answer may be ``PeerResponse/same``.
    case read(key: ByteBuffer, view: PlacementView, generation: ReapGeneration = .first, knownHash: UInt64? = nil)
    case store(key: ByteBuffer, object: Object, purpose: StorePurpose, generation: ReapGeneration = .first)
    indirect case coordinate(WriteRequest, view: PlacementView, lease: WriteLease?)
    case time
}

/// The reply to a ``PeerRequest``. ``ReplicaResponse`` documents the cases that both have.
package enum PeerResponse: Equatable, Sendable {
    /// The copy, or `nil` if there is none.
    case copy(Object?)
    /// The same from a replica that may lack a vote of an atomic operation.
    case nonVotingCopy(Object?)
    /// The copy has the hash that the reader knows, and is evidence of a vote.
    case same
    case stored(durable: Bool)
    /// The object was stored, but its write has not seen all that the copy knows.
    case storedButUnseen
    /// The response to a coordinated write, and the coordinator's time; `nil` from an earlier release.
    case coordinated(KeyResponse, at: NodeTime?)
    case tooLate(NodeTime)
    case time(NodeTime)
    /// The node stops, and has applied no forwarded write that it has not answered.
    case farewell(NodeTime)
    case differentView(RingEpoch)
    case busy
    case damaged
    case failed
    /// A full disk or the memory limit has kept out the head or a page of a group.
    case lacksRoom
}
