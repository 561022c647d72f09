import Causality
import ClusterMessages
import Coordinator
import NIOCore
import NodeControl
import RedisCommands
import Testing

@testable import NodeRedisAPI

/// Databases, and the commands that take several pages of a listing.
@Suite struct KeyspaceTests {
    private let node = FakeNode()

    /// Returns a connection to a node with five keys in each of the databases 0, 1 and 10, in pages of two.
    private func connect(flushesAll: Bool = false) throws -> TestConnection {
        var configuration = RedisAPIConfiguration()
        configuration.flushesAll = flushesAll
        let connection = try TestConnection(to: node, configuration: configuration)
        for number in [10, 1, 0] {
            connection.send("SELECT \(number)", "SET a 1", "SET b 1", "SET c 1", "SET d 1", "SADD e 1")
        }
        node.pageSize = 2
        return connection
    }

    private func sizes(at connection: TestConnection) -> [String] {
        [0, 1, 10].map { String(connection.send("SELECT \($0)", "DBSIZE").dropFirst(4)) }
    }

    @Test func `a key of another database than 0 is stored behind a prefix, which counts against its limit`() throws {
        let connection = try TestConnection(to: node)
        connection.send("SELECT 15", "SET a 1")
        #expect(Array(node.objects.keys) == [ByteBuffer(bytes: [0xFF] + Array("db15/a".utf8))])
        #expect(
            connection.send("GET " + String(repeating: "x", count: 4091)) == "-REFUSED a key must have 1 to 4090 bytes|"
        )
    }

    @Test(arguments: [0, 1])
    func `a database lists and counts only its own keys that have not expired`(number: Int) throws {
        let connection = try connect()
        connection.send("SELECT \(number)", "PEXPIRE a 1")
        node.wall += 1
        #expect(connection.send("DBSIZE") == ":4|")
        #expect(
            connection.send("KEYS *").split(separator: "|$1|").map { $0.prefix(1) }.sorted() == [
                "*", "b", "c", "d", "e",
            ])
        #expect(connection.send("KEYS [a-b]") == "*1|$1|b|")
        connection.send("DEL b c d")
        for _ in 0..<50 { #expect(connection.send("RANDOMKEY") == "$1|e|") }
    }

    @Test(arguments: [
        (1, "FLUSHDB", false, [5, 0, 5]), (0, "FLUSHDB", false, [5, 5, 5]), (1, "FLUSHALL", false, [5, 5, 5]),
        (0, "FLUSHDB", true, [0, 5, 5]), (1, "FLUSHALL", true, [0, 0, 0]),
    ])
    func `a flush deletes its database, and database 0 only with the setting`(
        number: Int, command: String, flushesAll: Bool, left: [Int]
    ) throws {
        let connection = try connect(flushesAll: flushesAll)
        let reply = connection.send("SELECT \(number)", command)
        #expect(left.contains(0) ? reply == "+OK|+OK|" : reply.contains("--redis-flush all"))
        #expect(sizes(at: connection) == left.map { ":\($0)|" })
    }

    @Test func `a key whose last write is a delete is not listed, and a flush deletes its hidden value`() throws {
        let connection = try TestConnection(to: node)
        connection.send("SELECT 1", "SET a 1")
        let key = try #require(node.objects.keys.first)
        node.perform(.put(PutRequest(key: key, content: .tombstone, seeing: .seen(CausalContext()))), via: .http) { _ in
        }
        #expect(node.objects[key]?.isDeleted(at: node.wall) == false)
        #expect(connection.send("GET a", "KEYS *", "SCAN 0", "DBSIZE", "RANDOMKEY") == "$-1|*0|*2|$1|0|*0|:0|$-1|")
        #expect(connection.send("INFO stats").contains("|keyspace_hits:0|"))
        #expect(connection.send("FLUSHDB") == "+OK|" && node.objects[key]?.isDeleted(at: node.wall) == true)
    }

    @Test func `INFO counts the keys of each database, and divides the members' count by a sample`() throws {
        let connection = try connect()
        node.pageSize = 1000
        connection.send("DEL a b c")
        #expect(
            connection.send("INFO").matches(of: /db\d+:keys=\d+/).map(\.0) == [
                "db0:keys=2", "db1:keys=5", "db10:keys=5",
            ])
        node.listResponse = .success(
            KeyPage(keys: Array(node.objects.keys.filter { Database.of($0) != .zero }), next: 1))
        node.members = [
            MemberStatus(
                id: "", name: "", address: "", http: "", zone: "", weight: 100, state: "up", reachable: true,
                partitionsOwned: 8, partitionsHeld: 8, answered: true, keys: 600, bytes: 0, hintsPending: 0, version: ""
            )
        ]
        for _ in 0..<2 {
            #expect(
                connection.send("INFO").matches(of: /db\d+:keys=\d+/).map(\.0) == ["db1:keys=300", "db10:keys=300"])
        }
        #expect(node.listRequests.count == 2)
    }

    @Test func `a flush that cannot delete a key fails`() throws {
        let connection = try connect(flushesAll: true)
        node.failures[ByteBuffer(string: "c")] = .busy(retryAfterMilliseconds: 1)
        #expect(connection.send("FLUSHDB").hasPrefix("-"))
    }

    @Test func `a flush that fails after it has deleted a key does not claim to have had no effect`() throws {
        let connection = try connect(flushesAll: true)
        node.firstListResponses = [.success(KeyPage(keys: [ByteBuffer(string: "a")], next: 1 << 60))]
        node.listResponse = .failure(.busy(retryAfterMilliseconds: 1))
        #expect(connection.send("FLUSHDB").hasPrefix("-UNCERTAIN some keys may have been written"))
    }

    @Test func `no command reads pages without end`() throws {
        let connection = try TestConnection(to: node)
        node.listResponse = .success(KeyPage(next: 1 << 60))
        #expect(connection.send("KEYS *").contains("use SCAN") && node.listRequests.count == Keyspace.pageLimit)
        #expect(connection.send("RANDOMKEY").contains("use SCAN"))
        node.listResponse = .success(
            KeyPage(keys: Array(repeating: ByteBuffer(string: "a"), count: 1000), next: 1 << 60))
        #expect(connection.send("KEYS *").hasPrefix("-REFUSED KEYS returns at most 100000 keys"))
        #expect(connection.send("DBSIZE") == ":\(KeyCount.pageLimit * 1000 * 16)|")
    }

    @Test(arguments: [(nil, 40_000), (41_000, 41_000), (42_000, 40_000)] as [(Int?, Int)])
    func `an estimate is the members' count if the sample agrees with it`(reported: Int?, estimate: Int) {
        #expect(KeyCount.estimate(from: 10_000, before: 1 << 62, reported: reported) == estimate)
    }
}
