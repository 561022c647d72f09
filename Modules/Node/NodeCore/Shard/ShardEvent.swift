public import Causality
public import Coordinator
public import ReplicaHandoff
public import Ring
public import StateMachines
public import Storage

/// The sender of a request, by an ID that the driver chooses. The response carries it back.
public enum Caller: Hashable, Sendable {
    /// A client that uses this node's HTTP API, or runs in the same process.
    case client(UInt64)
    /// The node or client at the other end of an RPC connection, with its ID of the request.
    case connection(UInt32, requestID: UInt64)
}

/// An event of a request shard.
public enum ShardEvent: Sendable {
    /// A client sent a request. This node may or may not be a replica of the key.
    case request(Request, from: Caller)
    /// Another node sent a request: to this one as a replica, or a write that this one is to coordinate.
    case replicaRequest(ReplicaRequest, from: Caller)
    /// A replica answered a ``ShardEffect/send(_:to:call:)``.
    case replicaResponse(CallID, ReplicaResponse)
    /// A request could not be sent, so it certainly had no effect.
    case notSent(CallID)
    /// A connection to a node was opened.
    case reached(NodeID)
    /// The connection to a node was lost, so outstanding answers will not arrive.
    case lost(NodeID)
    /// The local store completed a ``ShardEffect/load(_:token:key:)``.
    case loaded(CallID, Result<Object?, StorageFailure>)
    /// The local store added an operation to its batch, with this result, or rejected it.
    case prepared(CallID, PreparedOperation)
    /// The local store committed the batch with the operation, with a sync if it is configured to; or the commit
    /// failed.
    case committed(CallID, StorageFailure?)
    /// The ring changed, or the set of members that can be reached.
    case viewChanged(ClusterView)
}

/// An effect that a request shard requests from its driver.
public enum ShardEffect: Sendable {
    /// Send a client the response to its request.
    case reply(Response, to: Caller)
    /// Answer another node's request. The answer to a forwarded write contains the response for the client.
    case answerPeer(ReplicaResponse, to: Caller)
    /// Send a request to a replica.
    case send(ReplicaRequest, to: NodeID, call: CallID)
    /// Read the local copy.
    case load(CallID, token: UInt64, key: ByteBuffer)
    /// Pass an operation to the local store. ``ShardEvent/prepared(_:_:)`` reports the result, unless the operation was
    /// simply accepted, and ``ShardEvent/committed(_:_:)`` the commit of its batch. A rejected operation may get both.
    case store(CallID, StoreOperation)
    /// Exchange memberships with this node, because one of the two is outdated.
    case exchangeNeeded(with: NodeID)
    /// Transfer something that was stored here to other nodes.
    case transferNeeded(TransferCause)
    /// Pace transfers, because there are requests (``ControlEvent/measured(_:)``). The latencies are empty.
    case paceTransfers(RequestLatencies)
    /// Attribute the hints or read repairs that follow to the request of this caller, which may be over by now; with
    /// `nil`, to none. Only emitted with ``ShardConfiguration/isTraced``.
    case followUp(for: Caller?)
    /// Count something.
    case observe(ShardObservation)
}

/// The reason why data has to be transferred to other nodes.
public enum TransferCause: Hashable, Sendable {
    /// An object was stored in a partition that this node does not own. It is a stray, unless the node holds it.
    case storedWithoutOwning(PartitionID)
    /// A hint for this recipient was stored.
    case hint(NodeID)
    /// A whole partition was marked, because there are too many hints.
    case partitionDirtied(DirtyPartition)
}

extension TransferEvent {
    /// Creates the event that reports this cause to the transfer state machines.
    public init(_ cause: TransferCause) {
        self =
            switch cause {
            case .storedWithoutOwning(let partition): .storedWithoutOwning(partition)
            case .hint(let recipient): .hintAdded(recipient)
            case .partitionDirtied(let partition): .partitionDirtied(partition)
            }
    }
}

/// An observation of a shard, for statistics.
public enum ShardObservation: Hashable, Sendable {
    /// Read repair sent the merged object to this number of stale replicas.
    case repaired(replicas: Int)
    /// A strict read sent its result to this number of replicas, and waits until enough of them have stored it.
    case wroteBack(replicas: Int)
    /// A read was slow, and asked all other holders too.
    case hedged
    /// A write was sent to a fallback, in place of a replica.
    case fallbackUsed
    /// A replica has not acknowledged the write with this dot, so a hint for it is stored.
    case hinted(recipient: NodeID, key: ByteBuffer, dot: Dot)
    /// This node and a replica have different views of a partition.
    case disagreed
}
