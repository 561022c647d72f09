import ConnectionAdmission
import NIOCore
import NIOEmbedded
import RPCFraming
import StateMachines
import Synchronization
import Testing

@testable import RPC

@Suite struct HandshakeTests {
    private func reply(of end: Embedded) throws -> HandshakeReply? {
        guard let frame = try end.sent().first, frame.kind == .handshakeReply else { return nil }
        var payload = frame.payload
        return try HandshakeReply(decoding: &payload)
    }

    @Test func `an acceptor replies and gives its delegate the identity of the initiator`() throws {
        let end = try Embedded(acceptor: try Embedded.plainAcceptor())
        #expect(end.recorder.events.isEmpty)
        try end.channel.writeInbound(frameBytes(.hello, 0, peer(there).encode))
        #expect(try reply(of: end) == .accepted(version: 1, features: .extensions, nodeID: here))
        #expect(end.recorder.events == [.opened, .readComplete])
        #expect(end.connection.remote?.nodeID == there)
        #expect(end.connection.remote?.role == .peer)
    }

    @Test func `an initiator sends its hello first, and queues frames until the reply`() throws {
        let end = try Embedded(initiator: try peer(here), expecting: there)
        #expect(end.connection.send(kind: request, requestID: 5, payload: ByteBuffer()) == .queued)
        end.connection.flush()
        #expect(try end.sent().map(\.kind) == [.hello])
        try end.channel.writeInbound(acceptance(there))
        #expect(try end.sent().map(\.requestID) == [5])
        #expect(end.recorder.events.first == .opened)
        #expect(end.connection.remote?.nodeID == there)
    }

    @Test func `an initiator of another cluster or version, or one that is not admitted, gets the reason`() throws {
        let two = ProtocolVersions(2)
        let cases: [(Hello, HandshakeRefusal)] = [
            (try peer(there, cluster: "dolls"), .wrongCluster("toys")),
            (try peer(there, versions: two), .wrongVersion(.current)),
            (try peer(there), .removed),
        ]
        for (hello, refusal) in cases {
            var acceptor = try Embedded.plainAcceptor()
            acceptor.admit = { $0.nodeID == there ? .removed : nil }
            let end = try Embedded(acceptor: acceptor)
            try end.channel.writeInbound(frameBytes(.hello, 0, hello.encode))
            #expect(try reply(of: end) == .refused(refusal))
            #expect(end.recorder.events.isEmpty)
            #expect(!end.channel.isActive)
            #expect(end.connection.closeReason == .refusedHere(refusal))
        }
    }

    @Test func `an initiator reports why it was rejected`() throws {
        let end = try Embedded(initiator: try peer(here))
        try end.channel.writeInbound(
            frameBytes(.handshakeReply, 0, HandshakeReply.refused(.wrongCluster("dolls")).encode))
        end.loop.run()
        #expect(end.recorder.events == [.closed(.refusedByRemote(.wrongCluster("dolls")))])
        #expect("\(ConnectionCloseReason.refusedByRemote(.wrongCluster("dolls")))".contains("“dolls”"))
    }

    @Test func `another node at a reused address is not accepted as the peer`() throws {
        let end = try Embedded(initiator: try peer(here), expecting: there)
        let stranger = NodeID(high: 9, low: 9)
        try end.channel.writeInbound(acceptance(stranger))
        end.loop.run()
        #expect(end.recorder.events == [.closed(.wrongNode(stranger))])
    }

    @Test func `an HTTP response, and an HTTP request at the RPC port, are recognized`() throws {
        let caller = try Embedded(initiator: try peer(here))
        try caller.channel.writeInbound(ByteBuffer(string: "HTTP/1.1 400 Bad Request\r\n\r\n"))
        caller.loop.run()
        #expect(caller.recorder.events == [.closed(.speaksHTTP)])

        let called = try Embedded(acceptor: try Embedded.plainAcceptor())
        try called.channel.writeInbound(ByteBuffer(string: "GET /v1/kv/a HTTP/1.1\r\nHost: a\r\n\r\n"))
        let answer = try called.channel.readOutbound(as: ByteBuffer.self).map { String(buffer: $0) }
        #expect(answer?.hasPrefix("HTTP/1.1 400 Bad Request\r\n") == true)
        #expect(answer?.contains("HTTP has a port of its own") == true)
        #expect(!called.channel.isActive && called.recorder.events.isEmpty)
    }

