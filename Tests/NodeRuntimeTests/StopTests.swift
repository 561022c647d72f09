import ClusterMessages
import Coordinator
import Foundation
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeRuntime
import StateMachines
import Testing

@Suite("Failed starts, and stopped nodes", .serialized, .timeLimit(.minutes(1)))
struct StopTests {
    /// Starts a node on `port`, which must fail, and then another one with the same folder on a free port, which must
    /// succeed.
    private func fail(onPort port: Int) async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        do {
            let node = try await LocalCluster.start(0, folder: folder, seed: nil) { $0.port = port }
            Issue.record("the node started")
            await node.stop()
        } catch StartFailure.port(let text) {
            #expect(text.contains("port \(port) is in use by another process"))
        }
        let node = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        guard case .written = await node.put("key", "value") else {
            Issue.record("the put failed")
            return
        }
        await node.stop()
    }

    @Test("If a start fails because its port is in use, the data directory can be used again")
    func portInUse() async throws {
        let cluster = try await LocalCluster(1)
        try await fail(onPort: cluster.nodes[0].endpoint.port)
        await cluster.stop()
    }

    @Test(
        "If a start fails because its UDP port is in use, the storage is closed and the data directory can be used again"
    )
    func datagramsInUse() async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let socket = try await DatagramBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        try await fail(onPort: try #require(socket.localAddress?.port))
        try await socket.close()
    }

    @Test("A stopped node still answers every call of its own process, and has released its data directory")
    func stopped() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let node = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        async let other: Void = node.stop()
        await node.stop()
        await other
        await node.stop()

        await node.whenServing()
        #expect(await node.memberCount() == 1)
        let put = await node.put("key", "value")
        #expect(put == .failed(.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)))
        let readiness = try await node.service.readiness()
        #expect(readiness == .notReady("this node has stopped"))
        let status = try await node.service.clusterStatus()
        #expect(status.members.map(\.name) == ["node0"])
        let ring = try await node.service.ringStatus()
        #expect(ring.owners.count == 64)
        let location = try await node.service.locate(ByteBuffer(string: "key"))
        #expect(location.owners.map(\.name) == ["node0"])

        // The first object still exists, but its directory can be used again.
        let again = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        await again.stop()
        #expect(node.name == "node0")
    }
}
