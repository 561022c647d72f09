import Causality
import ClusterMessages
import Coordinator
import Logging
import NIOCore
import NIOPosix
import NodeGate
import RPC
import RPCFraming
import RedisCommands
import Ring
import StateMachines
import Testing

@testable import NodeRuntime

/// Runs a test with one node, and a client that is connected to it.
private func withClient(
    logger: Logger? = nil, configure: (inout ServerConfiguration) -> Void = { _ in },
    _ body: (NodeServer, RPCClientConnection) async throws -> Void
) async throws {
    let cluster = try await LocalCluster(1, logger: logger, configure: configure)
    let node = cluster.nodes[0]
    let client = try await RPCClientConnection.connect(
        to: Endpoint(host: node.endpoint.host, port: node.endpoint.port),
        with: PeerDialer(as: Hello(role: .client, nodeID: .zero, clusterName: "toystore")), on: node.group.next())
    try await body(node, client)
    await client.close()
    await cluster.stop()
}

extension RPCClientConnection {
    /// Returns the failure that a request is answered with, or `nil` if it succeeds.
    fileprivate func failure(_ kind: FrameKind, _ payload: ByteBuffer) async throws -> RequestFailure? {
        let frame = try await call(kind, payload: payload, timeout: .seconds(10))
        guard frame.flags.contains(.failure) else { return nil }
        var payload = frame.payload
        let failure = try RequestFailure(decoding: &payload)
        #expect(payload.readableBytes == 0)
        return failure
    }

    fileprivate func failure(_ request: KeyRequest) async throws -> RequestFailure? {
        var payload = ByteBuffer()
        request.encode(into: &payload)
        return try await failure(.request, payload)
    }
}

@Suite("Requests that cannot be served", .serialized, .timeLimit(.minutes(1)))
struct InboundTests {
    private func expect(
        _ expected: RequestFailure?, _ request: KeyRequest, _ client: RPCClientConnection,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let failure = try await client.failure(request)
        #expect(failure == expected, sourceLocation: sourceLocation)
    }

    private let get = KeyRequest.get(GetRequest(key: ByteBuffer(string: "key")))

    @Test(
        "A malformed message, or one that clients may not send, gets a failure as its response, and the connection stays open",
        arguments: [
            FrameKind.request, .replica, .reads, .handoff, .exchange, .pushPull, .query, FrameKind(rawValue: 200),
        ])
    func unreadable(_ kind: FrameKind) async throws {
        try await withClient { _, client in
            for _ in 0..<2 {
                guard case .invalid(let text) = try await client.failure(kind, ByteBuffer(string: "?")) else {
                    Issue.record("a message of kind \(kind.rawValue) was accepted")
                    return
                }
                #expect(text.contains("\(kind.rawValue)"))
                try await expect(nil, get, client)
            }
        }
    }

