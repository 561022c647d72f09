import Causality
import Gossip
import StateMachines

/// Decides which messages are good readings of the members' clocks.
///
/// The readings come with messages that are exchanged anyway: the acknowledgements of gossip pings, and the memberships
/// that a starting node receives from a majority of its peers before it coordinates writes. A reading needs the time at
/// which its request was sent, so this type remembers the last pings. `ClusterClock` computes the common time.
struct MemberClocks {
    /// A ping that was not acknowledged yet.
    private struct Ping {
        let sequence: UInt64
        let target: NodeID
        let address: GossipAddress
        let sent: Instant
    }

    /// The maximum number of pings to remember. There are more only if acknowledgements are lost.
    private static let pingLimit = 8

    /// The members' clocks, and the cluster's common time.
    var clock: ClusterClock
    private var pings: [Ping] = []

    init(own: NodeID) {
        clock = ClusterClock(own: own)
    }

    /// Returns a datagram with this node's clock if it is an acknowledgement, and remembers it if it is a ping.
    mutating func stamp(_ datagram: GossipDatagram, to address: GossipAddress, at now: Instant) -> GossipDatagram {
        var datagram = datagram
        switch datagram.message {
        case .acknowledgement:
            datagram.clock = clock.ownTime(at: now)
        case .ping(let sequence, _, let target, _):
            if pings.count == Self.pingLimit {
                pings.removeFirst()
            }
            pings.append(Ping(sequence: sequence, target: target, address: address, sent: now))
        case .pingRequest, .negativeAcknowledgement, .updates:
            break
        }
        return datagram
    }

    /// Reads the clock of a member from its acknowledgement. Ignores acknowledgements that a helper has forwarded,
    /// because their travel time is not known. Returns the member and its round trip, in nanoseconds.
    mutating func read(
        _ datagram: GossipDatagram, from address: GossipAddress, at now: Instant, isMember: (NodeID) -> Bool
    ) -> (member: NodeID, roundTrip: Int64)? {
        guard case .acknowledgement(let sequence, let source, _) = datagram.message,
            let index = pings.firstIndex(where: { $0.sequence == sequence && $0.target == source })
        else { return nil }
        let ping = pings.remove(at: index)
        guard ping.address == address, isMember(source) else { return nil }
        clock.observe(datagram.clock, of: source, sent: ping.sent, received: now)
        return (source, ping.sent.nanoseconds(to: now))
    }
}
