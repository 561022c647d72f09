import ClusterClient
import Coordinator
import NIOCore
import NIOPosix
import RPC
import StateMachines
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct NameTests {
    /// Gives every name these addresses.
    private final class NameServer: Sendable {
        let hosts: Mutex<[String]>

        init(_ hosts: String...) { self.hosts = Mutex(hosts) }

        func serve(_ configuration: inout ClientConfiguration) {
            configuration.lookups = NameLookups { _ in
                self.hosts.withLock { $0 }.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
            }
        }
    }

    @Test func `the addresses of a name take its place, and keep their order`() {
        let (name, last): (Endpoint, Endpoint) = (Endpoint(host: "all"), Endpoint(host: "10.0.0.9"))
        let hosts: [Endpoint] = (1...3).map { Endpoint(host: "10.0.0.\($0)") }
        let nodes: [Destination] = hosts.map { Destination($0, name: "all") }
        var router = Router(given: [name, last], silenceLimit: .milliseconds(100), refreshInterval: .seconds(1))
        #expect(router.resolve(name, to: [hosts[0], hosts[1]]) == [Destination(name)])
        #expect(router.resolve(name, to: [hosts[2], hosts[1]]) == [nodes[0]])
        #expect(router.route(to: .anyNode, at: .zero) == [nodes[1], nodes[2], Destination(last)])
    }

    @Test func `a request passes over an address of a name at which a node hangs`() async throws {
        let node: FakeNode = try await .start(.absent)
        let hanging = try await ServerBootstrap(group: group).bind(host: "127.0.0.2", port: node.endpoint.port).get()
        let names: NameServer = NameServer("127.0.0.2", "127.0.0.1")
        try await withClient(of: Endpoint(host: "all", port: node.endpoint.port), configure: names.serve) { client in
            for _ in 0..<2 { _ = try await client.get("key", options: RequestOptions(timeout: .seconds(6))) }
        }
        #expect(node.requests.count == 2)
        try await hanging.close()
        await node.stop()
    }

    @Test func `a client does not connect again to an address that its name has lost`() async throws {
        let first: FakeNode = try await .start(.absent)
        let port: Int = first.endpoint.port
        let names: NameServer = NameServer("127.0.0.1")
        try await withClient(of: Endpoint(host: "all", port: port), configure: names.serve) { client in
            _ = try await client.get("key")
            await first.stop()
            names.hosts.withLock { $0 = ["127.0.0.2"] }
            let stranger: FakeNode = try await .start(port: port, .absent)
            // The result of the last lookup has to expire.
            try await Task.sleep(for: .seconds(1))
            let failure: ClientFailure? = await #expect(throws: ClientFailure.self) { try await client.get("key") }
            guard case .unreachable(let tried) = failure else { throw try #require(failure) }
            #expect(tried.map(\.endpoint) == [Endpoint(host: "127.0.0.2", port: port)])
            #expect(stranger.connectionCount == 0)
            await stranger.stop()
        }
    }
}
