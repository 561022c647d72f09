import AccessControl
import NIOCore
import NodeControl
import NodeGate
import Synchronization
import Testing

@testable import NodeRedisAPI

@Suite struct ChannelGrantTests {
    /// Takes a token for the prefix of the keys that it may read and write.
    final class Guest: Visitor, Reception {
        private let login = Mutex(Requester(.stranger, at: ""))
        let isEncrypted = true
        var caller: Requester { login.withLock { $0 } }

        func receive(_ channel: any Channel, via interface: RequestInterface) -> any Visitor { self }
        func enterInPlaintext() {}
        func logOut() {}
        func noteDiscardedInput() {}

        func logIn(token: ByteBuffer?, name: ByteBuffer?) {
            let grants = Grants(read: [token ?? ByteBuffer()], write: [token ?? ByteBuffer()])
            let active = ActiveToken(AccessToken(id: AccessTokenID(number: 1), name: "app", grants: grants))
            login.withLock { $0 = Requester(.token(active), at: "") }
        }
    }

    private let guest = Guest()
    private let connection: TestConnection

    init() throws {
        connection = try TestConnection(reception: guest) { operation, context in
            guard case .token(let token) = context.principal, token.isValid else { return .denied("revoked") }
            return operation.lack(in: token.record.grants).map(GateRefusal.denied)
        }
        connection.send("HELLO 3 AUTH default a")
    }

    @Test(arguments: [
        "PUBLISH b 1", "SUBSCRIBE a b", "PSUBSCRIBE *", "PSUBSCRIBE [ab]", "PUBSUB CHANNELS", "PUBSUB NUMSUB a b",
    ])
    func `a channel needs the grant of a key`(command: String) {
        #expect(connection.send(command).hasPrefix("-NOPERM"))
        #expect(connection.api.subscriptions.channelCount == 0 && connection.node.published.isEmpty)
    }

    @Test func `a transaction with a denied message writes nothing`() {
        #expect(connection.send("MULTI", "SET a 1", "PUBLISH b 1", "EXEC").contains("-EXECABORT"))
        #expect(connection.node.objects.isEmpty)
    }

    @Test func `a script with a denied message writes nothing`() {
        let script = #"EVAL "redis.call('set', KEYS[1], 1) redis.call('publish', ARGV[1], 'm')" 1 a"#
        #expect(connection.send("\(script) b").hasPrefix("-NOPERM"))
        #expect(connection.node.siblings(of: "a").isEmpty && connection.node.published.isEmpty)
        #expect(connection.send("\(script) ab") == "_|" && connection.node.published == ["m"])
    }

    @Test(arguments: ["SET b 1", "GET b", "MSET a 1 b 1", "EVAL return 1 b", "PUBLISH b 1"])
    func `a denied command of a transaction gets its error when it is queued, as in Redis`(command: String) {
        let replies = connection.send("MULTI", "MSET a b", command, "EXEC").split(separator: "|")
        #expect(replies.map { $0.prefix { $0 != " " } } == ["+OK", "+QUEUED", "-NOPERM", "-EXECABORT"])
    }

    @Test func `another login gets only the messages that it may read`() {
        connection.send("PSUBSCRIBE a*", "AUTH ab")
        for channel in ["aa", "ab"] { connection.node.deliver(ByteBuffer(string: "1"), to: channel) }
        #expect(connection.replies() == push("pmessage", "a*", "ab", "1", type: ">"))
    }

    @Test func `a revoked token gets no further message`() {
        connection.send("SUBSCRIBE a")
        #expect(connection.node.deliver(ByteBuffer(string: "1"), to: "a") == 1)
        if case .token(let token) = guest.caller.principal { token.invalidate() }
        #expect(connection.replies() == "")
    }
}
