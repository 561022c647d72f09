import ConnectionAdmission
import NIOCore
import NIOEmbedded
import NodeControl
import NodeGate
import Synchronization
import Testing

@testable import NodeRedisAPI

@Suite struct ConnectionTests {
    private let node = FakeNode()

    @Test func `different keys overlap while the same key and the replies keep their order`() throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        connection.send("SET a 1", "GET a", "GET b", "PING")
        #expect(node.heldKeys == ["a", "b"])
        #expect(connection.release(at: 1) == "")
        #expect(connection.release() == "+OK|")
        #expect(connection.release() == "$1|1|$-1|+PONG|")
    }

    @Test func `a scan runs after earlier commands and before later ones`() throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        connection.send("SET a 1", "SCAN 0", "SET b 1")
        #expect(node.heldKeys == ["a"] && node.listRequests.isEmpty)
        #expect(connection.release() == "+OK|*2|$1|0|*1|$1|a|")
        #expect(node.heldKeys == ["b"])
    }

    @Test(arguments: [false, true])
    func `the requests of a connection are bounded`(asOneCommand: Bool) throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        let keys = (0..<500).map(String.init)
        connection.send(
            text: asOneCommand ? "MGET \(keys.joined(separator: " "))\n" : keys.map { "GET \($0)\n" }.joined())
        var (replies, most) = ("", 0)
        while !node.held.isEmpty {
            most = max(most, node.held.count)
            replies += connection.release()
        }
        #expect(most == Pipeline.windowLimits.upperBound)
        #expect(replies.hasSuffix(String(repeating: "$-1|", count: 500)))
    }

    @Test(arguments: ["GET", "STRLEN", "EXISTS"])
    func `few reads run at once after large values, also if the replies do not have them`(command: String) throws {
        let connection = try TestConnection(to: node)
        node.put("large", String(repeating: "x", count: 1 << 20))
        node.isHolding = true
        connection.send("\(command) large")
        node.release()
        connection.channel.embeddedEventLoop.run()
        connection.send(text: (0..<50).map { "\(command) \($0)\n" }.joined())
        #expect(node.held.count == Pipeline.windowLimits.lowerBound)
    }

    @Test(arguments: ["POST / HTTP/1.1", "host: localhost", "SET /a HTTP/1.1"])
    func aWebPageCannotWrite(line: String) throws {
        let connection = try TestConnection(to: node)
        #expect(connection.send(line, "", "SET a 1") == "")
        #expect(!connection.channel.isActive && node.objects.isEmpty)
    }

    @Test func `a protocol error follows the earlier replies and ends the connection`() throws {
        let connection = try TestConnection(to: node)
        #expect(connection.send("GET a", "*1", "*1", "SET a 1") == "$-1|-ERR Protocol error: expected '$', got '*'|")
        connection.wait(.seconds(1))
        #expect(!connection.channel.isActive && node.objects.isEmpty)
    }

    @Test(arguments: [false, true])
    func `commands in progress finish when either end stops`(isServerStopping: Bool) throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        connection.send("SET a 1")
        let event: any Sendable = isServerStopping ? ChannelShouldQuiesceEvent() : ChannelEvent.inputClosed
        connection.channel.pipeline.fireUserInboundEventTriggered(event)
        #expect(connection.replies() == "" && connection.channel.isActive)
        #expect(connection.release() == "+OK|")
        #expect(!connection.channel.isActive)
    }

    @Test func `a command has less time than an idle connection`() throws {
        let (idle, slow) = (try TestConnection(), try TestConnection())
        for _ in 0..<8 {
            if slow.channel.isActive { slow.send(text: "P") }
            slow.wait(.seconds(10))
        }
        idle.send("PING")
        idle.wait(.minutes(59))
        #expect(idle.channel.isActive && !slow.channel.isActive)
        idle.wait(.minutes(2))
        #expect(!idle.channel.isActive)
    }

    @Test func `a client that always has part of a command on its way is not timed out`() throws {
        let connection = try TestConnection()
        connection.send(text: "PI")
        for _ in 0..<20 {
            connection.wait(.seconds(10))
            #expect(connection.send(text: "NG\r\nPI") == "+PONG|")
        }
    }

    @Test func `a command that arrives together with a reset is begun`() throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        connection.channel.pipeline.fireChannelRead(ByteBuffer(string: "SET a 1\r\n"))
        connection.channel.pipeline.fireChannelReadComplete()
        connection.channel.pipeline.fireErrorCaught(ChannelError.ioOnClosedChannel)
        #expect(!connection.channel.isActive && node.heldKeys == ["a"])
    }

    @Test func `a login has taken effect at the end of its read`() throws {
        final class Guest: Visitor, Reception {
            let logins = Atomic(0)
            let isEncrypted = true
            var caller: Requester {
                Requester(logins.load(ordering: .relaxed) > 0 ? .administrator : .stranger, at: "")
            }

            func receive(_ channel: any Channel, via interface: RequestInterface) -> any Visitor { self }
            func enterInPlaintext() {}
            func logIn(token: ByteBuffer?, name: ByteBuffer?) { logins.add(1, ordering: .relaxed) }
            func logOut() {}
            func noteDiscardedInput() {}
        }
        let guest = Guest()
        let connection = try TestConnection(reception: guest)
        connection.channel.pipeline.fireChannelRead(ByteBuffer(string: "AUTH token\r\n"))
        connection.channel.pipeline.fireChannelReadComplete()
        #expect(guest.caller.principal == .administrator)
        #expect(connection.replies() == "+OK|")
    }

    @Test func `nothing begins while the client does not read`() throws {
        let connection = try TestConnection(to: node)
        connection.channel.isWritable = false
        connection.channel.pipeline.fireChannelWritabilityChanged()
        #expect(connection.send("SET a 1") == "" && node.objects.isEmpty)
        connection.channel.isWritable = true
        connection.channel.pipeline.fireChannelWritabilityChanged()
        #expect(connection.replies() == "+OK|")
    }

    @Test func `only large values are rejected while too many replies are unread`() throws {
        let connection = try TestConnection(to: node, budget: ConnectionBudget(limit: 1, unreadByteLimit: 0))
        node.put("large", String(repeating: "x", count: 5000))
        node.put("small", "x")
        #expect(connection.send("GETDEL large").hasPrefix("-TRYAGAIN "))
        #expect(connection.send("GET large").hasPrefix("-TRYAGAIN "))
        #expect(connection.send("GET small") == "$1|x|" && node.siblings(of: "large").count == 1)
        #expect(connection.send("DEL large") == ":1|")
    }

    @Test(arguments: [(1000, "-REFUSED "), (10_000, "-TRYAGAIN ")])
    func `input beyond the shared limit ends the connection and is released`(limit: Int, code: String) throws {
        var configuration = RedisAPIConfiguration()
        configuration.inputByteLimit = limit
        let connection = try TestConnection(configuration: configuration)
        connection.api.inputBytes.store(limit - 1, ordering: .relaxed)
        let start = "*2\r\n$4\r\nECHO\r\n$100000\r\n" + String(repeating: "x", count: 70_000)
        #expect(connection.send(text: start).hasPrefix(code))
        connection.wait(.seconds(1))
        let held = connection.api.inputBytes.load(ordering: .relaxed)
        #expect(held == limit - 1 && connection.api.connections.count == 0)
    }

    @Test func `a new connection displaces an idle one but not a busy one`() throws {
        let budget = ConnectionBudget(limit: 1)
        let first = try TestConnection(to: node, budget: budget)
        node.isHolding = true
        first.send("GET a")
        #expect(try TestConnection(budget: budget).replies() == "-ERR max number of clients reached|")
        first.release()
        #expect(try TestConnection(budget: budget).send("PING") == "+PONG|")
        #expect(!first.channel.isActive)
    }
}
