import KeyQueries
import NIOCore
import NIOEmbedded
import NodeGate
import StateMachines
import Testing

@testable import NodeRedisAPI

@Suite struct SentinelTests {
    private let node: FakeNode = FakeNode()
    private let watch: FailoverWatch
    private let otherID: NodeID = NodeID(high: 9, low: 9)
    private let other: Candidate = Candidate(
        endpoint: Endpoint(host: "b", port: 13), sentinelPort: 14, fitness: .whole, since: 1_763_800_000_001)

    init() {
        watch = FailoverWatch(
            of: node, at: Endpoint(host: "a", port: 3), sentinelPort: 4, masterName: "m",
            wallClock: { [node] in node.wall })
    }

    private func connect(isAtomic: Bool = false, reception: (any Reception)? = nil, policy: Gate.Policy? = nil) throws
        -> TestConnection
    {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = isAtomic
        configuration.isSentinel = !isAtomic
        configuration.failover = watch
        return try TestConnection(to: node, configuration: configuration, reception: reception, policy: policy)
    }

    @Test func `it names the master and the other Sentinels, in both versions of the protocol`() throws {
        watch.choose(from: [otherID: other, .zero: watch.own], isSettled: true)
        let client = try connect()
        let master = "$4|name|$1|m|$2|ip|$1|b|$4|port|$2|13|"
        #expect(client.send("SENTINEL get-master-addr-by-name m") == "*2|$1|b|$2|13|")
        #expect(client.send("SENTINEL MASTERS").hasPrefix("*1|*18|" + master))
        #expect(client.send("SENTINEL MASTER m").contains("num-other-sentinels|$1|1|"))
        #expect(client.send("SENTINEL SENTINELS m").contains("|ip|$1|b|$4|port|$2|14|"))
        #expect(client.send("SENTINEL SLAVES m", "SENTINEL REPLICAS m", "ROLE") == "*0|*0|*2|$8|sentinel|*1|$1|m|")
        #expect(client.send("INFO server").contains("redis_mode:sentinel|"))
        #expect(client.send("INFO").contains("master0:name=m,status=ok,address=b:13,slaves=0,sentinels=2|"))
        #expect(client.send("HELLO 3").contains("mode|$8|sentinel|"))
        #expect(client.send("SENTINEL MASTERS").hasPrefix("*1|%9|" + master))
        #expect(client.send("SENTINEL get-master-addr-by-name x") == "_|")
    }

    @Test(arguments: [
        "SET k 1", "MULTI", "PUBLISH +switch-master x", "SENTINEL", "SENTINEL MASTER", "SENTINEL MASTER x",
        "SENTINEL FAILOVER m",
    ])
    func `anything else is an error, also for a subscriber`(command: String) throws {
        watch.choose(from: [otherID: other], isSettled: true)
        let client = try connect()
        #expect(client.send(command).hasPrefix("-ERR"))
        client.send("SUBSCRIBE +switch-master")
        #expect(client.send(command).hasPrefix("-ERR"))
    }

    @Test func `any token gets the events, and no message of another port`() throws {
        let client = try connect(reception: ChannelGrantTests.Guest()) { operation, context in
            context.caller?.may(operation) == true ? nil : .denied("no grant")
        }
        watch.adopt(.whole)
        watch.choose(from: [.zero: watch.own], isSettled: true)
        #expect(client.send("SENTINEL MASTERS").hasPrefix("-NOAUTH"))
        client.send("AUTH keys", "PSUBSCRIBE *")
        node.deliver(ByteBuffer(string: "other"), to: "keys")
        watch.choose(from: [otherID: other], isSettled: true)
        #expect(client.replies() == "*4|$8|pmessage|$1|*|$14|+switch-master|$10|m a 3 b 13|")
    }

    @Test func `a node without a majority neither names a master, nor claims to be one`() throws {
        let sentinel = try connect()
        let atomic = try connect(isAtomic: true)
        #expect(atomic.send("ROLE") == "*3|$6|master|:0|*0|")
        watch.adopt(.cutOff)
        watch.choose(from: [.zero: watch.own], isSettled: true)
        #expect(sentinel.send("INFO").contains("status=sdown"))
        #expect(sentinel.send("PING", "SENTINEL MASTERS") == "" && !sentinel.channel.isActive)
        #expect(atomic.send("ROLE").hasPrefix("*5|$5|slave|"))
        #expect(atomic.send("INFO replication").contains("role:slave|"))
    }

