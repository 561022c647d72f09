import Coordinator
import NIOCore
import Testing

@testable import NodeRedisAPI

@Suite struct ScriptMessageTests {
    private static let release =
        #"EVAL "redis.call('del', KEYS[1]) redis.call('publish', ARGV[1], 0) return 7" 1 lock c"#
    private let connection: TestConnection
    private let node = FakeNode()

    init() throws {
        connection = try TestConnection(to: node)
        node.put("lock", "mine")
    }

    @Test(arguments: [
        release, #"EVAL "redis.call('del', KEYS[1]) redis.call('PUBLISH', KEYS[2], 0) return 7" 2 lock c"#,
        #"EVAL "redis.call('del', KEYS[1]) redis.call(ARGV[1], KEYS[2], 0) return 7" 2 lock c Publish"#,
    ])
    func `a message follows the write of its script, once, and precedes later commands`(command: String) throws {
        let subscriber = try TestConnection(to: node)
        subscriber.send("SUBSCRIBE c")
        node.isHolding = true
        #expect(connection.send(command, "PUBLISH d later") == "" && node.published.isEmpty)
        #expect(connection.release() == ":7|:0|" && node.siblings(of: "lock").isEmpty)
        #expect(node.published == ["0", "later"] && subscriber.replies() == push("message", "c", "0"))
    }

    @Test func `a script without a key publishes`() {
        #expect(
            connection.send(#"EVAL "redis.call('publish', 'c', 1) return 7" 0"#) == ":7|" && node.published == ["1"])
    }

    @Test func `a script that has no effect publishes nothing`() {
        let reply = connection.send(#"EVAL "redis.call('publish', 'c', 1) redis.call('del', KEYS[2])" 2 lock other"#)
        #expect(reply.contains("'other' is not that key"))
        node.hasMajority = false
        #expect(connection.send(Self.release).hasPrefix("-LOADING") && node.published.isEmpty)
    }

    @Test func `a failed message is reported, and does not invite a retry`() {
        node.isHoldingMessages = true
        connection.send(Self.release)
        node.heldMessages[0](.failure(.busy(retryAfterMilliseconds: 1)))
        let reply = connection.replies()
        #expect(reply.contains("have run, and PUBLISH has failed") && !reply.hasPrefix("-TRYAGAIN"))
    }

    @Test func `the messages of a transaction are in the order of its commands`() {
        let reply = connection.send("MULTI", "PUBLISH c first", "GET lock", Self.release, "PUBLISH c last", "EXEC")
        #expect(reply.hasSuffix("*4|:0|$4|mine|:7|:0|") && node.published == ["first", "0", "last"])
        #expect(connection.send("MULTI", Self.release, "EXEC").hasSuffix("*1|:7|") && node.published.count == 4)
    }

    @Test func `a transaction whose watched key has changed publishes nothing`() {
        connection.send("WATCH lock")
        node.put("lock", "theirs")
        #expect(connection.send("MULTI", Self.release, "EXEC").hasSuffix("*-1|") && node.published.isEmpty)
    }
}
