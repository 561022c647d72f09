import ConnectionAdmission
import NIOCore
import NIOEmbedded
import NodeControl
import StateMachines
import Synchronization

@testable import HTTPServing
@testable import NodeHTTPAPI

/// Collects observations.
final class Observations: Sendable {
    private let list = Mutex<[HTTPObservation]>([])

    var all: [HTTPObservation] { list.withLock(\.self) }

    @Sendable func add(_ observation: HTTPObservation) {
        list.withLock { $0.append(observation) }
    }
}

/// A connection without a socket: tests pass bytes in and out, and advance the time.
struct EmbeddedConnection {
    let channel = EmbeddedChannel()
    let node: FakeNode
    let api: HTTPAPI
    let state: HTTPConnection
    let observations = Observations()

    init(
        node: FakeNode = FakeNode(), configure: (inout HTTPAPIConfiguration) -> Void = { _ in }
    ) throws {
        self.node = node
        var configuration = HTTPAPIConfiguration()
        configuration.wallClock = node.clock
        configure(&configuration)
        api = HTTPAPI(service: node, configuration: configuration, observer: observations.add)
        guard let account = ClientAccount(in: api.server.connections, at: .zero, close: {}) else {
            throw ChannelError.eof
        }
        state = try api.server.open(channel, with: PortHandler(of: api, for: channel), account: account)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    func send(_ text: String) throws {
        try channel.writeInbound(ByteBuffer(string: text))
    }

    /// Returns everything that was written since the last call.
    func received() throws -> String {
        var text = ""
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
            text += String(buffer: bytes)
        }
        return text
    }

    /// Returns the statuses of all responses since the last call.
    func statuses() throws -> [Int] {
        try received().split(separator: "HTTP/1.1 ").compactMap { Int($0.prefix(3)) }
    }

    func endInput() {
        channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    }

    func advance(_ seconds: Int64) {
        channel.embeddedEventLoop.advanceTime(by: .seconds(seconds))
    }

    var isOpen: Bool { channel.isActive }
}
