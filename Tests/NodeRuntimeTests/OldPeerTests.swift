import Foundation
import Logging
import NIOCore
import NIOPosix
import NodeRequests
import RPC
import RPCFraming
import Ring
import StateMachines
import Synchronization
import Testing

@testable import NodeRuntime

@Suite("Nodes that are older than the previous release", .serialized, .timeLimit(.minutes(2)))
struct OldPeerTests {
    /// What a node of release 0.7 announces. One of 0.8 adds `localQuorums`.
    private static let features = ProtocolFeatures(rawValue: 2 | 4 | 16 | 32 | 64)
    private static let waysOut = "upgrade through 0.8, or stop all members and start them with \(Release.version)"
    private let id = NodeID(high: 1, low: 2)

    /// Connects to a node, and returns the common features.
    private func connect(to node: NodeServer, as hello: Hello) async throws(RPCFailure) -> ProtocolFeatures? {
        let connection = try await RPCClientConnection.connect(
            to: node.endpoint, with: PeerDialer(as: hello), on: node.group.next())
        let features = await connection.remote()?.features
        await connection.close()
        return features
    }

    /// Opens the port of an old node, which accepts all peers.
    private func listen(as node: NodeID, at endpoint: Endpoint) async throws -> RPCListener {
        let acceptor = RPCAcceptor(
            hello: try Hello(role: .peer, nodeID: node, clusterName: "toystore", features: Self.features),
            makeDelegate: { _ in StartupConnection(StartupResponder(configuration: .standard)) })
        return try await RPCListener.bind(
            to: endpoint, acceptor: acceptor, group: MultiThreadedEventLoopGroup.singleton)
    }

    @Test(arguments: [[], ProtocolFeatures.inquiry])
    func `such a node is refused with the ways out, which the log has too`(further: ProtocolFeatures) async throws {
        let (logger, lines) = LogRecorder.logger(level: .notice)
        let cluster = try await LocalCluster(1, logger: logger)
        let hello = try Hello(role: .peer, nodeID: id, clusterName: "toystore", features: Self.features.union(further))
        let failure = await #expect(throws: RPCFailure.self) { try await connect(to: cluster.nodes[0], as: hello) }
        if case .notConnected(.refusedByRemote(.other(let sentence)))? = failure {
            #expect(sentence.hasSuffix(Self.waysOut))
        } else {
            Issue.record("\(String(describing: failure))")
        }
        let line = await lines.next(containing: "connection rejected")
        #expect(line?.metadata["reason"]?.hasSuffix(Self.waysOut) == true)
        await cluster.stop()
    }

    @Test func `a node of the previous release finds all of its features, and a client needs none`() async throws {
        let cluster = try await LocalCluster(1)
        let previous = Self.features.union(.localQuorums)
        let peer = try Hello(role: .peer, nodeID: id, clusterName: "toystore", features: previous)
        #expect(try await connect(to: cluster.nodes[0], as: peer) == previous)
        let client = try Hello(role: .client, clusterName: "toystore", features: [])
        #expect(try await connect(to: cluster.nodes[0], as: client) == [])
        await cluster.stop()
    }

    @Test func `a member does not keep a connection that such a node has accepted`() async throws {
        let (logger, lines) = LogRecorder.logger(level: .debug)
        let cluster = try await LocalCluster(2, logger: logger)
        let other = cluster.nodes[1]
        let own = other.server.control.publishedView.withLock { $0.own }
        await other.stop()
        let listener = try await listen(as: own, at: other.endpoint)
        let line = await lines.first { $0.metadata["reason"]?.hasSuffix(Self.waysOut) == true }
        #expect(line?.metadata["reason"]?.hasPrefix("rejected by this end") == true)
        await listener.close()
        await cluster.stop()
    }

    @Test func `a new node waits for such a seed, and logs the ways out`() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let seed = try await listen(as: id, at: Endpoint(host: "127.0.0.1", port: 0))
        let (logger, lines) = LogRecorder.logger(level: .notice)
        let start = Task { [seeds = [seed.endpoint]] in
            try await LocalCluster.start(0, folder: folder, seed: nil, logger: logger) { $0.seeds = seeds }
        }
        let line = await lines.next(containing: "waiting for a seed")
        #expect(line?.text.hasSuffix(Self.waysOut) == true)
        start.cancel()
        await #expect(throws: StartFailure.self) { _ = try await start.value }
        await seed.close()
    }
}
