import Causality
import Coordinator
import NIOCore
import NIOPosix
import NodeGate
import NodeRuntime
import RPC
import RPCFraming
import StateMachines
import Synchronization
import Testing

@Suite("A node that is stopped under load", .serialized, .timeLimit(.minutes(1)))
struct FarewellTests {
    private static func put(_ key: String, _ options: RequestOptions = RequestOptions()) -> KeyRequest {
        let content = Sibling.Content.value(ByteBuffer(string: "value"), contentType: "")
        return .put(
            PutRequest(key: ByteBuffer(string: key), content: content, seeing: .seen(CausalContext()), options: options)
        )
    }

    /// Stops a node while 16 writers each repeat `write` with new keys, until the node is gone.
    private func stop(_ node: NodeServer, during write: @escaping @Sendable (String) async -> Void) async {
        let hasStopped = Atomic(false)
        let (progress, report) = AsyncStream.makeStream(of: Void.self)
        await withTaskGroup { group in
            for writer in 0..<16 {
                group.addTask { @Sendable in
                    var number = 0
                    while !hasStopped.load(ordering: .relaxed) {
                        await write("\(writer)-\(number)")
                        number += 1
                        if number == 10 { report.yield() }
                    }
                }
            }
            for await _ in progress.prefix(1) {}
            await node.stop()
            hasStopped.store(true, ordering: .relaxed)
        }
    }

    @Test func `no write of another node fails, and none is applied twice`() async throws {
        let cluster = try await LocalCluster(3)
        let node = cluster.nodes[1]
        let keys = Mutex<[String]>([])
        await stop(cluster.nodes[0]) { key in
            let response = await node.serve(Self.put(key))
            if case .failed(let failure) = response { Issue.record("\(key): \(failure)") }
            keys.withLock { $0.append(key) }
        }
        for key in keys.withLock({ $0.suffix(200) }) { #expect(await node.get(key) == ["value"]) }
        await cluster.stop()
    }

    @Test func `a slow request does not keep a stopping node from serving the others of its client`() async throws {
        let cluster = try await LocalCluster(2)
        let release = await Self.pause(cluster.nodes[1])
        let hello = try Hello(role: .client, clusterName: "", features: [.extensions, .farewell])
        func connect() async throws -> RPCClientConnection {
            try await .connect(
                to: cluster.nodes[0].endpoint, with: PeerDialer(as: hello),
                on: MultiThreadedEventLoopGroup.singleton.next())
        }
        let client = try await connect()
        @Sendable func call(_ request: KeyRequest) async throws {
            var payload = ByteBuffer()
            request.encode(into: &payload)
            _ = try await client.call(.request, payload: payload, timeout: .seconds(50))
        }
        async let slow: Void = call(Self.put("key", Self.needsAll))
        // The stop must come after the node has begun the write. Nothing reports that, but its own copy shows it.
        while await cluster.nodes[0].get("key", options: RequestOptions(read: .one)) == nil {
            try await Task.sleep(for: .milliseconds(5))
        }
        async let stopped: Void = cluster.nodes[0].stop(grace: .seconds(50))
        // Only a refused connection shows that the stop has closed the listener.
        while let other = try? await connect() { await other.close() }
        try await call(Self.put(""))
        release()
        try await slow
        await stopped
        await client.close()
        await cluster.stop()
    }

    @Test func `a request that has begun gets its response after the node refuses further ones`() async throws {
        let cluster = try await LocalCluster(2)
        let node = cluster.nodes[0]
        let release = await Self.pause(cluster.nodes[1])
        let hello = try Hello(role: .client, clusterName: "", features: [.extensions, .farewell])
        let client = try await RPCClientConnection.connect(
            to: node.endpoint, with: PeerDialer(as: hello), on: MultiThreadedEventLoopGroup.singleton.next())
        @Sendable func refusal(of request: KeyRequest) async throws -> RequestFailure? {
            var payload = ByteBuffer()
            request.encode(into: &payload)
            let frame = try await client.call(.request, payload: payload, timeout: .seconds(50))
            guard frame.flags.contains(.failure) else { return nil }
            payload = frame.payload
            return try RequestFailure(decoding: &payload)
        }
        async let begun = refusal(of: Self.put("key", Self.needsAll))
        let ownCopy = RequestOptions(read: .one)
        // Nothing reports that the node has begun the write, but its own copy shows it.
        while await node.get("key", options: ownCopy) == nil { try await Task.sleep(for: .milliseconds(5)) }
        async let stopped: Void = node.stop(grace: .seconds(50), refusingFor: .seconds(50))
        let get = KeyRequest.get(GetRequest(key: ByteBuffer(string: "key"), options: ownCopy))
        do {
            defer { release() }
            // The stop runs in another task, and only a refusal shows that it has begun.
            while try await refusal(of: get) != GateRefusal.stopping.failure {}
        }
        let failure = try await begun
        #expect(failure == nil)
        await stopped
        await client.close()
        await cluster.stop()
    }

    private static let needsAll = RequestOptions(write: .all, sloppy: false, timeout: 50_000_000_000)

    /// Lets a node stand still, so that a write with ``needsAll`` waits. Returns what ends that.
    private static func pause(_ node: NodeServer) async -> @Sendable () -> Void {
        await block(node.group.makeIterator())
    }

    /// Reports the IDs of the responses on a connection.
    private final class Listener: RPCConnectionDelegate {
        let report: AsyncStream<UInt64>.Continuation

        init(_ report: AsyncStream<UInt64>.Continuation) { self.report = report }

        func connection(_ connection: RPCConnection, received frame: Frame) { report.yield(frame.requestID) }
        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) { report.finish() }
    }

    /// Connects to a node, sends some requests, and returns the IDs of the responses.
    private func responses(
        of node: NodeServer, to hello: Hello, _ send: @escaping @Sendable (RPCConnection) -> Void
    ) -> AsyncStream<UInt64>.Iterator {
        let (ids, report) = AsyncStream.makeStream(of: UInt64.self)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        loop.execute {
            send(.connect(to: node.endpoint, with: PeerDialer(as: hello), on: loop, delegate: Listener(report)))
        }
        return ids.makeAsyncIterator()
    }

    @Test func `a peer gets a farewell`() async throws {
        let cluster = try await LocalCluster(1)
        let hello = try Hello(
            role: .peer, nodeID: NodeID(high: 9, low: 9), clusterName: "toystore", features: .localQuorums)
        var ids = responses(of: cluster.nodes[0], to: hello) {
            _ = $0.send(kind: .replica, requestID: 2, PeerRequest.time.encode)
        }
        #expect(await ids.next() == 2)
        await cluster.stop()
        #expect(await ids.next() == FrameHeader.farewellID)
    }

    @Test(arguments: [true, false], [true, false])
    func `a client gets a farewell if it reads one, and has all its responses`(reads: Bool, waits: Bool) async throws {
        let cluster = try await LocalCluster(2)
        let release = await Self.pause(cluster.nodes[1])
        let hello = try Hello(role: .client, clusterName: "", features: reads ? [.extensions, .farewell] : .extensions)
        var ids = responses(of: cluster.nodes[0], to: hello) { connection in
            if waits { _ = connection.send(kind: .request, requestID: 1, Self.put("key", Self.needsAll).encode) }
            _ = connection.send(kind: .request, requestID: 2, Self.put("").encode)
        }
        #expect(await ids.next() == 2)
        await cluster.nodes[0].stop(grace: .milliseconds(50))
        #expect((await ids.next() == FrameHeader.farewellID) == (reads && !waits))
        release()
        await cluster.stop()
    }
}
