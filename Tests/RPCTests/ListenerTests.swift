import ConnectionAdmission
import Glibc
import NIOCore
import NIOPosix
import RPCFraming
import StateMachines
import Synchronization
import Testing

@testable import RPC

@Suite(.timeLimit(.minutes(1))) struct ListenerTests {
    @Test func `twenty thousand pipelined frames get their replies in order`() async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let loop = group.next()
            let done = loop.makePromise(of: Int.self)
            try await loop.submit {
                let counter = Counter(total: 20_000, done: done)
                let connection = RPCConnection.connect(
                    to: server.listener.endpoint, with: PeerDialer(as: try client()), on: loop, delegate: counter)
                for id in UInt64(0)..<20_000 {
                    let outcome = connection.send(kind: Server.echo, requestID: id) { $0.writeInteger(id) }
                    guard outcome == .queued else { throw RPCFailure.busy }
                }
                connection.flush()
            }.get()
            #expect(try await done.futureResult.get() == 20_000)
            await server.stop()
        }
    }

    @Test func `the system probes both ends of a quiet connection within five minutes`() async throws {
        try await withLoops { group in
            let channels = Mutex<[any Channel]>([])
            let keep: @Sendable (any Channel) -> Void = { channel in channels.withLock { $0.append(channel) } }
            let listener = try await RPCListener.bind(
                to: Endpoint(host: "127.0.0.1", port: 0), acceptor: Embedded.plainAcceptor(), group: group,
                prepareChannel: keep)
            var dialer = PeerDialer(as: try client())
            dialer.prepareChannel = keep
            let connection = try await RPCClientConnection.connect(
                to: listener.endpoint, with: dialer, on: group.next())
            let ends = channels.withLock { $0 }
            #expect(ends.count == 2)
            for end in ends {
                #expect(try await end.getOption(.socketOption(.so_keepalive)).get() != 0)
                #expect(try await end.getOption(.tcpOption(.init(rawValue: TCP_KEEPIDLE))).get() <= 300)
            }
            await connection.close()
            await listener.close()
        }
    }

    @Test func `clients of another cluster or version are rejected with the reason`() async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let cluster = try Hello(role: .client, clusterName: "dolls")
            let version = try Hello(role: .client, clusterName: "toys", versions: ProtocolVersions(9))
            await #expect(throws: RPCFailure.notConnected(.refusedByRemote(.wrongCluster("toys")))) {
                try await RPCClientConnection.connect(
                    to: server.listener.endpoint, with: PeerDialer(as: cluster), on: group.next())
            }
            let failure = await #expect(throws: RPCFailure.self) {
                try await RPCClientConnection.connect(
                    to: server.listener.endpoint, with: PeerDialer(as: version), on: group.next())
            }
            #expect(failure?.description.contains("only protocol version 1") == true)
            await server.stop()
        }
    }

    @Test(arguments: [
        ByteBuffer(string: "GET / HTTP/1.1\r\nHost: a\r\n\r\n"), ByteBuffer(repeating: 0, count: 64),
        ByteBuffer(repeating: 0xff, count: 64),
    ])
    func `an invalid frame closes only its own connection`(garbage: ByteBuffer) async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let good = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client()), on: group.next())
            // Before the handshake, and after it.
            for hello in [ByteBuffer(), frameBytes(.hello, 0, try client().encode)] {
                let raw = try await RawSocket.connect(to: server.listener.endpoint, on: group)
                var bytes = hello
                bytes.writeImmutableBuffer(garbage)
                try await raw.send(bytes)
                // Ends when the server has closed.
                for await _ in raw.received {}
            }
            let reply = try await good.call(
                Server.echo, payload: ByteBuffer(string: "still here"), timeout: .seconds(30))
            #expect(String(buffer: reply.payload) == "still here")
            await good.close()
            await server.stop()
        }
    }

    @Test func `unread replies are limited, and those that were queued arrive`() async throws {
        try await withLoops { group in
            var configuration = RPCConfiguration()
            configuration.outboundByteLimit = 4 << 20
            let server = try await Server.start(on: group, configuration: configuration)
            let raw = try await RawSocket.connect(to: server.listener.endpoint, on: group, reads: false)
            var bytes = frameBytes(.hello, 0, try client().encode)
            for id in UInt64(0)..<2000 {
                // So long that the server needs many reads for all of them.
                bytes.writeImmutableBuffer(frameBytes(Server.large, id) { $0.writeRepeatingByte(1, count: 2048) })
            }
            raw.channel.writeAndFlush(bytes, promise: nil)
            for await event in server.log.events where event == .writable(false) {
                break
            }
            // The server has stopped reading. Now the client begins to read.
            try await raw.channel.setOption(.autoRead, value: true).get()
            var decoder = FrameDecoder()
            var answered = 0
            for await piece in raw.received {
                decoder.append(piece)
                while let frame = try decoder.next() {
                    answered += frame.kind == Server.large ? 1 : 0
                }
                let queued = server.log.queued.load(ordering: .relaxed)
                if answered == queued, queued + server.log.busy.load(ordering: .relaxed) == 2000 {
                    break
                }
            }
            #expect(answered > 0 && answered == server.log.queued.load(ordering: .relaxed))
            #expect(server.log.mostWaiting.load(ordering: .relaxed) <= 4 << 20)
            try await raw.channel.close().get()
            await server.stop()
        }
    }

    @Test func `beyond the budget the client that has been idle longest is closed, unless all are busy`() async throws {
        try await withLoops { group in
            var configuration = RPCConfiguration()
            configuration.keepaliveInterval = .seconds(60)
            configuration.connectionLimit = 4
            let server = try await Server.start(
                on: group, clients: ConnectionBudget(limit: 2, reserve: 0), configuration: configuration)
            func connect(_ hello: Hello) async throws(RPCFailure) -> RPCClientConnection {
                try await RPCClientConnection.connect(
                    to: server.listener.endpoint, with: PeerDialer(as: hello), on: group.next())
            }
            let first = try await connect(client())
            let second = try await connect(client())
            let third = try await connect(client())
            // Other nodes do not count against the budget.
            let peer = try await connect(peer(here))
            await #expect(throws: RPCFailure.self) {
                try await first.call(Server.echo, payload: ByteBuffer(), timeout: .seconds(30))
            }
            // A client that has just received a reply counts as busy until the second tick of its connection.
            for other in [second, third] {
                _ = try await other.call(Server.echo, payload: ByteBuffer(), timeout: .seconds(30))
            }
            await #expect(throws: RPCFailure.notConnected(.refusedByRemote(.busy))) { try await connect(client()) }
            _ = try await peer.call(Server.echo, payload: ByteBuffer(), timeout: .seconds(30))
            // The rejected client does not count as a connection.
            let another = try await connect(RPCTests.peer(there))
            for connection in [first, second, third, peer, another] {
                await connection.close()
            }
            await server.stop()
        }
    }

    @Test func `a listener that closes with its connections does not wait for idle ones`() async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let connection = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client()), on: group.next())
            let start = NIODeadline.now()
            await server.listener.closeWithConnections(grace: .seconds(30))
            #expect(NIODeadline.now() < start + .seconds(30), "the grace period has ended the connection")
            await #expect(throws: RPCFailure.self) {
                try await connection.call(Server.echo, payload: ByteBuffer(), timeout: .seconds(30))
            }
            await connection.close()
        }
    }

    @Test func `a client that waits for a reply keeps its place, however long that takes`() throws {
        let budget = ConnectionBudget(limit: 1, reserve: 0)
        let account = ClientAccount(in: budget, at: .zero, close: {})
        var place = ClientPlace(try #require(account))
        _ = place.asked()
        for second in 1...3 {
            place.tick(at: .zero.advanced(by: .seconds(second)))
        }
        guard case .refused = budget.admit(at: .zero.advanced(by: .seconds(4)), close: {}) else {
            Issue.record("another connection took its place")
            return
        }
    }

    @Test func `unread replies are counted over all connections, until those are closed`() async throws {
        try await withLoops { group in
            let clients = ConnectionBudget(limit: 10, unreadByteLimit: 2 << 20)
            let server = try await Server.start(on: group, clients: clients)
            var sockets: [RawSocket] = []
            for _ in 0..<4 {
                let raw = try await RawSocket.connect(to: server.listener.endpoint, on: group, reads: false)
                var bytes = frameBytes(.hello, 0, try client().encode)
                for id in UInt64(0)..<500 {
                    bytes.writeImmutableBuffer(frameBytes(Server.large, id) { $0.writeRepeatingByte(1, count: 2048) })
                }
                raw.channel.writeAndFlush(bytes, promise: nil)
                sockets.append(raw)
            }
            while clients.unreadAnswers.haveRoom {
                await Task.yield()
            }
            for raw in sockets {
                try await raw.channel.close().get()
            }
            while clients.unreadAnswers.byteCount > 0 || clients.count > 0 {
                await Task.yield()
            }
            await server.stop()
        }
    }

    @Test func `a client that never reads is disconnected`() async throws {
        try await withLoops { group in
            var configuration = RPCConfiguration()
            configuration.keepaliveInterval = .milliseconds(20)
            let server = try await Server.start(on: group, configuration: configuration)
            let raw = try await RawSocket.connect(to: server.listener.endpoint, on: group, reads: false)
            var bytes = frameBytes(.hello, 0, try client().encode)
            for id in UInt64(0)..<2000 {
                bytes.writeImmutableBuffer(frameBytes(Server.large, id) { $0.writeRepeatingByte(1, count: 2048) })
            }
            raw.channel.writeAndFlush(bytes, promise: nil)
            for await event in server.log.events {
                if case .closed(let reason) = event {
                    #expect(reason == .unresponsive)
                    break
                }
            }
            await server.stop()
        }
    }

    @Test func `a port in use and an address of another host are different failures`() async throws {
        try await withLoops(1) { group in
            let server = try await Server.start(on: group)
            let taken = server.listener.endpoint
            let acceptor = try Embedded.plainAcceptor()
            let inUse = await #expect(throws: ListenFailure.self) {
                try await RPCListener.bind(to: taken, acceptor: acceptor, group: group)
            }
            #expect(inUse?.reason == .portInUse && inUse?.endpoint == taken)
            #expect(inUse?.description.contains("in use by another process") == true)
            // TEST-NET-1 of RFC 5737, which no host has.
            let foreign = Endpoint(host: "192.0.2.1", port: 0)
            let elsewhere = await #expect(throws: ListenFailure.self) {
                try await RPCListener.bind(to: foreign, acceptor: acceptor, group: group)
            }
            #expect(elsewhere?.reason == .addressNotAvailable)
            await server.stop()
        }
    }

    @Test func `silent connections do not keep others out`() async throws {
        // With one event loop, the handshakes begin in the order of the connections.
        try await withLoops(1) { group in
            var configuration = RPCConfiguration()
            configuration.handshakingConnectionLimit = 2
            let server = try await Server.start(on: group, configuration: configuration)
            var silent: [RawSocket] = []
            for _ in 0..<5 {
                try await silent.append(RawSocket.connect(to: server.listener.endpoint, on: group))
            }
            let connection = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client()), on: group.next())
            await connection.close()
            // The oldest ones are closed.
            for await _ in silent[0].received {}
            await server.stop()
        }
    }
}

/// Counts replies that arrive in order, and reports when all have arrived.
private final class Counter: RPCConnectionDelegate {
    private let total: Int
    private let done: EventLoopPromise<Int>
    private var count = 0

    init(total: Int, done: EventLoopPromise<Int>) {
        self.total = total
        self.done = done
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard frame.requestID == UInt64(count), frame.payload.getInteger(at: frame.payload.readerIndex) == UInt64(count)
        else {
            done.fail(RPCFailure.cancelled)
            return
        }
        count += 1
        if count == total {
            done.succeed(count)
            connection.close()
        }
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        done.fail(reason)
    }
}
