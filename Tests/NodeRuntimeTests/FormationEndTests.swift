import Foundation
import Logging
import NIOCore
import NIOPosix
import NodeControl
import PortFixture
import RPC
import RPCFraming
import Ring
import StateMachines
import Testing

@testable import NodeRuntime

@Suite("A new node that finds an existing cluster", .serialized, .timeLimit(.minutes(1)))
struct FormationEndTests {
    private let logger = Logger(label: "peer") { _ in SwiftLogNoOpLogHandler() }

    private func connect(toPort port: Int) async throws -> RPCClientConnection {
        let hello = try Hello(
            role: .peer, nodeID: NodeID(high: 9, low: 9), clusterName: "toystore", features: [.inquiry, .localQuorums])
        while true {
            do {
                return try await RPCClientConnection.connect(
                    to: Endpoint(host: "127.0.0.1", port: port), with: PeerDialer(as: hello),
                    on: MultiThreadedEventLoopGroup.singleton.next())
            } catch {
                // It is not listening yet.
                try Task.checkCancellation()
                await Task.yield()
            }
        }
    }

    @Test("It makes no more promises to other new nodes, not even over connections from before")
    func noMorePromises() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let (seedPort, port) = (try reservePort(), try reservePort())
        async let joining = LocalCluster.start(1, folder: folder, seed: nil) { configuration in
            configuration.port = port
            configuration.partitions = nil
            configuration.expectedNodes = 3
            configuration.seeds = [Endpoint(host: "127.0.0.1", port: seedPort)]
        }
        let connection = try await connect(toPort: port)
        let other = Member(
            id: NodeID(high: 9, low: 9), name: "other", host: "127.0.0.1", port: 1, state: .up,
            holdings: .all(of: RingConfiguration.standard.partitions))
        var note = ByteBuffer()
        FormationNote(expected: 3, configuration: .standard, member: other).encode(into: &note)
        func isAnswered() async throws -> Bool {
            try await !connection.call(.formation, payload: note, timeout: .seconds(10)).flags.contains(.failure)
        }
        while try await !isAnswered(), !Task.isCancelled { await Task.yield() }
        let seed = try await LocalCluster.start(0, folder: folder, seed: nil) { $0.port = seedPort }
        let node = try await joining
        #expect(try await !isAnswered())
        await connection.close()
        await node.stop()
        await seed.stop()
    }
}
