import Coordinator
import RPCFraming
import StateMachines

/// The part of a node that answers a request from a connection.
package enum RequestRoute: Hashable, Sendable {
    /// The request shard of the connection. The request is about one key.
    case shard
    /// The control plane. The request is about members, whole partitions or statistics
    /// (``ControlCalls/read(question:of:over:knowing:)``).
    case control
    /// The driver, which mostly answers with JSON. The request is about the cluster: for its status, or to change it.
    case status
    /// The driver, which serves a backup or a restore.
    case backup

    /// Returns the route of a request from a node (`isPeer`) or a client. Throws if the sender may not send this kind
    /// of message.
    package init(to kind: FrameKind, ofPeer isPeer: Bool) throws(DecodingFailure) {
        switch kind {
        case .request: self = .shard
        case .replica where isPeer, .consensus where isPeer: self = .shard
        case .handoff where isPeer, .exchange where isPeer, .pushPull where isPeer, .statistics: self = .control
        case .query: self = .status
        case .backup: self = .backup
        default: throw .invalid("message kind")
        }
    }
}

extension RequestFailure {
    /// The response to a request that is malformed, or that the sender may not send.
    package static func refused(_ kind: FrameKind, _ failure: DecodingFailure) -> RequestFailure {
        .invalid("a message of kind \(kind.rawValue) was rejected: \(failure)")
    }
}
