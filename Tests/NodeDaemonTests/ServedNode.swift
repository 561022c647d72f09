import ClusterClient
import Logging
import NIOCore
import NIOPosix
import NodeHTTPAPI
import NodeRedisAPI
import NodeRuntime
import NodeSettings
import RPC
import RPCFraming
import StateMachines
import Testing

@testable import NodeDaemon
@testable import Toystore

/// A node in memory with all of its interfaces, connected as in `toystore-node`, on ports that the system chooses.
struct ServedNode {
    static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    let embedded: ToystoreNode
    let httpPort: Int
    let redisPort: Int
    let atomicPort: Int
    /// How the requests are sent: in plaintext unless there is `tls`, and with the token if there is one.
    var tls: ClientTLS?
    var token: String?

    /// Runs a test with the first node of a cluster of `members`, all of which are configured alike.
    static func run(
        members: Int = 1, configure: (inout ServerConfiguration) -> Void, _ body: (ServedNode) async throws -> Void
    ) async throws {

        var configuration = DaemonConfiguration()
        configuration.server = try .inMemory()
        (configuration.server.partitions, configuration.server.eventLoops) = (64, 2)
        configuration.redisFlush = .all
        configure(&configuration.server)
        var nodes: [ToystoreNode] = []
        for _ in 0..<members {
            nodes.append(try await .start(configuration.server, logger: logger))
            try await nodes.last?.whenServing()
            configuration.server.seeds = [nodes[0].server.endpoint]
        }
        let servers = ClientServers(
            node: nodes[0].server, configuration: configuration, events: EventFeed(), logger: logger)
        let (bound, report) = AsyncStream.makeStream(of: Int.self)
        var ports = bound.makeAsyncIterator()
        let anyPort = Endpoint(host: "127.0.0.1", port: 0)
        let http = Task { try await servers.http(at: anyPort) { report.yield($0) }.run() }
        let httpPort = try #require(await ports.next())
        let redis = Task { try await servers.redis(at: anyPort) { report.yield($0) }.run() }
        let redisPort = try #require(await ports.next())
        let atomic = Task { try await servers.redis(at: anyPort, isAtomic: true) { report.yield($0) }.run() }
        let atomicPort = try #require(await ports.next())
        do {
            try await body(
                ServedNode(embedded: nodes[0], httpPort: httpPort, redisPort: redisPort, atomicPort: atomicPort))
        } catch {
            Issue.record(error)
        }
        for task in [http, redis, atomic] {
            task.cancel()
            try await task.value
        }
        for node in nodes { await node.stop() }
    }

    /// Sends a request whose line begins with `start`, and returns the whole response.
    func http(_ start: String, fields: String = "", body: String = "") async throws -> String {
        let fields = fields + (token.map { "Authorization: Bearer \($0)\r\n" } ?? "")
        return try await exchange(
            "\(start) HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n\(fields)"
                + "Content-Length: \(body.utf8.count)\r\n\r\n\(body)", at: httpPort)
    }

    /// Sends an inline command, and returns its reply, followed by that of `QUIT`.
    func redis(_ command: String, isAtomic: Bool = false) async throws -> String {
        try await exchange(
            (token.map { "AUTH \($0)\r\n" } ?? "") + "\(command)\r\nQUIT\r\n", at: isAtomic ? atomicPort : redisPort)
    }

    /// Sends the request that `encode` writes, and returns the response.
    func rpc(_ kind: FrameKind, asPeer: Bool = false, _ encode: (inout ByteBuffer) -> Void) async throws -> Frame {
        let id = asPeer ? NodeID(high: 7, low: 7) : .zero
        let hello = try Hello(
            role: asPeer ? .peer : .client, nodeID: id, clusterName: "toystore", features: .localQuorums,
            credential: ByteBuffer(string: token ?? ""))
        var dialer = PeerDialer(as: hello)
        dialer.encryption = tls?.encryption
        let connection = try await RPCClientConnection.connect(
            to: embedded.server.endpoint, with: dialer, on: MultiThreadedEventLoopGroup.singleton.next())
        var payload = ByteBuffer()
        encode(&payload)
        let response = try await connection.call(kind, payload: payload, timeout: .seconds(30))
        await connection.close()
        return response
    }

    /// Sends text, and returns all that the node sends until it closes the connection.
    func exchange(_ text: String, at port: Int) async throws -> String {
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connect(host: "127.0.0.1", port: port).flatMap { [tls] channel in
                (tls?.encryption.encrypt(channel, to: "127.0.0.1") ?? channel.eventLoop.makeSucceededFuture(nil))
                    .flatMapThrowing { _ in
                        try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                    }
            }.get()
        return try await channel.executeThenClose { inbound, outbound in
            try await outbound.write(ByteBuffer(string: text))
            var answer = ByteBuffer()
            for try await bytes in inbound { answer.writeImmutableBuffer(bytes) }
            return String(buffer: answer)
        }
    }
}
