import ConnectionAdmission
import Coordinator
import NIOCore
import NIOEmbedded
import RedisCommands
import Synchronization
import Testing

@testable import NodeRedisAPI

/// What replies and operations take from the budgets, and what a client is told if they do not fit.
@Suite struct MemoryTests {
    /// Keeps what is written, as the channel of a client does that does not read.
    private final class Socket: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        var writes: [(text: String, promise: EventLoopPromise<Void>?)] = []

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            writes.append((String(buffer: unwrapOutboundIn(data)), promise))
        }

        /// Lets the client read.
        func drain() -> String {
            let taken = exchange(&writes, with: [])
            for write in taken { write.promise?.succeed() }
            return taken.map(\.text).joined()
        }
    }

    private static let limit = 4 << 20
    /// A read of a small set with a reply of 3 MB.
    private static let repetition = "SRANDMEMBER set -300"
    private let node = FakeNode()
    private let budget = ConnectionBudget(limit: 8, unreadByteLimit: limit)
    private let connection: TestConnection
    private var unread: Int { budget.unreadAnswers.byteCount }

    init() throws {
        connection = try TestConnection(to: node, budget: budget)
        node.put("large", String(repeating: "x", count: 1 << 20))
        connection.send("SADD set " + String(repeating: "x", count: 10_000))
    }

    @Test(arguments: ["MGET large large large large large", "SRANDMEMBER set -500"])
    func `a reply that can never fit is not told to try again`(command: String) {
        #expect(connection.send(command).wholeMatch(of: /-REFUSED .*ask for fewer keys.*/) != nil)
        #expect(connection.send("MGET large large large").hasPrefix("*3|$1048576|") && unread == 0)
    }

    @Test func `the results for a reply count at once, and a failure frees them`() {
        node.isHolding = true
        connection.send("MGET large other")
        node.release()
        #expect(unread == 1 << 20)
        node.failures[ByteBuffer(string: "other")] = .busy(retryAfterMilliseconds: 1)
        #expect(connection.release().hasPrefix("-TRYAGAIN ") && unread == 0)
    }

    @Test func `large replies of small values are refused while other connections have the budget`() throws {
        let others = try (0..<3).map { _ in try TestConnection(to: node, budget: budget) }
        node.isHolding = true
        for other in others { other.send(Self.repetition) }
        for _ in others { node.release() }
        #expect(others.map { $0.replies().prefix(5) } == ["*300|", "*300|", "-TRYA"])
    }

    @Test func `a pipeline of large replies waits for its client, and is not refused for its own backlog`() throws {
        let socket = Socket()
        try connection.channel.pipeline.syncOperations.addHandler(socket, position: .first)
        node.isHolding = true
        connection.send(text: (0..<6).map { _ in Self.repetition + "\n" }.joined())
        var (replies, most) = ("", 0)
        for _ in 0..<20 {
            while !node.held.isEmpty { connection.release() }
            most = max(most, unread)
            replies += socket.drain()
            _ = connection.replies()
        }
        #expect(replies.utf8.count == 6 * (6 + 300 * 10_010))
        #expect((1..<2 * Self.limit).contains(most) && unread == 0)
    }

    @Test func `the reply of a write is dropped only far beyond the budget, and the error says that it has run`() {
        let script = #"EVAL "redis.call('set', KEYS[1], 1) return string.rep('x', 10000)" 1 key"#
        budget.unreadAnswers.change(by: Self.limit)
        #expect(connection.send(script).hasPrefix("$10000|"))
        budget.unreadAnswers.change(by: Self.limit)
        #expect(connection.send(script).hasPrefix("-UNCERTAIN the command has run"))
    }

    @Test(arguments: ["ECHO " + String(repeating: "x", count: 5000), "KEYS *", "COMMAND DOCS"])
    func `replies without an operation count too`(command: String) {
        node.listResponse = .success(KeyPage(keys: Array(repeating: ByteBuffer(string: "a"), count: 1000), next: 1))
        budget.unreadAnswers.change(by: Self.limit)
        #expect(connection.send(command).hasPrefix("-TRYAGAIN ") && node.listRequests.count <= 1)
    }

    @Test func `a small part of a large value does not keep the value in memory`() {
        let value = ByteBuffer(repeating: 1, count: 1 << 20)
        let part = Reply.optional(value.getSlice(at: 0, length: 10))
        guard case .bulk(let bytes) = part.detached(fromValuesOf: value.readableBytes) else {
            Issue.record("the reply has changed its type")
            return
        }
        #expect(.bulk(bytes) == part && bytes.storageCapacity < 100)
    }

    @Test func `the operations of a command have to fit into the budget for commands`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.inputByteLimit = 1500 * MemoryLayout<KeyOperation>.stride
        let connection = try TestConnection(to: node, configuration: configuration)
        func keys(_ count: Int) -> String { (0..<count).map { " \($0)" }.joined() }
        #expect(connection.send("EXISTS" + keys(2000)).hasPrefix("-REFUSED "))
        #expect(connection.send("MULTI", "DEL" + keys(2000), "EXEC").contains("-EXECABORT "))
        connection.api.inputBytes.add(configuration.inputByteLimit / 2, ordering: .relaxed)
        #expect(connection.send("EXISTS" + keys(1000)).hasPrefix("-TRYAGAIN "))
        #expect(connection.send("DEL" + keys(1000), "INCR a").contains("|-TRYAGAIN not applied: an earlier write"))
        connection.api.inputBytes.store(0, ordering: .relaxed)
        #expect(connection.send("EXISTS" + keys(1000)) == ":0|")
    }
}
