import Gossip
import NIOCore
import RPC
import StateMachines

/// Where a member listens, and where the others reach it.
struct GossipPlace: Sendable {
    let bound: Endpoint
    /// With the port 0 if it is that of the sockets.
    private let advertised: Endpoint

    init(host: String, port: Int, advertising: String?) throws(GossipNode.StartFailure) {
        guard (0...Endpoint.portLimit).contains(port) else {
            throw .init(description: "the port \(port) is not between 0 and \(Endpoint.portLimit)")
        }
        guard let bound = Self.canonical(host, port: port), advertising != nil || !Self.isWildcard(bound) else {
            throw .init(
                description: "the host “\(host)” is not an IP address at which others can reach this member; "
                    + "to listen on all addresses, pass one of them as `advertising`")
        }
        let given: Endpoint? = advertising.map { Self.canonical($0, port: 0) ?? Self.endpoint($0) } ?? bound
        guard let advertised = given.flatMap({ Self.canonical($0.host, port: $0.port) }), !Self.isWildcard(advertised)
        else { throw .init(description: "the advertised address “\(advertising ?? "")” is not IP or IP:PORT") }
        self.bound = bound
        self.advertised = advertised
    }

    /// Parses `HOST:PORT`.
    static func endpoint(_ text: String) -> Endpoint? {
        Endpoint(text).flatMap { text.hasSuffix(":\($0.port)") ? $0 : nil }
    }

    /// Returns an IP address in the form in which the system reports senders, or `nil` if the host is not one.
    static func canonical(_ host: String, port: Int) -> Endpoint? {
        (try? SocketAddress(ipAddress: host, port: port)).flatMap { Endpoint($0) }
    }

    func address(atPort port: Int) -> GossipAddress {
        let port: UInt16 = UInt16(advertised.port == 0 ? port : advertised.port)
        guard let address = GossipAddress(host: advertised.host, port: port) else {
            preconditionFailure("the IP address \(advertised.host) is too long")
        }
        return address
    }

    func hasIPVersion(of peer: Endpoint) -> Bool { bound.host == "::" || bound.isIPv6 == peer.isIPv6 }

    /// Returns why no datagram would pass between this member and a peer at an IP address. The peer would let it join
    /// over TCP, and then find it unreachable.
    func obstacle(to peer: Endpoint) -> String? {
        guard hasIPVersion(of: peer) else { return "this member listens on \(bound.host), of the other IP version" }
        guard let own = [bound, advertised].first(where: \.isLoopback), !peer.isOnThisMachine else { return nil }
        return "it is on another machine, which cannot reach this member at \(own.host); pass another `host`"
    }

    private static func isWildcard(_ endpoint: Endpoint) -> Bool { endpoint.host == "0.0.0.0" || endpoint.host == "::" }
}
