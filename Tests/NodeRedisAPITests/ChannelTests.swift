import ConnectionAdmission
import Coordinator
import KeyQueries
import NIOCore
import NIOEmbedded
import NodeGate
import StateMachines
import Testing

@testable import NodeRedisAPI

/// Returns a confirmation or a message as a `TestConnection` shows it.
func push(_ words: String..., count: Int? = nil, type: String = "*") -> String {
    "\(type)\(words.count + (count == nil ? 0 : 1))|" + words.map { "$\($0.utf8.count)|\($0)|" }.joined()
        + (count.map { ":\($0)|" } ?? "")
}

/// Leaves all output in the channel, like the socket of a client that does not read.
private final class FullSocket: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func flush(context: ChannelHandlerContext) {}
}

@Suite struct ChannelTests {
    private let node = FakeNode()
    private let subscriber: TestConnection
    private let publisher: TestConnection

    init() throws {
        subscriber = try TestConnection(to: node)
        publisher = try TestConnection(to: node)
    }

    @Test func `a message reaches each subscription that matches, until that ends`() {
        #expect(
            subscriber.send("SUBSCRIBE news news", "PSUBSCRIBE n* *w? x*")
                == push("subscribe", "news", count: 1) + push("subscribe", "news", count: 1)
                + push("psubscribe", "n*", count: 2) + push("psubscribe", "*w?", count: 3)
                + push("psubscribe", "x*", count: 4))
        #expect(publisher.send("PUBLISH news 1", "PUBLISH other 2", "PUBLISH n 3") == ":3|:0|:1|")
        #expect(
            subscriber.replies() == push("message", "news", "1") + push("pmessage", "*w?", "news", "1")
                + push("pmessage", "n*", "news", "1") + push("pmessage", "n*", "n", "3"))
        #expect(
            subscriber.send("PUNSUBSCRIBE") == push("punsubscribe", "*w?", count: 3)
                + push("punsubscribe", "n*", count: 2) + push("punsubscribe", "x*", count: 1))
        #expect(publisher.send("PUBLISH news 4") == ":1|")
        #expect(
            subscriber.send("UNSUBSCRIBE news", "UNSUBSCRIBE", "PING") == push("message", "news", "4")
                + push("unsubscribe", "news", count: 0) + "*3|$11|unsubscribe|$-1|:0|+PONG|")
        #expect(publisher.send("PUBLISH news 5") == ":0|")
    }

    @Test func `a subscriber of RESP2 can send few commands, until it resets`() {
        subscriber.send("SUBSCRIBE a")
        #expect(subscriber.send("PING", "PING x") == push("pong", "") + push("pong", "x"))
        #expect(subscriber.send("GET a").hasPrefix("-ERR Can't execute 'get': only (P|S)SUBSCRIBE"))
        #expect(subscriber.send("CLIENT LIST").hasPrefix("-ERR Can't execute 'client|list'"))
        #expect(subscriber.send("RESET", "GET a") == "+RESET|$-1|")
        #expect(publisher.send("PUBLISH a 1") == ":0|")
    }

    @Test func `PUBSUB tells about the subscribers of all members, or fails`() {
        func answer(_ names: String...) -> PollResult {
            PollResult(answers: [.zero: RedisAnswer(names.map { .init(name: ByteBuffer(string: $0), count: 2) })])
        }
        subscriber.send("HELLO 3", "SUBSCRIBE a", "PSUBSCRIBE p* q*")
        node.otherAnswers = answer("a", "b")
        #expect(subscriber.send("PUBSUB NUMSUB b a c") == "*6|$1|b|:2|$1|a|:3|$1|c|:0|")
        #expect(subscriber.send("PUBSUB CHANNELS [ax]", "PUBSUB CHANNELS [bx]") == "*1|$1|a|*1|$1|b|")
        node.otherAnswers = answer("q*", "r*")
        #expect(subscriber.send("PUBSUB NUMPAT") == ":3|")
        node.otherAnswers = answer(String(repeating: "x", count: RedisAnswer.byteLimit))
        #expect(subscriber.send("PUBSUB CHANNELS").hasPrefix("-REFUSED there are too many"))
        node.otherAnswers.failure = .unavailable(required: 2, available: 1, missing: [], outcome: .notApplied)
        #expect(subscriber.send("PUBSUB NUMSUB a").hasPrefix("-CLUSTERDOWN "))
    }

    @Test(arguments: ["SUBSCRIBE a __keyevent@0__:expired", "PSUBSCRIBE __keyspace@*__:a", "PSUBSCRIBE __key*__:*"])
    func `keyspace notifications are refused`(command: String) {
        #expect(subscriber.send(command).hasPrefix("-REFUSED a subscription to keyspace notifications"))
        #expect(subscriber.api.subscriptions.channelCount + subscriber.api.subscriptions.patternCount == 0)
    }

    @Test func `a subscriber of RESP3 gets pushes, and can send any command`() {
        subscriber.send("HELLO 3")
        #expect(subscriber.send("SUBSCRIBE a", "PING") == push("subscribe", "a", count: 1, type: ">") + "+PONG|")
        subscriber.send("PSUBSCRIBE b* c*")
        #expect(subscriber.send("CLIENT LIST TYPE pubsub").contains(" flags=P db=0 sub=1 psub=2 "))
        #expect(!subscriber.send("CLIENT LIST TYPE normal").contains("id="))
        #expect(
            subscriber.send("PUBSUB CHANNELS", "PUBSUB CHANNELS b*", "PUBSUB NUMSUB a b", "PUBSUB NUMPAT")
                == "*1|$1|a|*0|*4|$1|a|:1|$1|b|:0|:2|")
        // The client has not seen the reply to HELLO yet.
        node.isHolding = true
        subscriber.send("GET k", "HELLO 2")
        publisher.send("PUBLISH a 1")
        #expect(subscriber.replies() == push("message", "a", "1", type: ">"))
    }

    @Test func `a subscription begins after the earlier replies`() {
        node.isHolding = true
        #expect(subscriber.send("GET k", "SUBSCRIBE a", "PING") == "")
        #expect(publisher.send("PUBLISH a 1") == ":0|")
        #expect(subscriber.release() == "$-1|" + push("subscribe", "a", count: 1) + push("pong", ""))
    }

    @Test func `a message waits for earlier writes, but not for earlier messages`() {
        (node.isHolding, node.isHoldingMessages) = (true, true)
        #expect(publisher.send("SET k v", "PUBLISH a 1", "PUBLISH a 2") == "" && node.published.isEmpty)
        #expect(publisher.release() == "+OK|" && node.published == ["1", "2"])
        node.heldMessages[1](.success(2))
        #expect(publisher.replies() == "")
        node.heldMessages[0](.failure(.invalid("no")))
        #expect(publisher.replies().wholeMatch(of: /-REFUSED .*no\|:2\|/) != nil)
    }

    @Test func `a transaction publishes after its writes`() {
        subscriber.send("SUBSCRIBE a")
        node.isHolding = true
        publisher.send("MULTI", "PUBLISH a 1", "SETEX k 10 v", "PUBLISH b 2", "EXEC")
        #expect(node.published.isEmpty)
        #expect(publisher.release() == "*3|:1|+OK|:0|" && node.published == ["1", "2"])
        #expect(publisher.send("MULTI", "PUBLISH a 3", "EXEC") == "+OK|+QUEUED|*1|:1|")
    }

    @Test func `a transaction that fails publishes nothing`() {
        publisher.send("WATCH k", "MULTI", "SET k v", "PUBLISH a 1")
        node.put("k", "other")
        #expect(publisher.send("EXEC") == "*-1|")
        node.hasMajority = false
        #expect(publisher.send("MULTI", "SET k v", "PUBLISH a 1", "EXEC").contains("-CLUSTERDOWN"))
        #expect(node.published.isEmpty)
    }

    @Test func `a transaction whose message fails does not invite a retry`() {
        node.isHoldingMessages = true
        publisher.send("MULTI", "INCR k", "PUBLISH a 1", "EXEC")
        node.heldMessages[0](.failure(.busy(retryAfterMilliseconds: 1)))
        #expect(publisher.replies().hasPrefix("*2|:1|-UNCERTAIN the other commands have run"))
    }

    @Test func `a subscriber is never idle, and leaves nothing behind`() throws {
        subscriber.send("SUBSCRIBE a", "PSUBSCRIBE a?")
        subscriber.wait(.hours(3))
        subscriber.send(text: "PI")
        subscriber.wait(.seconds(30))
        #expect(subscriber.send("NG") == push("pong", ""))
        _ = try subscriber.channel.finish()
        #expect(subscriber.api.subscriptions.channelCount == 0 && subscriber.api.subscriptions.patternCount == 0)
    }

    @Test func `a subscriber that does not read is disconnected at its limit`() {
        let unread = subscriber.api.waitingMessages
        subscriber.send("SUBSCRIBE a")
        subscriber.channel.isWritable = false
        subscriber.channel.pipeline.fireChannelWritabilityChanged()
        let payload = ByteBuffer(repeating: 1, count: 1 << 20)
        #expect((0..<31).allSatisfy { _ in node.deliver(payload, to: "a") == 1 })
        #expect(subscriber.replies() == "" && unread.byteCount > 31 << 20)
        #expect(node.deliver(payload, to: "a") == 0 && unread.byteCount == 0)
        #expect(subscriber.replies() == "" && !subscriber.channel.isActive)
    }

    @Test func `a subscriber of the atomic port may pause until memory for messages is short`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        let worker = try TestConnection(configuration: configuration)
        for client in [subscriber, worker] {
            try client.channel.pipeline.syncOperations.addHandler(FullSocket(), position: .first)
            client.send("SUBSCRIBE a")
            client.channel.isWritable = false
            client.channel.pipeline.fireChannelWritabilityChanged()
            client.wait(.minutes(5))
        }
        #expect(worker.channel.isActive && !subscriber.channel.isActive)
        worker.api.waitingMessages.change(by: worker.api.waitingMessages.limit)
        worker.wait(.seconds(2))
        #expect(!worker.channel.isActive)
    }

    @Test func `a message counts once, however many subscribers wait for it`() throws {
        let unread = subscriber.api.waitingMessages
        subscriber.send("SUBSCRIBE a", "PSUBSCRIBE a* ? *")
        let others = unread.limit - 1
        unread.change(by: others)
        #expect(node.deliver(ByteBuffer(repeating: 1, count: 1 << 20), to: "a") == 4)
        #expect((unread.byteCount - others) >> 20 == 1)
        _ = try subscriber.channel.finish()
        #expect(unread.byteCount == others)
    }

    @Test func `a large message is not written while too many replies are unread`() {
        let (unread, large) = (subscriber.api.connections.unreadAnswers, String(repeating: "x", count: 20_000))
        subscriber.send("SUBSCRIBE a")
        unread.change(by: unread.limit)
        for payload in ["1", large] { node.deliver(ByteBuffer(string: payload), to: "a") }
        subscriber.wait(.seconds(1))
        #expect(subscriber.replies() == push("message", "a", "1"))
        unread.change(by: -unread.limit)
        subscriber.wait(.milliseconds(50))
        #expect(subscriber.replies() == push("message", "a", large))
    }

    @Test func `a short pattern matches after a longer one was added`() {
        subscriber.send("PSUBSCRIBE long.* s*")
        #expect(publisher.send("PUBLISH s 1", "PUBLISH long.1 2") == ":1|:1|")
    }

    @Test func `only small messages are delivered while too many wait`() {
        let unread = subscriber.api.waitingMessages
        subscriber.send("SUBSCRIBE a")
        unread.change(by: unread.limit)
        #expect(publisher.send("PUBLISH a 1") == ":1|" && subscriber.replies() == push("message", "a", "1"))
        #expect(node.deliver(ByteBuffer(repeating: 1, count: 1 << 20), to: "a") == 0)
        #expect(subscriber.replies() == "" && !subscriber.channel.isActive)
    }

    @Test func `a backlog arrives completely and in order`() {
        subscriber.send("SUBSCRIBE a")
        let payloads = (0..<20_000).map(String.init)
        for payload in payloads { node.deliver(ByteBuffer(string: payload), to: "a") }
        var received = ""
        for _ in 0..<10 {
            received += subscriber.replies()
            subscriber.wait(.milliseconds(1))
        }
        #expect(received == payloads.map { push("message", "a", $0) }.joined())
    }

    @Test func `names, messages and subscriptions have limits`() throws {
        let long = String(repeating: "n", count: 4097)
        #expect(subscriber.send("SUBSCRIBE a \(long)") == "-REFUSED the name of a channel has at most 4096 bytes|")
        #expect(subscriber.send("PSUBSCRIBE \(long)").hasPrefix("-REFUSED a pattern has at most"))
        let large = String(repeating: "m", count: 1 << 20 + 1)
        let reply = publisher.send(text: "*3\r\n$7\r\nPUBLISH\r\n$1\r\na\r\n$\(large.count)\r\n\(large)\r\n")
        publisher.wait(.milliseconds(1))
        #expect((reply + publisher.replies()).hasPrefix("-REFUSED the message has 1048577 bytes"))

        var configuration = RedisAPIConfiguration()
        configuration.inputByteLimit = 4 * 800
        let small = try TestConnection(configuration: configuration)
        #expect(small.send("SUBSCRIBE a b c").contains(push("subscribe", "b", count: 2) + "-REFUSED the subscriptions"))
        #expect(small.send("UNSUBSCRIBE a", "SUBSCRIBE c").hasSuffix(push("subscribe", "c", count: 2)))
    }

    @Test func `only patterns that can meet the same message share a limit`() {
        let tail = "*" + String(repeating: "x", count: 250)
        #expect(!subscriber.send("PSUBSCRIBE a\(tail) ab\(tail) abc\(tail) abcd\(tail)").contains("-REFUSED"))
        #expect(subscriber.send("PSUBSCRIBE abcde\(tail)").hasPrefix("-REFUSED this node has too many patterns"))
        #expect(!subscriber.send("PSUBSCRIBE b\(tail) abcde*").contains("-REFUSED"))
    }

    @Test func `the receiver does not keep its interface alive`() throws {
        weak var api: RedisAPI?
        do {
            let connection = try TestConnection(to: node)
            connection.send("SUBSCRIBE a")
            api = connection.api
        }
        #expect(api == nil)
    }
}
