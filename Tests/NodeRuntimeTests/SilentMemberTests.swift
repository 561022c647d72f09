import ClusterMessages
import Coordinator
import Logging
import NIOCore
import NIOPosix
import NodeControl
import RPC
import RPCFraming
import Ring
import StateMachines
import Synchronization
import Testing

@testable import NodeRuntime

/// A member that accepts connections, and never answers.
private final class SilentMember: Sendable {
    /// A request that the member has received.
    struct Received: Sendable {
        var kind: FrameKind
        /// The number of the connection.
        var connection: Int
    }

    let id = NodeID(high: 9, low: 9)
    let requests: AsyncStream<Received>
    private let listener: RPCListener

    private final class Delegate: RPCConnectionDelegate {
        private let number: Int
        private let report: AsyncStream<Received>.Continuation

        init(_ number: Int, _ report: AsyncStream<Received>.Continuation) {
            self.number = number
            self.report = report
        }

        func connection(_ connection: RPCConnection, received frame: Frame) {
            report.yield(Received(kind: frame.kind, connection: number))
        }

        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
    }

    /// Opens the member's port, and adds its record to the membership of a node.
    init(in node: NodeServer) async throws {
        let (requests, report) = AsyncStream.makeStream(of: Received.self)
        self.requests = requests
        let hello = try Hello(role: .peer, nodeID: id, clusterName: "toystore", features: .localQuorums)
        let connectionCount = Atomic(0)
        listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0),
            acceptor: RPCAcceptor(hello: hello) { _ in
                Delegate(connectionCount.add(1, ordering: .relaxed).newValue, report)
            }, group: .singletonMultiThreadedEventLoopGroup)
        let connection = try await RPCClientConnection.connect(
            to: node.endpoint, with: PeerDialer(as: hello), on: node.group.next())
        var exchange = MembershipExchange(configuration: .standard, membership: Membership())
        // The first answer has the configuration of the cluster, which the second request needs.
        for _ in 0..<2 {
            var payload = ByteBuffer()
            exchange.encode(into: &payload)
            payload = try await connection.call(.exchange, payload: payload, timeout: .seconds(10)).payload
            exchange = try MembershipExchange(decoding: &payload)
            exchange.membership.merge(
                Member(
                    id: id, name: "silent", host: "127.0.0.1", port: UInt16(listener.endpoint.port), state: .up,
                    holdings: .all(of: exchange.configuration.partitions)))
        }
        await connection.close()
    }

    /// Waits for the next request of a kind, and returns its connection. Returns `nil` if the test has ended.
    func connection(ofNext kind: FrameKind) async -> Int? {
        await requests.first { $0.kind == kind }?.connection
    }

    func stop() async {
        await listener.close()
    }
}

@Suite("A node with a member that never answers", .serialized, .timeLimit(.minutes(1)))
struct SilentMemberTests {
    /// Of requests that are still in flight when the node stops.
    private let options = RequestOptions(write: .all, timeout: Duration.seconds(60).nanoseconds)

    /// Runs a test with a node that has published its membership with the silent member. The test also gets the
    /// connection of the node's control plane to that member.
    private func withMember(
        logger: Logger? = nil, _ body: (NodeServer, SilentMember, Int) async throws -> Void
    ) async throws {
        let cluster = try await LocalCluster(1, logger: logger) { $0.eventLoops = 1 }
        let member = try await SilentMember(in: cluster.nodes[0])
        try await body(cluster.nodes[0], member, try #require(await member.connection(ofNext: .exchange)))
        await cluster.stop()
        await member.stop()
    }

    @Test("Requests for keys and those of the control plane use different connections")
    func connections() async throws {
        try await withMember { node, member, controlConnection in
            async let put = node.put("key", "value", options: options)
            let connection = await member.connection(ofNext: .replica)
            #expect(connection != nil && connection != controlConnection)
            await node.stop(grace: .zero)
            _ = await put
        }
    }

    @Test("Lines about connections to it have its name, and its ID in a field of its own")
    func log() async throws {
        let (logger, lines) = LogRecorder.logger(level: .info)
        try await withMember(logger: logger) { _, member, _ in
            let fields = try #require(await lines.next(containing: "connected to peer")).metadata
            #expect(fields["member"] == "silent" && fields["id"] == "\(member.id)")
        }
    }

    @Test("The cluster's status does not wait for it")
    func status() async throws {
        try await withMember { node, _, _ in
            let members = await node.clusterStatus().members
            #expect(members.map(\.name).sorted() == ["node0", "silent"])
            for member in members {
                #expect(member.reachable && member.answered == (member.name == "node0"), "\(member)")
            }
        }
    }

    @Test("A stop answers the requests of this process that wait for it")
    func stop() async throws {
        try await withMember { node, member, _ in
            async let put = node.put("key", "value", options: options)
            _ = await member.connection(ofNext: .replica)
            await node.stop(grace: .zero)
            #expect(await put == .failed(.timeout(required: 1, available: 0, outcome: .unknown)))
        }
    }
}