    @Test("A request is performed even if the bytes after it end the connection")
    func requestBeforeInvalidFrame() async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        let hello = try Hello(role: .client, nodeID: .zero, clusterName: "toystore")
        let put = PutRequest(key: ByteBuffer(string: "key"), content: .value(ByteBuffer(string: "x"), contentType: ""))
        var bytes = ByteBuffer()
        bytes.writeFrame(FrameHeader(kind: .hello, requestID: 0)) { hello.encode(into: &$0) }
        bytes.writeFrame(FrameHeader(kind: .request, requestID: 1)) { KeyRequest.put(put).encode(into: &$0) }
        // An invalid frame length.
        bytes.writeRepeatingByte(0xff, count: 4)
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connect(host: node.endpoint.host, port: node.endpoint.port).get()
        try await channel.writeAndFlush(bytes)
        // This connection reads no response, so the test polls for the key.
        // The status does not involve a shard. A request to one would also store the operations that wait there.
        while !Task.isCancelled, await node.clusterStatus().members.first?.keys != 1 {
            await Task.yield()
        }
        await cluster.stop()
    }

    @Test("A large frame for a group keeps others out until its connection ends, or it is answered")
    func largeGroupFrames() async throws {
        try await withClient(configure: { $0.connections.keepaliveInterval = .seconds(600) }) { node, client in
            let hello = try Hello(role: .client, nodeID: .zero, clusterName: "toystore")
            let put = PutRequest(
                key: ByteBuffer(string: "key"), content: .value(ByteBuffer(string: "x"), contentType: ""))
            var bytes = ByteBuffer()
            bytes.writeFrame(FrameHeader(kind: .hello, requestID: 0)) { hello.encode(into: &$0) }
            bytes.writeFrame(FrameHeader(kind: .request, requestID: 1)) { KeyRequest.put(put).encode(into: &$0) }
            bytes.writeFrameHeader(FrameHeader(kind: .group, requestID: 2), payloadByteCount: 60 << 20)
            let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                .connect(host: node.endpoint.host, port: node.endpoint.port).get()
            try await channel.writeAndFlush(bytes)
            // The put shows that the node has read the header behind it.
            while await node.get("key") == nil { try await Task.sleep(for: .milliseconds(5)) }

            var request = CopyRequest(.writeRows, in: 0, copy: 1)
            request.bytes = ByteBuffer(repeating: 0xFF, count: 8 << 20)
            var payload = ByteBuffer()
            payload.writeVarint(UInt64(5000))
            payload.writeImmutableBuffer(request.encoded)
            let busy = RequestFailure.busy(retryAfterMilliseconds: 1000)
            let beside = try await client.failure(.group, payload)
            #expect(beside == busy)
            try await channel.close()
            // The node frees the room when it notices the close, which it reports to nobody.
            while try await client.failure(.group, payload) == busy {}
            let afterAnswer = try await client.failure(.group, payload)
            #expect(afterAnswer == nil)
        }
    }

    @Test(arguments: [FrameKind.backup, .apply])
    func `a large frame of a client that may not restore is refused before it is decoded`(kind: FrameKind) async throws
    {
        let policy: Gate.Policy = { operation, _ in operation.kind == .restore ? .unsupported("it is forbidden") : nil }
        try await withClient(configure: { $0.policy = policy }) { _, client in
            let failure = try await client.failure(kind, ByteBuffer(repeating: 0xff, count: 17 << 20))
            #expect(String(describing: failure).contains("it is forbidden"))
            try await expect(nil, get, client)
        }
    }

    @Test("If a response exceeds the maximum frame length, the client gets a failure, and the connection stays open")
    func largeResponse() async throws {
        try await withClient(configure: { $0.connections.nodeFrameLengthLimit = 1000 }) { node, client in
            try await expect(nil, get, client)
            let value = String(repeating: "v", count: 2000)
            guard case .written = await node.put("key", value) else {
                Issue.record("the put failed")
                return
            }
            try await expect(.tooLarge(limit: 1000), get, client)
            try await expect(nil, .get(GetRequest(key: ByteBuffer(string: "another"))), client)
        }
    }

    @Test("A connection whose remote end does not read its responses is closed")
    func unreadResponses() async throws {
        let (logger, lines) = LogRecorder.logger(level: .notice)
        let cluster = try await LocalCluster(1, logger: logger) { configuration in
            configuration.connections.outboundByteLimit = 1 << 20
            // A connection is also closed if its remote end does not answer pings. That must not happen here.
            configuration.connections.keepaliveInterval = .seconds(600)
        }
        let node = cluster.nodes[0]
        guard case .written = await node.put("key", String(repeating: "v", count: 64 << 10)) else {
            Issue.record("the put failed")
            return
        }
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelOption(.autoRead, value: false)
            .connect(host: node.endpoint.host, port: node.endpoint.port).get()
        let hello = try Hello(role: .client, nodeID: .zero, clusterName: "toystore")
        var bytes = ByteBuffer()
        bytes.writeFrame(FrameHeader(kind: .hello, requestID: 0)) { hello.encode(into: &$0) }
        for id in UInt64(1)...2000 {
            bytes.writeFrame(FrameHeader(kind: .request, requestID: id)) { get.encode(into: &$0) }
        }
        try await channel.writeAndFlush(bytes)
        #expect(await lines.next(containing: "does not read its responses") != nil)
        // The end of the connection arrives after the responses that were sent, unless the channel has already noticed.
        try? await channel.setOption(.autoRead, value: true).get()
        try await channel.closeFuture.get()
        await cluster.stop()
    }

    @Test("Only the first message of a connection that is rejected is logged as a warning")
    func repeatedRejections() async throws {
        let (logger, lines) = LogRecorder.logger(level: .debug)
        try await withClient(logger: logger) { _, client in
            for level in [Logger.Level.warning, .debug, .debug] {
                let failure = try await client.failure(.replica, ByteBuffer())
                #expect(failure != nil)
                #expect(await lines.next(containing: "a message was rejected")?.level == level)
            }
        }
    }

    @Test("A client gets no values that have expired by the node's time")
    func expiredValue() async throws {
        try await withClient { node, client in
            let put = PutRequest(
                key: ByteBuffer(string: "key"), content: .value(ByteBuffer(string: "value"), contentType: ""),
                expiry: .after(milliseconds: 1))
            guard case .written = await node.serve(.put(put)) else {
                Issue.record("the put failed")
                return
            }
            let written = node.clusterTime()
            // The value expires by the cluster's clock, for which a task cannot sleep.
            while !Task.isCancelled, node.clusterTime() <= written + 1 { await Task.yield() }
            var payload = ByteBuffer()
            get.encode(into: &payload)
            payload = try await client.call(.request, payload: payload, timeout: .seconds(10)).payload
            guard case .found(let object) = try KeyResponse(decoding: &payload) else {
                Issue.record("the object has a context, and must be found")
                return
            }
            #expect(object.siblings.map(\.content) == [.tombstone], "the client's clock may be wrong")
        }
    }

    @Test("Until a node takes part in its cluster, it only admits inquiries")
    func startingNode() throws {
        let router = ConnectionRouter(responder: StartupResponder(configuration: .standard))
        for role in [ConnectionRole.client, .peer] {
            let node = role == .peer ? NodeID(high: 1, low: 2) : .zero
            let hello = try Hello(role: role, nodeID: node, clusterName: "toystore", features: .localQuorums)
            guard case .other(let reason)? = router.refusal(of: hello) else {
                Issue.record("a \(role) was admitted")
                continue
            }
            #expect(reason.contains("starting"))
        }
        let inquiry = try Hello(
            role: .peer, nodeID: NodeID(high: 1, low: 2), clusterName: "toystore", features: [.inquiry, .localQuorums])
        #expect(router.refusal(of: inquiry) == nil)
    }
}