    @Test func `a Sentinel that is down still counts, until another node has its address`() throws {
        let client = try connect()
        watch.adopt(.whole)
        watch.choose(from: [otherID: other, .zero: watch.own], isSettled: true)
        watch.choose(from: [.zero: watch.own], isSettled: true)
        #expect(client.send("SENTINEL MASTER m").contains("num-other-sentinels|$1|1|"))
        #expect(client.send("SENTINEL SENTINELS m").contains("|s_down,sentinel|"))
        #expect(client.send("SENTINEL CKQUORUM m").hasPrefix("+OK 1 usable"))
        #expect(client.send("SENTINEL MYID").contains("|\(NodeID.zero)|"))
        watch.choose(from: [NodeID(high: 8, low: 8): other, .zero: watch.own], isSettled: true)
        #expect(
            client.send("SENTINEL SENTINELS m").hasPrefix("*1|")
                && !client.send("SENTINEL SENTINELS m").contains("s_down"))
        watch.choose(from: [:], isSettled: true)
        #expect(client.send("SENTINEL CKQUORUM m").hasPrefix("-NOQUORUM"))
    }

    @Test func `a master that is lost is no longer named, and only a subscriber stays`() throws {
        let (client, subscriber) = (try connect(), try connect())
        watch.choose(from: [otherID: other], isSettled: true)
        subscriber.send("SUBSCRIBE +switch-master")
        watch.choose(from: [:], isSettled: true)
        #expect(client.send("SENTINEL get-master-addr-by-name m") == "" && !client.channel.isActive)
        #expect(subscriber.send("PING").contains("pong"))
    }

    @Test(arguments: [false, true])
    func `a node that is cut off closes the connections that would wait in vain`(reconnects: Bool) throws {
        var configuration = RedisAPIConfiguration()
        (configuration.isAtomic, configuration.failover) = (true, watch)
        configuration.reconnectsInOutage = reconnects
        let clients = try (0..<2).map { _ in try TestConnection(to: node, configuration: configuration) }
        watch.adopt(.whole)
        clients[0].send("SUBSCRIBE news")
        clients[1].send("PING")
        for client in clients { client.wait(.seconds(6)) }
        #expect(clients.map(\.channel.isActive) == [true, true])
        watch.adopt(.cutOff)
        for client in clients { client.wait(.seconds(6)) }
        #expect(clients.map(\.channel.isActive) == [!reconnects, true])
    }

    @Test func `a node keeps its rank while it serves, and loses it by a stall`() async {
        node.otherAnswers.answers[otherID] = RedisAnswer([other.entry])
        for _ in 0..<5 {
            await watch.refresh()
            #expect(watch.choice.master == watch.own)
            node.wall += 1000
        }
        node.wall += 5000
        await watch.refresh()
        #expect(watch.choice.master == other)
    }

    @Test func `the atomic port selects among the clients of all members`() throws {
        let lines: [String] = ["id=7 name=flags=P flags=N db=0\n", "id=77 name= flags=P db=0\n"]
        node.otherAnswers.answers[otherID] = RedisAnswer(lines.map { .init(name: ByteBuffer(string: $0), count: 0) })
        let client = try connect(isAtomic: true)
        #expect(client.send("CLIENT LIST TYPE normal").contains(lines[0]))
        #expect(client.send("CLIENT LIST TYPE pubsub") == "$\(lines[1].count)|\(lines[1])|")
        #expect(client.send("CLIENT LIST ID 7") == "$\(lines[0].count)|\(lines[0])|")
    }

    @Test(arguments: ["uptime_in_days:0", "used_memory_human:", "used_memory_peak_human:"])
    func `INFO has what Sidekiq's dashboard shows`(field: String) throws {
        #expect(try connect(isAtomic: true).send("INFO server memory").contains("|" + field))
    }
}
