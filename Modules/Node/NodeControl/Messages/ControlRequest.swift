import Gossip
import RPCFraming
import ReplicaSync
import StateMachines

/// A request from one control plane to another, over their own connection.
package enum ControlRequest: Sendable {
    /// Exchange memberships: the message has this node's, and the response the other's.
    case exchange(MembershipExchange)
    /// Transfer data of whole partitions.
    case handoff(HandoffRequest)
    /// Get the node's statistics.
    case statistics(StatisticsRequest)

    /// The kind of the request's frame, and of the response's.
    package var kind: FrameKind {
        switch self {
        case .exchange: .exchange
        case .handoff: .handoff
        case .statistics: .statistics
        }
    }

    /// Writes the payload of the frame.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .exchange(let exchange): exchange.encode(into: &buffer)
        case .handoff(let request): request.encode(into: &buffer)
        case .statistics(let request): request.encode(into: &buffer)
        }
    }
}

/// A response of a control plane to another node.
package enum ControlResponse: Sendable {
    /// This node's membership.
    case exchange(MembershipExchange)
    /// The result of a request about whole partitions.
    case handoff(HandoffResponse)
    /// The state of the gossip protocol, or the reason for rejecting the peer's.
    case pushPull(PushPullReply)
    /// This node's statistics.
    case statistics(NodeStatistics)

    /// The kind of the response's frame.
    package var kind: FrameKind {
        switch self {
        case .exchange: .exchange
        case .handoff: .handoff
        case .pushPull: .pushPull
        case .statistics: .statistics
        }
    }

    /// Writes the payload of the frame.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .exchange(let exchange): exchange.encode(into: &buffer)
        case .handoff(let response): response.encode(into: &buffer)
        case .pushPull(let reply): reply.encode(into: &buffer)
        case .statistics(let statistics): statistics.encode(into: &buffer)
        }
    }
}
