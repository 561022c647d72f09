import Causality
import Coordinator
import StateMachines
import Storage

/// An event of a request shard.
package enum RequestEvent: Sendable {
    /// A client sent a request. This node may or may not be a replica of the key.
    case request(KeyRequest, from: Caller)
    /// Another node sent a request: to this one as a replica, or a write that this one is to coordinate.
    case replicaRequest(PeerRequest, from: Caller)
    /// A replica answered a ``RequestEffect/send(_:to:call:)``.
    case replicaResponse(CallID, PeerResponse)
    /// A request could not be sent, so it certainly had no effect.
    case notSent(CallID)
    /// A connection to a node was opened.
    case reached(NodeID)
    /// The connection to a node was lost, so outstanding answers will not arrive.
    case lost(NodeID)
    /// The local store completed a ``RequestEffect/load(_:token:key:unless:)``.
    case loaded(CallID, Result<Object?, StorageFailure>)
    /// The store has the copy that a ``RequestEffect/load(_:token:key:unless:)`` names, and has not read it.
    case matched(CallID)
    /// The local store added an operation to its batch, with this result, or rejected it.
    case prepared(CallID, PreparedOperation)
    /// The local store committed the batch with the operation, with a sync if it is configured to; or the commit
    /// failed.
    case committed(CallID, StorageFailure?)
    /// The ring changed, or the set of members that can be reached.
    case viewChanged(ClusterView)
    /// An event of an atomic operation.
    indirect case atomic(AtomicEvent)
}

/// An effect that a request shard requests from its driver.
package enum RequestEffect: Sendable {
    /// Send a client the response to its request.
    case reply(KeyResponse, to: Caller)
    /// Answer another node's request. The answer to a forwarded write contains the response for the client.
    case answerPeer(PeerResponse, to: Caller)
    /// Send a request to a replica.
    case send(PeerRequest, to: NodeID, call: CallID)
    /// Read the local copy, unless it is the known one (``RequestEvent/matched(_:)``).
    case load(CallID, token: UInt64, key: ByteBuffer, unless: KnownCopy? = nil)
    /// Pass an operation to the local store. ``RequestEvent/prepared(_:_:)`` reports the result, unless the operation
    /// was simply accepted, and ``RequestEvent/committed(_:_:)`` the commit of its batch. A rejected operation may get
    /// both.
    case store(CallID, StoreOperation)
    /// Exchange memberships with this node, because one of the two is outdated.
    case exchangeNeeded(with: NodeID)
    /// Transfer something that was stored here to other nodes.
    case transferNeeded(TransferCause)
    /// Pace transfers, because there are requests (``ControlEvent/requestsServed``).
    case paceTransfers
    /// Attribute the hints or read repairs that follow to the request of this caller, which may be over by now; with
    /// `nil`, to none. Only emitted with ``ShardConfiguration/isTraced``.
    case followUp(for: Caller?)
    /// Count something.
    case observe(ShardObservation)
    /// An effect of an atomic operation.
    indirect case atomic(AtomicEffect)
}
