import Causality
import Coordinator
import Foundation
import Logging
import NIOPosix
import RPC
import RPCFraming
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import NodeRuntime

/// What the settings of a server mean for its disk.
@Suite("Acknowledged writes and the disk", .serialized, .timeLimit(.minutes(1)))
struct DurabilityTests {
    private func withNode(
        on disk: VirtualFileSystem, _ durability: Durability = .sync,
        _ body: (NodeServer, _ directory: String) async throws -> Void
    ) async throws {
        let cluster = try await LocalCluster(1) { configuration in
            configuration.fileSystem = disk
            configuration.diskReserve = 512 << 10
            configuration.durability = durability
            // A keepalive would also send what waits in a connection.
            configuration.connections.keepaliveInterval = .seconds(600)
        }
        try await body(cluster.nodes[0], "\(cluster.folder)/0")
        await cluster.stop()
    }

    @Test("With the durability `sync`, an acknowledged write survives a power failure")
    func synced() async throws {
        let disk = VirtualFileSystem()
        try await withNode(on: disk) { node, directory in
            guard case .written = await node.put("key", "value") else {
                Issue.record("the put failed")
                return
            }
            var log = LogEngine.Configuration()
            log.reservedByteCount = 0
            log.preallocationByteCount = 4 << 10
            let engine = try LogEngine(disk.image(), directory: directory + "/store", configuration: log)
            #expect(engine.usage(of: .objects, tokens: 0...UInt64.max).records == 1)
        }
    }

    @Test("Only a node that syncs each write can meet dw", arguments: Durability.allCases)
    func durableWrites(_ durability: Durability) async throws {
        try await withNode(on: VirtualFileSystem(), durability) { node, _ in
            switch await node.put("key", "value", options: RequestOptions(durableWrite: .one)) {
            case .written: #expect(durability == .sync)
            case .failed(.unattainable(.dw, required: 1, replicas: 0)): #expect(durability != .sync)
            case let response: Issue.record("\(response)")
            }
        }
    }

    @Test("A client gets the response to a read that had to wait for the disk at once")
    func uncachedReads() async throws {
        let disk = VirtualFileSystem()
        try await withNode(on: disk) { node, _ in
            _ = await node.put("key", "value")
            disk.setCached(false)
            let client = try await RPCClientConnection.connect(
                to: node.endpoint, with: PeerDialer(as: Hello(role: .client, clusterName: "toystore")),
                on: MultiThreadedEventLoopGroup.singleton.next())
            let began = ContinuousClock.now
            for _ in 0..<40 {
                var payload = ByteBuffer()
                KeyRequest.get(GetRequest(key: ByteBuffer(string: "key"))).encode(into: &payload)
                payload = try await client.call(.request, payload: payload, timeout: .seconds(20)).payload
                guard case .found = try KeyResponse(decoding: &payload) else {
                    Issue.record("the value was not found")
                    return
                }
            }
            // A response that waits for the next timer of its shard takes 300 ms.
            #expect(ContinuousClock.now - began < .seconds(8))
            await client.close()
        }
    }
}
