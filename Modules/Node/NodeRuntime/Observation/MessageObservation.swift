import Gossip
import RPC
import RPCFraming
import StateMachines

/// A message that this node could not handle, or an exchange that failed.
package enum MessageObservation: Sendable {
    /// A request was malformed, or not allowed from this address. `isFirst` tells whether it is the first one that its
    /// connection sent.
    case rejected(FrameKind, from: String, DecodingFailure, isFirst: Bool)
    /// A response exceeds the maximum frame length, so the request got a failure.
    case responseTooLarge(FrameKind, limit: Int)
    /// A connection was closed, because the remote end sends requests and does not read the responses.
    case responsesUnread(SendOutcome)
    /// A datagram that is not gossip was ignored.
    case datagramIgnored(DecodingFailure, from: GossipAddress)
    /// The socket of the gossip has reported an error: a datagram could not be sent, or an ICMP error arrived. The
    /// gossip detects unreachable members by its probes.
    case datagramsFailed(any Error)
    /// An exchange of the gossip's state has failed. The gossip makes other attempts.
    case pushPullFailed(PushPullFailure, with: GossipAddress)
}

/// Why an exchange of the gossip's state has failed.
package enum PushPullFailure: Error, Sendable {
    /// There was no response.
    case unanswered(RPCFailure)
    /// The response was a failure.
    case failed
    /// The other node rejected the exchange.
    case refused(GossipRefusal)
    /// The response cannot be decoded.
    case unreadable(DecodingFailure)
}