    @Test func `a reply with a version that was not offered is rejected`() throws {
        let end = try Embedded(initiator: try peer(here))
        try end.channel.writeInbound(acceptance(there, version: 2))
        end.loop.run()
        #expect(end.recorder.events == [.closed(.malformed(.invalid("version")))])
    }

    @Test func `both ends time out if the handshake does not arrive`() throws {
        let acceptor = try Embedded(acceptor: try Embedded.plainAcceptor())
        acceptor.loop.advanceTime(by: .seconds(5))
        #expect(!acceptor.channel.isActive)
        #expect(acceptor.connection.closeReason == .handshakeTimeout)
        #expect(acceptor.recorder.events.isEmpty)
        let initiator = try Embedded(initiator: try peer(here))
        initiator.loop.advanceTime(by: .seconds(5))
        #expect(!initiator.channel.isActive)
        #expect(initiator.recorder.events == [.closed(.handshakeTimeout)])
    }

    @Test func `a message before the handshake is rejected`() throws {
        let end = try Embedded(acceptor: try Embedded.plainAcceptor())
        try end.channel.writeInbound(frameBytes(request, 0))
        end.loop.run()
        #expect(end.connection.closeReason == .malformed(.invalid("frame kind")))
        #expect(!end.channel.isActive)
    }

    @Test func `a handshake frame with flags or a request ID is rejected`() throws {
        for (flags, requestID) in [(FrameFlags.reply, UInt64(0)), ([], 1)] {
            let end = try Embedded(acceptor: try Embedded.plainAcceptor())
            try end.channel.writeInbound(frameBytes(.hello, flags: flags, requestID, try peer(there).encode))
            #expect(end.connection.closeReason == .malformed(.invalid("handshake header")))
        }
    }

    @Test func `a first frame over the handshake's limit is rejected by its length field`() throws {
        let end = try Embedded(acceptor: try Embedded.plainAcceptor())
        try end.channel.writeInbound(ByteBuffer(bytes: [0, 0, 2, 1]))
        #expect(end.connection.closeReason == .malformed(.tooLarge("frame length", limit: 512)))
    }

    @Test func `connections are limited, and beyond the limit of handshakes the oldest is closed`() throws {
        var configuration = RPCConfiguration()
        configuration.connectionLimit = 1
        configuration.handshakingConnectionLimit = 2
        let counts = ConnectionCounts(configuration)
        let closed = Mutex<[Int]>([])
        func begin(_ number: Int) throws -> ConnectionPlace {
            let now = Instant(nanoseconds: Int64(number))
            let place = counts.handshakeBegan(at: now) { closed.withLock { $0.append(number) } }
            return try #require(place)
        }
        let (first, second, third) = try (begin(1), begin(2), begin(3))
        #expect(closed.withLock { $0 } == [1])
        #expect(!counts.handshakeBecameConnection(first))
        #expect(counts.handshakeBecameConnection(second))
        #expect(!counts.handshakeBecameConnection(third), "one connection is open")
        counts.handshakeEnded(third)
        counts.connectionClosed()
        #expect(try counts.handshakeBecameConnection(begin(4)))
        #expect(closed.withLock { $0 } == [1])
    }

    @Test func `one event a minute is reported`() {
        let pace = ReportPace()
        let times = [0, 50, 59, 60, 100, 119, 500]
        #expect(
            times.filter { pace.isDue(at: Instant.zero.advanced(by: .seconds($0))) } == [0, 60, 500])
    }

    @Test func `a listener with too many connections rejects an initiator as busy`() throws {
        var configuration = RPCConfiguration()
        (configuration.connectionLimit, configuration.handshakingConnectionLimit) = (0, 1)
        let end = try Embedded(acceptor: try Embedded.plainAcceptor(), configuration: configuration)
        try end.channel.writeInbound(frameBytes(.hello, 0, peer(there).encode))
        #expect(try reply(of: end) == .refused(.busy))
        #expect(!end.channel.isActive)
        let isClosed = Mutex(false)
        _ = end.counts.handshakeBegan(at: .zero) { isClosed.withLock { $0 = true } }
        _ = end.counts.handshakeBegan(at: .zero, close: {})
        #expect(isClosed.withLock { $0 }, "the rejected handshake still has a place")
    }
}
