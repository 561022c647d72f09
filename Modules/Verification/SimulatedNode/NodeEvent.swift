import Coordinator
import Gossip
import NodeControl
import RPCFraming
import ReplicaSync
import StateMachines

/// An event of a ``SingleThreadedNode``.
package enum NodeEvent: Sendable {
    /// Start, and contact the cluster at these addresses. Without any, the node starts a new cluster, or contacts the
    /// members that it knows.
    case start(seeds: [GossipAddress])
    /// A client sent a request. The driver chooses the number, which the response carries.
    indirect case request(KeyRequest, client: UInt64)
    /// A client wants a page of keys. The driver chooses the number, which the response carries.
    indirect case list(ListRequest, client: UInt64)
    /// A gossip datagram arrived.
    case datagram(ByteBuffer, from: GossipAddress)
    /// Another node sent a request over a connection that it opened. The driver chooses the connection's number, which
    /// the answer carries. One shard serves all requests of a connection.
    case asked(Frame, by: NodeID, connection: UInt32)
    /// A node answered a ``NodeEffect/ask(_:of:lane:)``, on the same lane.
    case answered(Frame, by: NodeID, lane: Int)
    /// A peer answered a ``NodeEffect/pushPull(_:with:)``.
    case pushPullAnswered(Frame)
    /// A request could not be sent, so it certainly had no effect.
    case notSent(Frame, to: NodeID, lane: Int)
    /// The lane's connection to a node was opened; the connections of all lanes if the lane is `nil`.
    case reached(NodeID, lane: Int?)
    /// The lane's connection to a node was lost, so outstanding answers will not arrive; the connections of all lanes
    /// if the lane is `nil`.
    case lost(NodeID, lane: Int?)
    /// Another node opened a connection to this one.
    case contacted(by: NodeID)
    /// An operator wants to apply a plan. The driver chooses the number of the request.
    case commit(PlanCommit, request: UInt64)
    /// An operator has a command for the anti-entropy of all members.
    case repair(RepairCommand)
    /// The task of a ``NodeEffect/begin(_:)`` is to be performed now.
    case finish(NodeTask)
}

/// An effect that a ``SingleThreadedNode`` requests from its driver.
package enum NodeEffect: Sendable {
    /// Send a datagram. It may get lost.
    case send(ByteBuffer, to: GossipAddress)
    /// Send a request to a node. There is a connection for each lane: one lane for each shard, and the last one for the
    /// control plane.
    case ask(Frame, of: NodeID, lane: Int)
    /// Reopen the lost connections to a node at once, on every lane.
    case reconnect(NodeID)
    /// Exchange gossip state with the peer at an address. A failure does not have to be reported.
    case pushPull(Frame, with: GossipAddress)
    /// Send an answer over the connection on which the request arrived.
    case answer(Frame, connection: UInt32)
    /// Send the response to a client.
    case reply(KeyResponse, client: UInt64)
    /// Answer a client's ``NodeEvent/list(_:client:)``.
    indirect case answerListing(ListResponse, client: UInt64)
    /// Answer an operator's ``NodeEvent/commit(_:request:)``.
    case answerCommit(CommitOutcome, request: UInt64)
    /// Return this task as ``NodeEvent/finish(_:)``, after the time that it is to take.
    case begin(NodeTask)
    /// Record an observation in logs, metrics or traces.
    case observe(NodeObservation)
}
