import NodeControl
import RPC

/// An observation of a running node or of one of its servers. All subscribers of ``NodeObservers`` receive it.
///
/// The large cases are indirect, because the small ones occur for each request, and are copied for each subscriber.
package enum ServerObservation: Sendable {
    /// An observation of the state machines or of the store.
    indirect case node(NodeObservation)
    /// A client's request has got its response.
    case request(AnsweredRequest)
    /// A client's read has returned siblings.
    case siblings(SiblingRead)
    /// An observation of the start, or of a seed that is contacted afterwards.
    indirect case start(StartObservation)
    /// A message of another node or of a client could not be handled.
    indirect case message(MessageObservation)
    /// An observation of the listener and the connections for peers and clients.
    indirect case rpc(RPCObservation)
    /// An observation of the HTTP server, if the process has one.
    case http(HTTPObservation)
    /// An observation of the Redis server, if the process has one.
    case redis(RedisObservation)
}
