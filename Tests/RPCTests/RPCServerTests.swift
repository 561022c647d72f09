import Glibc
import NIOCore
import NIOPosix
import RPCFraming
import StateMachines
import Synchronization
import Testing

@testable import RPC

@Suite(.timeLimit(.minutes(1))) struct RPCServerTests {
    private struct Unwanted: Error {}
    private struct Long: Error, CustomStringConvertible {
        let description = "the beginning" + String(repeating: ".", count: 5000)
    }

    /// Pauses after each read. A repeated task could not do that: if it is always due, the loop never reads.
    private final class SlowReader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        func channelReadComplete(context: ChannelHandlerContext) {
            usleep(2000)
            context.fireChannelReadComplete()
        }
    }

    @Test func `a call gets its reply or the reason, and the connection goes on`() async throws {
        let server = try await RPCServer(port: 0) { request in
            switch String(buffer: request) {
            case "throw": throw Unwanted()
            case "long": throw Long()
            case "large": ByteBuffer(repeating: 0, count: 80 << 20)
            case "queued": ByteBuffer(repeating: 0, count: 40 << 20)
            default: request
            }
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        for (request, reason) in [
            ("throw", "Unwanted()"), ("long", "the beginning"), ("large", "the reply is over"),
            ("queued", "the reply is over"),
        ] {
            let refusal = await #expect(throws: RPCRefusal.self) {
                try await client.call(ByteBuffer(string: request), timeout: .seconds(50))
            }
            #expect(refusal?.description.hasPrefix(reason) == true)
        }
        #expect(try await client.call(ByteBuffer(string: "milk"), timeout: .seconds(50)) == ByteBuffer(string: "milk"))
        await client.close()
        await server.close()
    }

    @Test func `a port beyond the last is refused`() async {
        await #expect(throws: ListenFailure.self) { _ = try await RPCServer(port: 70_000) { $0 } }
    }

    @Test func `a slow call holds up no other, and is cancelled when the server closes`() async throws {
        let (steps, log) = AsyncStream<String>.makeStream()
        let server = try await RPCServer(port: 0) { request in
            guard request.readableBytes == 0 else { return request }
            log.yield("begun")
            defer { log.yield("ended") }
            // Only its cancellation ends this call.
            try await Task.sleep(for: .seconds(3600))
            return request
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        let slow = Task { try await client.call(ByteBuffer(), timeout: .seconds(3600)) }
        var iterator = steps.makeAsyncIterator()
        #expect(await iterator.next() == "begun")
        #expect(try await client.call(ByteBuffer(string: "a"), timeout: .seconds(50)).readableBytes == 1)
        await server.close()
        #expect(await iterator.next() == "ended")
        await #expect(throws: RPCFailure.self) { try await slow.value }
        await client.close()
    }

    @Test func `a handler is cancelled when its caller gives up, and the connection goes on`() async throws {
        let (ends, log) = AsyncStream<Void>.makeStream()
        let (beginnings, began) = AsyncStream<Void>.makeStream()
        let server = try await RPCServer(port: 0) { request in
            guard request.readableBytes != 1 else { return request }
            began.yield()
            defer { log.yield() }
            try await Task.sleep(for: .seconds(3600))
            return request
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        var (begun, ended) = (beginnings.makeAsyncIterator(), ends.makeAsyncIterator())
        let call = Task { try await client.call(ByteBuffer(), timeout: .seconds(3600)) }
        await begun.next()
        call.cancel()
        await ended.next()
        // These fill the connection, so that the server reads nothing more.
        await withDiscardingTaskGroup { group in
            for _ in 0..<4 {
                group.addTask {
                    _ = try? await client.call(ByteBuffer(repeating: 0, count: 11 << 20), timeout: .seconds(1))
                }
                try? await Task.sleep(for: .milliseconds(100))
            }
        }
        #expect(try await client.call(ByteBuffer(string: "a"), timeout: .seconds(50)).readableBytes == 1)
        await client.close()
        await server.close()
    }

    @Test func `the requests in progress have a bounded size, and the others wait`() async throws {
        final class Count: Sendable { let value = Mutex((now: 0, most: 0)) }
        let running = Count()
        let server = try await RPCServer(port: 0) { _ in
            running.value.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1)) }
            defer { running.value.withLock { $0.now -= 1 } }
            try await Task.sleep(for: .milliseconds(500))
            return ByteBuffer()
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<24 {
                group.addTask {
                    while true {
                        do {
                            _ = try await client.call(ByteBuffer(repeating: 0, count: 4 << 20), timeout: .seconds(50))
                            return
                        } catch RPCFailure.busy { try await Task.sleep(for: .milliseconds(10)) }
                    }
                }
            }
        }
        #expect(running.value.withLock { $0.most } <= 8)
        await client.close()
        await server.close()
    }

    @Test func `a full server runs one call of a connection at a time`() async throws {
        final class Count: Sendable { let value = Mutex((now: 0, most: 0)) }
        let running = Count()
        let server = try await RPCServer(at: Endpoint(host: "127.0.0.1", port: 0), load: ServerLoad(byteLimit: 1)) {
            running.value.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1)) }
            defer { running.value.withLock { $0.now -= 1 } }
            try await Task.sleep(for: .milliseconds(20))
            return $0
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<8 {
                group.addTask { _ = try await client.call(ByteBuffer(string: "a"), timeout: .seconds(50)) }
            }
        }
        #expect(running.value.withLock { $0.most } == 1)
        await client.close()
        await server.close()
    }

    @Test(arguments: ["close", "silence", "time limit"])
    func `replies that nobody reads are counted, and dropped in the end`(end: String) async throws {
        var configuration = RPCConfiguration()
        configuration.keepaliveInterval = end == "silence" ? .milliseconds(300) : .seconds(3600)
        let (load, reply) = (ServerLoad(byteLimit: 1), ByteBuffer(repeating: 1, count: 8 << 20))
        let (beginnings, began) = AsyncStream<Void>.makeStream()
        let gate = Task { for await _ in beginnings.prefix(32) {} }
        let server = try await RPCServer(
            at: Endpoint(host: "127.0.0.1", port: 0), load: load, configuration: configuration
        ) { _ in
            began.yield()
            await gate.value
            return reply
        }
        let raw = try await RawSocket.connect(
            to: server.endpoint, on: MultiThreadedEventLoopGroup.singleton, reads: false)
        var bytes = frameBytes(.hello, 0, Hello.ofApplication(as: .client).encode)
        for id in UInt64(1)...32 {
            if end == "time limit" {
                bytes.writeImmutableBuffer(frameBytes(.timeLimit, id) { $0.writeInteger(UInt64(1000)) })
            }
            bytes.writeImmutableBuffer(frameBytes(.application, id))
        }
        try await raw.send(bytes)
        await gate.value
        if end == "close" {
            while !load.isFull { try await Task.sleep(for: .milliseconds(5)) }
            try await raw.channel.close()
        }
        await load.drain(within: .seconds(3600))
        #expect(!load.isFull)
        try? await raw.channel.close()
        await server.close()
    }

    @Test func `replies wait for their reader`() async throws {
        let reply = ByteBuffer(repeating: 1, count: 1 << 20)
        let server = try await RPCServer(port: 0) { _ in reply }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<200 {
                group.addTask {
                    let received = try await client.call(ByteBuffer(), timeout: .seconds(50))
                    #expect(received == reply)
                }
            }
        }
        await client.close()
        await server.close()
    }

    @Test func `with a grace, a server finishes its calls and refuses new ones`() async throws {
        let (beginnings, began) = AsyncStream<Void>.makeStream()
        let (release, releaser) = AsyncStream<Void>.makeStream()
        let server = try await RPCServer(port: 0) { request in
            guard request.readableBytes > 0 else { return request }
            began.yield()
            for await _ in release {}
            try Task.checkCancellation()
            return request
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        async let reply = client.call(ByteBuffer(string: "milk"), timeout: .seconds(50))
        await beginnings.first { true }
        async let closed: Void = server.close(grace: .seconds(3600))
        let refusal = await #expect(throws: RPCRefusal.self) {
            while true { _ = try await client.call(ByteBuffer(), timeout: .seconds(50)) }
        }
        #expect(refusal?.description.hasPrefix("the server is closing") == true)
        // A server that does not wait for the call would close the connection meanwhile.
        try await Task.sleep(for: .milliseconds(200))
        releaser.finish()
        #expect(try await reply == ByteBuffer(string: "milk"))
        await closed
        await client.close()
    }

    @Test func `with a grace, a large reply arrives although its client keeps calling`() async throws {
        let (beginnings, began) = AsyncStream<Void>.makeStream()
        let (release, releaser) = AsyncStream<Void>.makeStream()
        let server = try await RPCServer(port: 0) { request in
            guard request.readableBytes == 0 else { return ByteBuffer() }
            began.yield()
            for await _ in release {}
            return ByteBuffer(repeating: 1, count: 24 << 20)
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        // A client that reads slowly leaves the end of the reply in the server's socket.
        let dialer = PeerDialer(
            as: .ofApplication(as: .client), prepareChannel: { try $0.pipeline.syncOperations.addHandler(SlowReader()) }
        )
        let client = try await RPCClientConnection.connect(to: server.endpoint, with: dialer, on: group.next())
        async let reply = client.call(ByteBuffer(), timeout: .seconds(50))
        await beginnings.first { true }
        async let closed: Void = server.close(grace: .seconds(3600))
        await #expect(throws: RPCRefusal.self) {
            while true { _ = try await client.call(ByteBuffer(string: "x"), timeout: .seconds(50)) }
        }
        releaser.finish()
        // These calls give up at once, so that the server always has unread input.
        let caller = Task {
            while !Task.isCancelled { _ = try? await client.call(ByteBuffer(string: "x"), timeout: .milliseconds(1)) }
        }
        let byteCount: Int? = try? await reply.readableBytes
        caller.cancel()
        await caller.value
        #expect(byteCount == 24 << 20)
        await closed
        await client.close()
    }

    @Test func `a client sends no time limits to a server of release 0_7`() async throws {
        final class Kinds: RPCConnectionDelegate {
            func connection(_ connection: RPCConnection, received frame: Frame) {
                let kind = ByteBuffer(integer: frame.kind.rawValue)
                _ = connection.send(kind: .application, flags: .reply, requestID: frame.requestID, payload: kind)
            }
            func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
        }
        let hello = try Hello(role: .peer, nodeID: NodeID(high: 0, low: 1), clusterName: "an RPCServer")
        let listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0), acceptor: RPCAcceptor(hello: hello) { _ in Kinds() },
            group: MultiThreadedEventLoopGroup.singleton)
        let client = try await RPCClientConnection.connect(to: listener.endpoint)
        #expect(try await client.call(ByteBuffer(), timeout: .seconds(50)) == ByteBuffer(integer: UInt8(255)))
        await client.close()
        await listener.close()
    }

    @Test func `a cancelled connect does not wait for the handshake`() async throws {
        let silent = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        let endpoint = Endpoint(host: "127.0.0.1", port: try #require(silent.localAddress?.port))
        let connecting = Task { try await RPCClientConnection.connect(to: endpoint) }
        connecting.cancel()
        await #expect(throws: RPCFailure.notConnected(.closedHere)) { _ = try await connecting.value }
        try await silent.close()
    }

    @Test func `a name stands for all of its addresses`() async throws {
        let lookups = NameLookups { name in
            let hosts = name == "all" ? ["10.0.0.2", "10.0.0.1", "10.0.0.2", "fe80::1%1"] : []
            return hosts.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
        }
        let endpoints = try await lookups.endpoints(of: Endpoint(host: "all", port: 7), within: .seconds(50))
        #expect(endpoints.map(\.description) == ["10.0.0.2:7", "10.0.0.1:7", "[fe80::1%1]:7"])
        await #expect(throws: ConnectionCloseReason.unknownHost("none")) {
            try await lookups.endpoints(of: Endpoint(host: "none", port: 7), within: .seconds(50))
        }
    }
}
