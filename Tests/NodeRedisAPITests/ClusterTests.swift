import ClusterMessages
import Coordinator
import KeyQueries
import NIOCore
import NodeGate
import StateMachines
import Testing

@testable import NodeRedisAPI

/// What clients of Redis Cluster, and checks of health, are told.
@Suite struct ClusterTests {
    private let node = FakeNode()
    private static let zeros = String(repeating: "0", count: 38)

    init() {
        node.members = Self.members(3)
        // None of these commands may wait for the status of other members.
        node.areMembersFrozen = true
    }

    static func members(_ count: Int) -> [MemberStatus] {
        (1...count).map { number in
            var member = MemberStatus(
                id: "0\(number)", name: "", address: "", http: "", zone: "", weight: 100, state: "up", reachable: true,
                partitionsOwned: 8, partitionsHeld: 8, answered: number == 1, keys: 5, bytes: 0, hintsPending: 0,
                version: "")
            member.redis = "10.0.0.\(number):7402"
            return member
        }
    }

    private func loseQuorum(reaching count: Int) {
        for index in count..<node.members.count { node.members[index].reachable = false }
        node.members[0].problems = [HealthProblem(.quorum, "")]
    }

    @Test func `the other members are replicas, and the slots leave out those that are down`() throws {
        node.members[2].reachable = false
        let (connection, zeros) = (try TestConnection(to: node), Self.zeros)
        #expect(connection.send("CLUSTER SLOTS").hasSuffix("|\(zeros)01|*0|*4|$8|10.0.0.2|:7402|$40|\(zeros)02|*0|"))
        let nodes = connection.send("CLUSTER NODES")
        #expect(nodes.contains("\n\(zeros)02 10.0.0.2:7402@0 slave \(zeros)01 0 0 0 connected\n"))
        #expect(nodes.contains("\n\(zeros)03 10.0.0.3:7402@0 slave,fail \(zeros)01 0 0 0 disconnected\n"))
        #expect(connection.send("CLUSTER SHARDS").hasSuffix("|replica|$18|replication-offset|:0|$6|health|$4|fail|"))
        #expect(connection.send("CLUSTER MYID", "READONLY", "READWRITE") == "$40|\(zeros)01|+OK|+OK|")
    }

    @Test func `former members, and members without a Redis port, are not listed`() throws {
        node.members[1].state = "removed"
        node.members[2].redis = nil
        #expect(try TestConnection(to: node).send("CLUSTER SLOTS").hasPrefix("*1|*3|:0|:16383|"))
    }

    @Test func `an advertised address is the only one that clients get`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.advertised = Endpoint(host: "a.example", port: 6379)
        #expect(
            try TestConnection(to: node, configuration: configuration).send("CLUSTER SLOTS")
                == "*1|*3|:0|:16383|*4|$9|a.example|:6379|$40|\(Self.zeros)01|*0|")
    }

    @Test func `a client with TLS gets the names that the members advertise`() throws {
        let other = NodeID(high: 0, low: 2)
        node.members[1].id = other.description
        node.otherAnswers.answers[other] = RedisAnswer([.init(name: ByteBuffer(string: "n2.example"), count: 0)])
        var configuration = RedisAPIConfiguration()
        configuration.host = "n1.example"
        let connection = try TestConnection(
            to: node, configuration: configuration, reception: ChannelGrantTests.Guest())
        let slots = connection.send("AUTH a", "CLUSTER SLOTS")
        #expect(["|n1.example|", "|n2.example|:7402|", "|10.0.0.3|:7402|"].allSatisfy { slots.contains($0) })
        // The member does not answer any more.
        (node.otherAnswers, node.wall) = (PollResult(), node.wall + 60_000)
        #expect(connection.send("CLUSTER NODES").contains(" n2.example:7402@0 "))
        #expect(try !TestConnection(to: node, configuration: configuration).send("CLUSTER SLOTS").contains("example"))
    }

    @Test func `a node that is cut off fails its state, and sends clients to the others`() throws {
        let connection = try TestConnection(to: node)
        #expect(connection.send("CLUSTER INFO").contains("|cluster_state:ok|"))
        loseQuorum(reaching: 1)
        #expect(connection.send("CLUSTER INFO").contains("|cluster_state:fail|"))
        #expect(connection.send("CLUSTER SLOTS").hasPrefix("-CLUSTERDOWN "))
    }

    @Test func `a node that serves alone keeps its clients when it is cut off`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.servesAlone = true
        loseQuorum(reaching: 1)
        #expect(try TestConnection(to: node, configuration: configuration).send("CLUSTER SLOTS").hasPrefix("*1|*3|:0|"))
    }

    @Test func `a node without a quorum keeps its clients while fallbacks can serve them`() throws {
        node.members = Self.members(5)
        loseQuorum(reaching: 2)
        let connection = try TestConnection(to: node)
        #expect(connection.send("CLUSTER INFO").contains("|cluster_state:fail|"))
        #expect(connection.send("CLUSTER SLOTS").hasPrefix("*1|*4|:0|:16383|"))
    }

    @Test(arguments: [
        (true, true, 3, "ok", "*1"), (true, false, 2, "fail", "*1"), (true, false, 1, "fail", "-C"),
        (false, true, 3, "fail", "-C"),
    ])
    func `in a cut, a node with local quorums keeps its clients while its site can serve them`(
        isLocal: Bool, hasLocalQuorum: Bool, reached: Int, state: String, slots: String
    ) throws {
        (node.members, node.replicas) = (Self.members(8), 6)
        for index in 0..<8 { node.members[index].zone = index < 4 ? "a" : "b" }
        node.sites = ["a", "b"].map {
            SiteStatus(name: $0, reachable: $0 == "a", localQuorum: $0 == "a" && hasLocalQuorum)
        }
        loseQuorum(reaching: reached)
        var configuration = RedisAPIConfiguration()
        configuration.servesLocally = isLocal
        let connection = try TestConnection(to: node, configuration: configuration)
        #expect(connection.send("CLUSTER INFO").contains("|cluster_state:\(state)|"))
        #expect(connection.send("CLUSTER SLOTS").hasPrefix(slots))
    }

    @Test func `INFO has the keys even if a short listing gets no answer`() throws {
        node.listResponse = .failure(.timeout(required: 2, available: 1, outcome: .notApplied))
        let info = try TestConnection(to: node).send("INFO")
        #expect(info.contains("|db0:keys=5,") && info.contains("|cluster_enabled:1|"))
        #expect(node.listRequests.map(\.options.timeout) == [250_000_000])
    }

    @Test(arguments: ["CLIENT SETNAME web1(SE.Redis-v2.6.70)", "CLIENT SETINFO lib-name SE.Redis"])
    func `the client of StackExchange is told of a single server`(introduction: String) throws {
        #expect(
            try TestConnection(to: node).send(introduction, "CLUSTER NODES")
                == "+OK|-ERR This instance has cluster support disabled|")
    }
}
