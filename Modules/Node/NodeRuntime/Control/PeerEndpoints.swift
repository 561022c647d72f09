import Gossip
import NodeRequests
import RPC
import Ring
import StateMachines

/// The endpoints and names of the other members that a set of connections was last given.
struct PeerEndpoints {
    private struct Peer: Equatable {
        var endpoints: [Endpoint]
        var name: String
    }

    private var peers: [NodeID: Peer] = [:]

    /// Gives the connections the endpoints and names that have changed, and removes nodes that are no longer members.
    mutating func update(from view: ClusterView, on connections: PeerConnections?) {
        var current: [NodeID: Peer] = [:]
        for member in view.ring.members where member.id != view.own {
            let peer = Peer(endpoints: view.addresses(of: member.id).map(\.endpoint), name: member.name)
            current[member.id] = peer
            if peer != peers[member.id] {
                connections?.setEndpoints(peer.endpoints, of: member.id, named: peer.name)
            }
        }
        for (node, _) in peers where current[node] == nil {
            connections?.remove(node)
        }
        peers = current
    }
}
