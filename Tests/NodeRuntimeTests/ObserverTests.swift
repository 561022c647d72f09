import NodeControl
import RPC
import Testing

@testable import NodeRuntime

@Suite("Subscribers to the observations of a node", .timeLimit(.minutes(1)))
struct ObserverTests {
    @Test("They receive those of the start, of connections, of the state machines and of other servers in one stream")
    func oneStream() async throws {
        let (sources, report) = AsyncStream.makeStream(of: String.self)
        let cluster = try await LocalCluster(1) { configuration in
            configuration.observers.append { observation in
                switch observation {
                case .start(.opened): report.yield("start")
                case .rpc(.listening): report.yield("RPC")
                case .request: report.yield("shard")
                case .http(.refused): report.yield("HTTP")
                default: break
                }
            }
        }
        let node = cluster.nodes[0]
        _ = await node.put("key", "value")
        node.observers.observe(.http(.refused))
        await cluster.stop()
        report.finish()
        #expect(await sources.reduce(into: []) { $0.append($1) } == ["RPC", "start", "shard", "HTTP"])
    }
}
