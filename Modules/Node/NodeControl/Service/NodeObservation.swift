import NodeRequests

/// An observation of a node.
package enum NodeObservation: Sendable {
    /// An observation of the control plane.
    case control(ControlObservation)
    /// An observation of a request shard.
    case shard(ShardObservation)
    /// An observation of the store.
    case store(StoreObservation)
    /// A message of another node could not be decoded, for this reason. If it was an answer, the request has failed.
    case unreadable(String)
    /// A file of the node could not be written, for this reason. The next change tries again.
    case notWritten(String)
}
