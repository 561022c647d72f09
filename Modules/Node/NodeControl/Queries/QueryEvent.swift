import Coordinator
import KeyQueries
import NodeRequests
import RPCFraming
import Ring
import StateMachines

/// An event for a ``QueryPlane``.
package enum QueryEvent: Sendable {
    /// A client has sent a query. The driver chooses the number, which must not be that of an open one.
    case requested(KeyQuery, client: UInt64)
    /// A client no longer waits. It may still get an answer.
    case cancelled(client: UInt64)
    /// The control plane has published a view, and has this membership.
    case viewChanged(ClusterView, Membership)
    case asked(MemberQuestion, by: ControlCaller)
    /// A node has replied to a ``QueryEffect/ask(_:of:requestID:)``.
    case answered(Frame, by: NodeID)
    /// The frame of a ``QueryEffect/ask(_:of:requestID:)`` could not be sent.
    case notSent(requestID: UInt64)
    /// The connection to a node was lost.
    case lost(NodeID)
    /// The store has performed a ``QueryEffect/read(_:)``.
    case read(MemberAnswer, for: QueryRequester)
    /// The store has made a commit that was asked about (`ObjectStore.onAwaitedChange`).
    case logGrew
    /// A ``QueryEffect/get(_:client:number:)`` has its response.
    case got(KeyResponse, number: UInt64)
}

/// An effect of a ``QueryPlane``.
package enum QueryEffect: Sendable {
    /// Send a question to a node, over the connection of the control plane.
    case ask(MemberQuestion, of: NodeID, requestID: UInt64)
    case answer(MemberAnswer, to: ControlCaller)
    /// Have the store commit, and then perform a read on a thread that may wait for the disk.
    case read(StoreRead)
    /// Serve a get on behalf of a client. Exactly one ``QueryEvent/got(_:number:)`` must follow.
    case get(GetRequest, client: UInt64, number: UInt64)
    case reply(QueryAnswer, client: UInt64)
    /// Exchange memberships with a node, because one of the two is outdated.
    case exchangeNeeded(with: NodeID)
}

/// The part of this node that waits for a member's answer.
package enum QueryPurpose: Hashable, Sendable {
    case range(ListingTicket)
    /// A consumer's round, by the consumer's slot and the number of its check.
    case round(SlotID, check: Int)
    case tail(serial: UInt64)
}

/// The node that waits for the answer of this node's store.
package enum QueryRequester: Hashable, Sendable {
    case own(QueryPurpose)
    case peer(ControlCaller)
}
