import Glibc
import Synchronization

/// A network of loopback addresses, for systems without namespaces. No rule has an effect.
package final class LoopbackNetwork: TestNetwork {
    private struct State {
        /// The address and the first port of each host.
        var hosts: [Int: (address: IPv4Address, port: Int)] = [:]
        /// The last byte of the latest address.
        var last: UInt8 = 0
    }

    /// How many ports a host has.
    private static let portCount = 10
    /// Where the ports of a host begin: below those that the system assigns to connections.
    private static let firstPorts = 10_000..<32_000

    private let state = Mutex(State())

    let capabilities: Set<LinkCapability> = []

    /// Creates a network without hosts.
    init() {}

    func add(_ host: Int) throws -> (address: String, port: Int) {
        try state.withLock { state in
            let address = try Self.nextAddress(of: &state, for: host)
            // Random, because another run may use the same addresses.
            let port = (0..<100).lazy
                .map { _ in Int.random(in: Self.firstPorts) / Self.portCount * Self.portCount }
                .first { Self.arePortsFree(from: $0, at: address) }
            guard let port else {
                throw NetworkFailure(
                    "\(TestHost.name(of: host)) gets no ports: no \(Self.portCount) ports in a row are free at \(address)"
                )
            }
            state.hosts[host] = (address, port)
            return (address.description, port)
        }
    }

    func command(_ command: NodeCommand, on host: Int) -> NodeCommand { command }

    func setRules(_ rules: LinkRules, from sender: Int, to receiver: Int) {}

    func move(_ host: Int, to address: String?) throws -> String {
        try state.withLock { state in
            guard let port = state.hosts[host]?.port else {
                throw NetworkFailure("\(TestHost.name(of: host)) cannot move: it is not in the network")
            }
            if let address {
                guard let next = IPv4Address(address),
                    !state.hosts.contains(where: { $0.key != host && $0.value.address == next })
                else {
                    throw NetworkFailure("\(TestHost.name(of: host)) cannot move to \(address): another host is there")
                }
                state.hosts[host] = (next, port)
                return address
            }
            var next: IPv4Address
            repeat {
                next = try Self.nextAddress(of: &state, for: host)
            } while !Self.arePortsFree(from: port, at: next)
            state.hosts[host] = (next, port)
            return next.description
        }
    }

    private static func nextAddress(of state: inout State, for host: Int) throws -> IPv4Address {
        guard state.last < 254 else {
            throw NetworkFailure("\(TestHost.name(of: host)) gets no address: all in 127.0.77.0/24 have been used")
        }
        state.last += 1
        return IPv4Address(127, 0, 77, state.last)
    }

    /// Returns free first ports for `count` hosts that share 127.0.0.1, from `first` upwards; fewer if there are not
    /// as many.
    package static func freePorts(_ count: Int, from first: Int) -> [Int] {
        let candidates = stride(from: first, to: 65_500, by: portCount)
        return Array(candidates.lazy.filter { arePortsFree(from: $0, at: IPv4Address(127, 0, 0, 1)) }.prefix(count))
    }

    /// Returns whether all ports of a host are free, for TCP and for UDP.
    private static func arePortsFree(from first: Int, at address: IPv4Address) -> Bool {
        (first..<first + portCount).allSatisfy { port in
            [SOCK_STREAM, SOCK_DGRAM].allSatisfy { kind in
                let socket = socket(AF_INET, Int32(kind.rawValue), 0)
                guard socket >= 0 else { return false }
                defer { close(socket) }
                var name = sockaddr_in()
                name.sin_family = sa_family_t(AF_INET)
                name.sin_port = UInt16(port).bigEndian
                name.sin_addr.s_addr = address.number.bigEndian
                return withUnsafePointer(to: name) { pointer in
                    pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                        bind(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
                    }
                }
            }
        }
    }
}
