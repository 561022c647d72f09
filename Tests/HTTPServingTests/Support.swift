import ConnectionAdmission
import HTTPServing
import NIOCore
import NIOEmbedded
import NIOHTTP1

extension HTTPServer {
    static func test(connectionLimit: Int = 8, bodyByteLimit: Int = 1000) -> HTTPServer {
        HTTPServer(
            limits: Limits(), connections: ConnectionBudget(limit: connectionLimit, reserve: 0),
            bodyByteLimit: bodyByteLimit, wallClock: { 0 })
    }
}

/// An API whose requests the test answers.
final class ManualAPI: HTTPHandler {
    let skippedByteLimit: Int = 10
    var room: BodyRoom = .available
    private var path: Substring = ""
    private(set) var paths: [Substring] = []
    private(set) var events: [ConnectionEvent] = []
    private(set) var responder: Responder?

    func accept(_ head: HTTPHead) -> Acceptance {
        path = head.target.path
        return head.method == .PUT ? .receive(byteLimit: 100) : .serve
    }

    func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom {
        self.responder = responder
        return room
    }

    func serve(_ body: ByteBuffer, with responder: Responder) {
        paths.append(path)
        self.responder = responder
    }

    func reply(to fault: HTTPFault, method: HTTPMethod?) -> HTTPReply { HTTPReply(fault.status) }

    func handle(_ event: ConnectionEvent) {
        if event != .inputDiscarded { events.append(event) }
        if case .closed = event { responder = nil }
    }
}

extension HTTPReply {
    init(text: String) {
        self.init(.ok)
        body.writeString(text)
    }
}

/// A connection without a socket: tests pass bytes in and out, and advance the time.
struct Client {
    let channel: EmbeddedChannel = EmbeddedChannel()

    init(of handler: some HTTPHandler, at server: HTTPServer = .test()) throws {
        try server.serve(channel, with: handler)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    /// Sends text, and returns everything that was written since the last call.
    @discardableResult
    func send(_ text: String) throws -> String {
        try channel.writeInbound(ByteBuffer(string: text))
        return try received()
    }

    func received() throws -> String {
        var text: String = ""
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
            text += String(buffer: bytes)
        }
        return text
    }

    func setWritable(_ isWritable: Bool) {
        channel.isWritable = isWritable
        channel.pipeline.fireChannelWritabilityChanged()
    }
}

extension String {
    /// The statuses of the responses in this text.
    var statuses: [Int] { split(separator: "HTTP/1.1 ").compactMap { Int($0.prefix(3)) } }
}
