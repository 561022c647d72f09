import Coordinator
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// A request of another node's control plane, which identifies where the response goes.
package struct ControlCaller: Hashable, Sendable {
    /// The driver's number for the connection over which the request arrived.
    package let connection: UInt32
    /// The peer's number for the request.
    package let requestID: UInt64

    /// Creates a caller.
    package init(connection: UInt32, requestID: UInt64) {
        self.connection = connection
        self.requestID = requestID
    }
}

/// The purpose of a request to another node or of a task for the store. The driver returns it with the result.
package enum ControlTicket: Hashable, Sendable {
    /// An effect of a transfer machine of this node.
    case transfer(TransferKind, TransferTicket)
    /// A request of another node.
    case request(ControlCaller)
    /// A scan of keys for a listing.
    case listing(ScanRequester)
}

/// An event for a ``ControlPlane``.
package enum ControlEvent: Sendable {
    /// Start the gossip protocol, with these addresses and those of the known members.
    case start(seeds: [GossipAddress])
    /// A datagram has arrived.
    case datagram(GossipDatagram, from: GossipAddress)
    /// A peer has started a push-pull.
    case pushPullRequested(GossipState, PushPullID)
    /// A peer has answered a push-pull.
    case pushPullAnswered(GossipState)
    /// An incarnation is on disk.
    case incarnationPersisted(UInt64)
    /// The write of an incarnation has failed. It may be on disk.
    case incarnationNotPersisted(UInt64)
    /// The membership of the last ``ControlEffect/persistMembership(_:isPublished:)`` is on disk.
    case membershipPersisted
    /// The write of the last ``ControlEffect/persistMembership(_:isPublished:)`` has failed. It may be on disk.
    case membershipNotPersisted
    /// A node has sent its membership, and waits for ours.
    case exchangeRequested(MembershipExchange, ControlCaller)
    /// A node has answered with its membership.
    case exchangeAnswered(MembershipExchange, from: NodeID)
    /// An exchange of memberships has failed.
    case exchangeFailed(with: NodeID)
    /// An operator wants to apply a plan. The driver chooses the number of the request.
    case commit(PlanCommit, request: UInt64)
    /// An operator has a command for the anti-entropy of all members.
    case repair(RepairCommand)
    /// A client wants a page of keys. The driver chooses the number of the request.
    case list(ListRequest, request: UInt64)
    /// A connection to a node was opened. Transfers that wait after failures at this node are retried at once.
    case reached(NodeID)
    /// The connection to a node was lost, or could not be opened.
    case lost(NodeID)
    /// A node has opened a connection to this one, so it is running.
    case contacted(by: NodeID)
    /// A shard and a node disagree about the owners or holders of a partition.
    case exchangeNeeded(with: NodeID)
    /// All shards use the ring of this epoch, and what they accepted before is in the store's queue.
    case viewAdopted(RingEpoch)
    /// An event for the transfer machines, such as the contents of the store at the start, a stored hint, or damage.
    case transfer(TransferEvent)
    /// A shard has answered requests, so background work has to pause.
    case requestsServed
    /// A backup asks for this number of further bytes, which ends a step of background work.
    case backupRead(byteCount: Int)
    /// A node has sent a request about whole partitions.
    case handoffRequested(HandoffRequest, from: NodeID, ControlCaller)
    /// A node has answered a request about whole partitions.
    case handoffAnswered(ControlTicket, HandoffResponse)
    /// A request about whole partitions could not be sent, or its answer was lost.
    case handoffFailed(ControlTicket)
    /// The store has carried out a ``ControlEffect/storage(_:_:)``.
    case stored(ControlTicket, StorageAnswer)
}

/// An effect of a ``ControlPlane``.
package enum ControlEffect: Sendable {
    /// Send a datagram, which may be lost.
    case send(GossipDatagram, to: GossipAddress)
    /// Send the state of the gossip protocol to an address over a connection, and report the answer.
    case pushPull(GossipState, to: GossipAddress)
    /// Answer a peer's push-pull.
    case answerPushPull(PushPullID, GossipState)
    /// Reject a peer's push-pull.
    case refusePushPull(PushPullID, GossipRefusal)
    /// Write the node's incarnation to disk, and report whether that succeeded.
    case persistIncarnation(UInt64)
    /// Write the membership to disk, with a flag that tells whether a peer has received this node's record of the
    /// current start. Report whether that succeeded. Only one such write is under way at a time.
    case persistMembership(Membership, isPublished: Bool)
    /// Use this actor for the dots of new writes.
    case adoptActor(NodeID)
    /// Start to coordinate writes (``ControlConfiguration/peerWaitLimit``).
    case acceptWrites
    /// Tell the store that all records that it may have lost were restored.
    case forgetLoss
    /// Send the membership to a node, and report the node's own.
    case exchange(MembershipExchange, with: NodeID)
    /// Reopen the lost connections to a node at once, those of the shards too, because it is running.
    case reconnect(NodeID)
    /// Answer a node's exchange of memberships.
    case answerExchange(MembershipExchange, ControlCaller)
    /// Answer an operator's ``ControlEvent/commit(_:request:)``.
    case answerCommit(CommitOutcome, request: UInt64)
    /// Answer a client's ``ControlEvent/list(_:request:)``.
    case answerListing(ListResponse, request: UInt64)
    /// Have all shards use this view, then report ``ControlEvent/viewAdopted(_:)``.
    case publish(ClusterView)
    /// Send a node a request about whole partitions, and report the answer.
    case handoff(HandoffRequest, to: NodeID, ControlTicket)
    /// Answer a node's request about whole partitions.
    case answerHandoff(HandoffResponse, ControlCaller)
    /// Have the store carry out a task, after everything that it was given before.
    case storage(StorageTask, ControlTicket)
    /// Log or count an observation.
    case observe(ControlObservation)
}
