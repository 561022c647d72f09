import Glibc
import NIOCore
import RPC
import StateMachines

/// Finds the address on which a node without a host of its own listens.
package enum SeedRoute {
    /// Returns the address of this machine by which it reaches a seed on another one. Returns `nil` if no such seed
    /// resolves in time, and has a route.
    package static func ownAddress(towards seeds: [Endpoint]) async -> String? {
        let found: [[Endpoint]] = await NameLookups.shared.endpoints(ofEach: seeds, within: LoopbackCheck.lookupTimeout)
        // In the order of the seeds, so that each start chooses the same address.
        return found.joined().lazy.filter { !$0.isOnThisMachine }.compactMap(source(towards:)).first
    }

    /// Asks the system for the source of its route. Connecting a socket for datagrams sends nothing.
    private static func source(towards endpoint: Endpoint) -> String? {
        guard let target = try? SocketAddress(ipAddress: endpoint.host, port: endpoint.port) else { return nil }
        let descriptor: Int32 = socket(target.protocol.rawValue, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        guard target.withSockAddr({ connect(descriptor, $0, socklen_t($1)) }) == 0 else { return nil }
        var (storage, length): (sockaddr_storage, socklen_t) = (.init(), socklen_t(MemoryLayout<sockaddr_storage>.size))
        let own: SocketAddress? = withUnsafeMutableBytes(of: &storage) { bytes in
            guard getsockname(descriptor, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length) == 0
            else { return nil }
            return endpoint.isIPv6
                ? SocketAddress(bytes.load(as: sockaddr_in6.self)) : SocketAddress(bytes.load(as: sockaddr_in.self))
        }
        return own.flatMap { Endpoint($0) }.flatMap { $0.isOnlyLocal ? nil : $0.host }
    }
}

extension Endpoint {
    /// Whether the source of a route is of no use to other machines, because the route's device has no address yet.
    fileprivate var isOnlyLocal: Bool { isLoopback || host == "0.0.0.0" || host == "::" }
}
