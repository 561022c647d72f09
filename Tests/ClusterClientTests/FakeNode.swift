import Causality
import ClusterClient
import ClusterMessages
import Coordinator
import KeyQueries
import Logging
import NIOCore
import NIOPosix
import PortFixture
import RPC
import RPCFraming
import StateMachines
import Synchronization

let quietLogger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
let group = MultiThreadedEventLoopGroup.singleton
let key = ByteBuffer(string: "key")

/// A node that responds as a test defines, and records the requests.
final class FakeNode: Sendable {
    /// What happens to a request.
    enum Answer: Sendable {
        case response(KeyResponse)
        /// A reply with the failure flag.
        case failure(RequestFailure)
        case bytes(ByteBuffer)
        /// No response, and the connection is closed.
        case end
        /// No response.
        case silence
    }

    private struct State {
        var asked: [(kind: FrameKind, payload: ByteBuffer)] = []
        var connections: [NIOLoopBound<RPCConnection>] = []
        var connectionCount = 0
    }

    private let listener: RPCListener
    private let shared: Shared
    var endpoint: Endpoint { listener.endpoint }

    private final class Shared: Sendable {
        let state = Mutex(State())
        let answer: @Sendable (FrameKind, ByteBuffer) -> Answer

        init(answer: @escaping @Sendable (FrameKind, ByteBuffer) -> Answer) {
            self.answer = answer
        }
    }

    private init(listener: RPCListener, shared: Shared) {
        self.listener = listener
        self.shared = shared
    }

    static func start(
        port: Int = 0, cluster: String = "toys", id: NodeID = NodeID(high: 7, low: 7),
        features: ProtocolFeatures = .extensions,
        answer: @escaping @Sendable (FrameKind, ByteBuffer) -> Answer
    ) async throws -> FakeNode {
        let shared = Shared(answer: answer)
        let hello = try Hello(role: .peer, nodeID: id, clusterName: cluster, features: features)
        let listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: port),
            acceptor: RPCAcceptor(hello: hello) { connection in
                shared.state.withLock {
                    $0.connectionCount += 1
                    $0.connections.append(NIOLoopBound(connection, eventLoop: connection.eventLoop))
                }
                return Delegate(shared)
            }, group: group)
        return FakeNode(listener: listener, shared: shared)
    }

    static func start(port: Int = 0, cluster: String = "toys", _ response: KeyResponse) async throws -> FakeNode {
        try await start(port: port, cluster: cluster) { _, _ in .response(response) }
    }

    /// The received requests, in order.
    var requests: [KeyRequest] {
        shared.state.withLock { $0.asked }.compactMap { asked in
            var payload = asked.payload
            return asked.kind == .request ? try? KeyRequest(decoding: &payload) : nil
        }
    }

    var queries: [ClusterRequest] {
        shared.state.withLock { $0.asked }.compactMap { asked in
            var payload = asked.payload
            return asked.kind == .query ? try? ClusterRequest(decoding: &payload) : nil
        }
    }

    var feedRequests: [ChangesRequest] {
        shared.state.withLock { $0.asked }.compactMap { asked in
            var payload = asked.payload
            guard asked.kind == .keys, case .changes(let request)? = try? KeyQuery(decoding: &payload) else {
                return nil
            }
            return request
        }
    }

    var connectionCount: Int { shared.state.withLock { $0.connectionCount } }

    /// Closes every connection and stops listening.
    func stop() async {
        await listener.close()
        for connection in shared.state.withLock({ $0.connections }) {
            try? await connection.eventLoop.submit { connection.value.close() }.get()
        }
    }

    private final class Delegate: RPCConnectionDelegate {
        private let shared: Shared

        init(_ shared: Shared) {
            self.shared = shared
        }

        func connection(_ connection: RPCConnection, received frame: Frame) {
            shared.state.withLock { $0.asked.append((frame.kind, frame.payload)) }
            var payload = ByteBuffer()
            var flags = FrameFlags.reply
            switch shared.answer(frame.kind, frame.payload) {
            case .response(let response): response.encode(into: &payload)
            case .failure(let failure):
                failure.encode(into: &payload)
                flags.insert(.failure)
            case .bytes(let bytes): payload = bytes
            case .end:
                connection.close()
                return
            case .silence: return
            }
            _ = connection.send(kind: frame.kind, flags: flags, requestID: frame.requestID, payload: payload)
        }

        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
    }
}

/// A node that hangs: it accepts TCP connections, and never sends anything.
final class MuteNode: Sendable {
    private let channel: any Channel
    var endpoint: Endpoint { Endpoint(host: "127.0.0.1", port: channel.localAddress?.port ?? 0) }

    init() async throws {
        channel = try await ServerBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
    }

    func stop() async throws {
        try await channel.close()
    }
}

/// Returns an endpoint of this host on which nothing listens.
func deadEndpoint() throws -> Endpoint {
    Endpoint(host: "127.0.0.1", port: try reservePort())
}

/// Runs a test with a client of these nodes.
func withClient(
    of nodes: Endpoint..., configure: (inout ClientConfiguration) -> Void = { _ in },
    _ body: (ToystoreClient) async throws -> Void
) async throws {
    var configuration = ClientConfiguration()
    configuration.timeout = .seconds(30)
    configure(&configuration)
    let client = try ToystoreClient(nodes: nodes, configuration: configuration, group: group, logger: quietLogger)
    do {
        try await body(client)
        await client.close()
    } catch {
        await client.close()
        throw error
    }
}

/// Returns the failure of a request, or `nil` if it succeeds.
func failure(of request: () async throws(ClientFailure) -> Void) async -> ClientFailure? {
    do throws(ClientFailure) {
        try await request()
        return nil
    } catch {
        return error
    }
}
