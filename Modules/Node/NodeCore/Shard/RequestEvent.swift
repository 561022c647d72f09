import Causality
import Coordinator
import ReplicaHandoff
import Ring
import StateMachines
import Storage

/// An event of a request shard. ``ShardEvent``, its public form, documents the cases that both have.
package enum RequestEvent: Sendable {
    case request(KeyRequest, from: Caller)
    case replicaRequest(PeerRequest, from: Caller)
    case replicaResponse(CallID, PeerResponse)
    case notSent(CallID)
    case reached(NodeID)
    case lost(NodeID)
    case loaded(CallID, Result<Object?, StorageFailure>)
    /// The store has the copy that a ``RequestEffect/load(_:token:key:unless:)`` names, and has not read it.
    case matched(CallID)
    case prepared(CallID, PreparedOperation)
    case committed(CallID, StorageFailure?)
    case viewChanged(ClusterView)
    indirect case atomic(AtomicEvent)
}

/// An effect of a request shard. ``ShardEffect``, its public form, documents the cases that both have.
package enum RequestEffect: Sendable {
    case reply(KeyResponse, to: Caller)
    case answerPeer(PeerResponse, to: Caller)
    case send(PeerRequest, to: NodeID, call: CallID)
    case load(CallID, token: UInt64, key: ByteBuffer, unless: KnownCopy? = nil)
    case store(CallID, StoreOperation)
    case exchangeNeeded(with: NodeID)
    case transferNeeded(TransferCause)
    case paceTransfers
    case followUp(for: Caller?)
    case observe(ShardObservation)
    indirect case atomic(AtomicEffect)
}
