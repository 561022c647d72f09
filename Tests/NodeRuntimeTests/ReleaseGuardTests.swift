import Causality
import Coordinator
import Logging
import NIOCore
import NIOPosix
import NodeCore
import RPC
import Ring
import StateMachines
import Storage
import Synchronization
import Testing
import WireFormat

@testable import NodeGate
@testable import NodeRuntime

@Suite("Nodes that cannot read registers", .serialized, .timeLimit(.minutes(2)))
struct ReleaseGuardTests {
    private let id = NodeID(high: 1, low: 2)

    /// Creates a register at only one member of a cluster with one replica.
    private func createRegister(in cluster: LocalCluster) async throws {
        func isSettled(_ node: NodeServer) -> Bool {
            let ring = node.server.control.publishedView.withLock { $0.ring }
            return ring.members.count == 2 && ring.partitions.allSatisfy { ring.replicas(of: $0).count == 1 }
        }
        while !cluster.nodes.allSatisfy(isSettled) { try await Task.sleep(for: .milliseconds(50)) }
        let increment = AtomicCommand(AtomicOperation(.increment(1)), on: ByteBuffer(string: "counter"))
        while true {
            let response: KeyResponse = await withCheckedContinuation { done in
                cluster.nodes[0].gate.serve(.atomic(increment), in: RequestContext(via: .embedded)) {
                    done.resume(returning: $0)
                }
            }
            if response.dot != nil { return }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Asks a node as one does that wants to join.
    private func inquire(at seed: NodeServer, features: ProtocolFeatures) async throws -> SeedReport.Finding {
        let hello = try Hello(role: .peer, nodeID: id, clusterName: "toystore", features: features.union(.inquiry))
        let client = InquiryClient(as: hello, with: PeerDialer(as: hello), on: seed.group.next())
        return await client.ask([seed.endpoint])[0].finding
    }

    @Test func `such a node can join until any member has a register, even if its seed has none`() async throws {
        let cluster = try await LocalCluster(2) { $0.replicas = 1 }
        for seed in cluster.nodes { #expect(try await inquire(at: seed, features: .extensions).isConfirmed) }
        try await createRegister(in: cluster)
        try #require(cluster.nodes.count { $0.server.control.storage.reader.hasRegisters } == 1)
        for seed in cluster.nodes {
            #expect(try await !inquire(at: seed, features: .extensions).isConfirmed)
            let finding = try await inquire(at: seed, features: .extensions)
            #expect("\(finding)".contains("the cluster has used atomic operations"))
            #expect(try await inquire(at: seed, features: [.extensions, .registers]).isConfirmed)
        }
        await cluster.stop()
    }

    @Test func `a node without groups can join until any member has a page, even if its seed has none`() async throws {
        let cluster = try await LocalCluster(2) { $0.replicas = 1 }
        try await createRegister(in: cluster)
        let earlier: ProtocolFeatures = [.extensions, .registers]
        for seed in cluster.nodes { #expect(try await inquire(at: seed, features: earlier).isConfirmed) }
        let page = PutRequest(key: ClosedKeys.start(of: .page, at: 1), content: .value(ByteBuffer(), contentType: ""))
        let response: KeyResponse = await withCheckedContinuation { done in
            cluster.nodes[0].gate.node.perform(.put(page), via: .embedded) { done.resume(returning: $0) }
        }
        try #require(cluster.nodes.count { $0.server.control.storage.reader.hasGroups } == 1, "\(response)")
        for seed in cluster.nodes {
            #expect(try await !inquire(at: seed, features: earlier).isConfirmed)
            let finding = try await inquire(at: seed, features: earlier)
            #expect("\(finding)".contains("the cluster has used groups"))
            #expect(try await inquire(at: seed, features: earlier.union(.groups)).isConfirmed)
        }
        await cluster.stop()
    }

    @Test func `such a node can connect if it may be a former member, but not as a member`() async throws {
        let cluster = try await LocalCluster(2) { $0.replicas = 1 }
        try await createRegister(in: cluster)
        let node = try #require(cluster.nodes.first { $0.server.control.storage.reader.hasRegisters })
        let member = node.server.control.publishedView.withLock { view in
            view.ring.members.map(\.id).first { $0 != view.own }
        }
        for sender in [try #require(member), id] {
            let hello = try Hello(role: .peer, nodeID: sender, clusterName: "toystore", features: .extensions)
            let client = InquiryClient(as: hello, with: PeerDialer(as: hello), on: node.group.next())
            let finding = await client.ask([node.endpoint])[0].finding
            #expect("\(finding)".contains("has used atomic operations") == (sender == member))
        }
        await cluster.stop()
    }

    @Test func `a member with registers does not keep a connection that such a node has accepted`() async throws {
        let (logger, lines) = LogRecorder.logger(level: .debug)
        let cluster = try await LocalCluster(2, logger: logger) { $0.replicas = 1 }
        try await createRegister(in: cluster)
        let other = try #require(cluster.nodes.first { !$0.server.control.storage.reader.hasRegisters })
        let own = other.server.control.publishedView.withLock { $0.own }
        await other.stop()
        let downgraded = RPCAcceptor(
            hello: try Hello(role: .peer, nodeID: own, clusterName: "toystore"),
            makeDelegate: { _ in StartupConnection(StartupResponder(configuration: .standard)) })
        let listener = try await RPCListener.bind(
            to: other.endpoint, acceptor: downgraded, group: MultiThreadedEventLoopGroup.singleton)
        let line = await lines.first { $0.metadata["reason"]?.contains("has used atomic operations") == true }
        #expect(line?.metadata["reason"]?.hasPrefix("rejected by this end") == true)
        await listener.close()
        await cluster.stop()
    }
}

extension SeedReport.Finding {
    fileprivate var isConfirmed: Bool { if case .member(_, isStarting: false) = self { true } else { false } }
}
