import Causality
import Consensus
import Coordinator
import RPCFraming
import ReplicaSync
import SimulatedNode
import StateMachines

/// A frame that is about to arrive at a host, as far as a script can hold it back.
struct Message {
    enum Kind: CaseIterable {
        /// A write for its coordinator, or the question for that node's time.
        case forward
        case read
        /// A write for a replica or a fallback, or a repair.
        case store
        case prepare, accept
        /// The answer to a prepare or an accept. All other kinds are requests.
        case vote
        case pull
        /// An offer or a delivery of hints or strays.
        case handover
        /// A question of a comparison, a revalidation or a replica that catches up.
        case inspect
        /// The steps of a round of reaping.
        case poll, confirm, drop
        /// An exchange of memberships or of gossip state, or an operator's command.
        case control
    }

    let kind: Kind
    /// The indices of the hosts.
    let sender: Int
    let recipient: Int
    let frame: Frame
    let event: ClusterEvent

    /// Returns `nil` if the event does not bring such a frame.
    init?(_ event: ClusterEvent, in world: World) {
        switch event {
        case .frame(.node(.asked(let frame, _, let connection)), let host, _, _, _),
            .host(.node(.asked(let frame, _, let connection)), let host, _):
            (self.frame, recipient) = (frame, Int(host))
            (kind, sender) = (Self.kind(ofRequest: frame), world.connections.requester(over: Int(connection)))
        case .frame(.node(.answered(let frame, _, _)), let host, _, let link, _) where frame.kind == .consensus:
            (self.frame, recipient) = (frame, Int(host))
            (kind, sender) = (.vote, world.connections.ends(of: Int(link)).responder)
        default:
            return nil
        }
        self.event = event
    }

    private static func kind(ofRequest frame: Frame) -> Kind {
        var payload = frame.payload
        if frame.kind == .consensus, let exchange = try? Exchange(decoding: &payload) {
            return exchange.object.hasVoted ? .accept : .prepare
        }
        if frame.kind == .reads { return .read }
        if frame.kind == .replica, let request = try? PeerRequest(decoding: &payload) {
            return switch request {
            case .coordinate, .time: .forward
            case .read: .read
            case .store: .store
            }
        }
        guard frame.kind == .handoff, let request = try? HandoffRequest(decoding: &payload) else { return .control }
        return switch request {
        case .pull, .bulk: .pull
        case .offer, .offerDigest, .deliver: .handover
        case .inspect: .inspect
        case .reap(.poll, _): .poll
        case .reap(.confirm, _): .confirm
        case .reap(.drop, _): .drop
        case .direct: .control
        }
    }
}
