import Coordinator
import RPC
import RPCFraming
import StateMachines

/// Why a request failed.
public enum ClientFailure: Error, Equatable, Sendable {
    /// The cluster reported a failure.
    case failed(RequestFailure)
    /// No node could be reached in time. Nothing was sent.
    case unreachable([UnreachableNode])
    /// The request was sent to this node, and no response arrived.
    case noAnswer(from: Endpoint, RPCFailure)
    /// The node's response cannot be decoded: it speaks another version of the protocol, or has a bug.
    case malformedAnswer(from: Endpoint, DecodingFailure)
    /// The request was not sent: it was queued in this client until its deadline, or the queue was full.
    case busy
    /// The request is over the length limit, in bytes. Nothing was sent.
    case tooLarge(limit: Int)
    /// The calling task was cancelled; `isSent` tells whether the request had been sent by then.
    case cancelled(isSent: Bool)
    /// The client was closed. Nothing was sent.
    case closed
    /// The request has an invalid value. Nothing was sent.
    case invalid(String)

    /// Whether the cluster has denied the request: the token is missing or not valid, or does not allow the request, or
    /// the cluster requires TLS. The case is then `failed` or `unreachable`.
    public var isDenied: Bool {
        switch self {
        case .failed(let failure):
            failure.isDenied
        case .unreachable(let nodes):
            nodes.contains { if case .refusedByRemote(let refusal) = $0.reason { refusal.isDenial } else { false } }
        case .noAnswer, .malformedAnswer, .busy, .tooLarge, .cancelled, .closed, .invalid:
            false
        }
    }

    /// Whether a write may have taken effect.
    public var outcome: RequestFailure.Outcome {
        switch self {
        case .failed(let failure): failure.outcome
        case .noAnswer, .malformedAnswer, .cancelled(isSent: true): .unknown
        case .unreachable, .busy, .tooLarge, .cancelled(isSent: false), .closed, .invalid: .notApplied
        }
    }
}

/// A node that could not be reached, and why.
public struct UnreachableNode: Equatable, Sendable {
    /// The address that was tried.
    public let endpoint: Endpoint
    /// Why there is no connection; `nil` if there was not enough time for one.
    public let reason: ConnectionCloseReason?

    /// Creates the record of a node that could not be reached, for this reason.
    public init(endpoint: Endpoint, reason: ConnectionCloseReason?) {
        self.endpoint = endpoint
        self.reason = reason
    }
}

extension ClientFailure: CustomStringConvertible {
    /// A message for users: what happened, and why.
    public var description: String {
        switch self {
        case .failed(let failure):
            failure.description
        case .unreachable(let nodes) where nodes.isEmpty:
            "the deadline passed before a node could be reached"
        case .unreachable(let nodes):
            "no node could be reached: "
                + nodes.map { node in
                    "\(node.endpoint) (\(node.reason?.description ?? "no connection in time"))"
                }.joined(separator: ", ")
        case .noAnswer(let endpoint, let failure):
            "the request to \(endpoint) failed: \(failure); if it was a write, it may or may not have taken effect"
        case .malformedAnswer(let endpoint, let failure):
            "invalid response from \(endpoint): \(failure); if it was a write, it may or may not have taken effect"
        case .busy:
            "this client has too many requests waiting, so this one was not sent"
        case .tooLarge(let limit):
            "the request is over the message limit of \(limit) bytes"
        case .cancelled(let isSent):
            "the request was cancelled" + (isSent ? "; if it was a write, it may or may not have taken effect" : "")
        case .closed:
            "the client was closed"
        case .invalid(let what):
            what
        }
    }
}
