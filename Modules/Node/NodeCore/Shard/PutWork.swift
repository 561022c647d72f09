import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// A write as this node has received it, from a client or from another node. It stays the same when the write is tried
/// again, with another coordinator or under another view.
struct ReceivedPut {
    let request: PutRequest
    let caller: Caller
    let token: Token
    let began: Instant
    let deadline: Instant
    /// The last instant at which the store may prepare the write: the deadline, or the end of its lease.
    let latest: Instant
    /// Whether another node has forwarded the write to this one. If this node rejects it, that node looks for another
    /// coordinator.
    let isFromPeer: Bool
    /// If this is a second write (``UnseenReports``), the timestamp of the first.
    var firstTimestamp: HybridTimestamp?

    /// Whether this is a second write (``UnseenReports``). The first has taken effect, whatever becomes of this one.
    var isSecond: Bool { firstTimestamp != nil }

    /// Whether this is a read that has become an atomic operation, and so can be repeated.
    var isRead: Bool { request.atomic?.change == AtomicOperation.Change.none }
}

/// A write that this node coordinates.
struct PutWork {
    let put: ReceivedPut
    /// The generation before the object was made. A restart keeps it, because the object stays the same.
    let generation: ReapGeneration
    var plan: ReplicaPlan
    /// The position of this node in the plan.
    var own: Int
    var coordination: PutCoordination
    var local = LocalWrite.preparing
    var reports = UnseenReports()
    /// Whether a replica had a different view of the partition. The write is sent again with the next view.
    var isStale = false
    /// The nodes that rejected the write before, when they were asked to coordinate it.
    let rejectedBy: PositionSet

    /// Whether replicas have to report what the object lacks (``UnseenReports``).
    var asksForUnseen: Bool { put.request.replacesUnseen && !PlantedBug.staleCoordinatorIsTrusted.isPlanted }
}
