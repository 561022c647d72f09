import NIOCore
import StateMachines

extension Endpoint {
    /// Creates the endpoint of a socket, or returns `nil` if that is not an IP socket.
    ///
    /// A socket that listens on `::` sees IPv4 peers as `::ffff:10.0.0.1` (RFC 4291, section 2.5.5.2). They get their
    /// IPv4 address, under which the cluster knows them.
    package init?(_ address: SocketAddress) {
        guard let host = address.ipAddress, let port = address.port else { return nil }
        self.init(host: host.contains(".") ? String(host.trimmingPrefix("::ffff:")) : host, port: port)
    }

    /// Whether the host is an IP address, and not a name.
    package var isAddress: Bool { (try? SocketAddress(ipAddress: host, port: 0)) != nil }

    /// Whether the host, which is an IP address, has version 6.
    package var isIPv6: Bool { host.contains(":") }

    /// Whether the host is an IP address that no other machine can reach.
    package var isLoopback: Bool { host.hasPrefix("127.") || host == "::1" }

    /// Whether the host is an IP address of this machine.
    package var isOnThisMachine: Bool {
        guard let canonical = (try? SocketAddress(ipAddress: host, port: 0)).flatMap({ Endpoint($0) }) else {
            return false
        }
        // A connection to the address of all interfaces stays on the machine too.
        if canonical.isLoopback || canonical.host == "0.0.0.0" || canonical.host == "::" { return true }
        return ((try? System.enumerateDevices()) ?? []).contains { $0.address?.ipAddress == canonical.host }
    }
}

extension [Endpoint] {
    /// The addresses of a name without those of the IP version that has fewer, because a machine may have one of each.
    package var oneForEachMachine: [Endpoint] {
        let isIPv6: Bool = 2 * count(where: \.isIPv6) > count
        return filter { $0.isIPv6 == isIPv6 }
    }
}
