import Causality
import ClusterMessages
import ConnectionAdmission
import Coordinator
import NIOCore
import NodeControl
import NodeGate
import RedisCommands
import StateMachines
import Testing

@testable import NodeRedisAPI

@Suite struct CommandTests {
    private let node = FakeNode()

    @Test func `a value expires by the clock of the cluster`() throws {
        let connection = try TestConnection(to: node)
        #expect(connection.send("SET a 1 EX 10", "PSETEX b 1400 2", "TTL a", "TTL b") == "+OK|+OK|:10|:1|")
        node.wall += 9_999
        #expect(connection.send("PTTL a", "TTL a", "GET b") == ":1|:0|$-1|")
        node.wall += 1
        #expect(connection.send("GET a", "TTL a", "PERSIST a") == "$-1|:-2|:0|")
    }

    @Test func `a read returns the last of several siblings`() throws {
        let connection = try TestConnection(to: node)
        node.put("a", "old")
        node.put("a", "new", seeing: .seen(CausalContext()))
        #expect(connection.send("GET a") == "$3|new|")
        let sibling = { (value: String) in "*6|$5|value|$3|\(value)|$7|written|:\(node.wall)|$7|expires|:-1|" }
        #expect(connection.send("TOY.SIBLINGS a") == "*2|\(sibling("new"))\(sibling("old"))")
    }

    @Test func `a command that has written some keys does not invite a retry`() throws {
        node.failures[ByteBuffer(string: "b")] = .busy(retryAfterMilliseconds: 1)
        #expect(
            try TestConnection(to: node, configuration: .perKey).send("MSET a 1 b 2").hasPrefix(
                "-UNCERTAIN some keys may have been written"))
    }

    @Test func `a long pipeline pauses, so that the event loop serves other sockets`() throws {
        let connection = try TestConnection(to: node)
        let pings = String(repeating: "PING\r\n", count: RedisConnection.burstLimit + 1)
        #expect(connection.send(text: pings).utf8.count == 6 * RedisConnection.burstLimit)
        connection.wait(.milliseconds(1))
        #expect(connection.replies() == "+PONG|")
    }

    @Test(arguments: ["\u{16}\u{3}\u{1}", String(repeating: "\n", count: 5000)])
    func `no command runs after a handshake of TLS or endless empty lines`(start: String) throws {
        try TestConnection(to: node).send(text: start + "\r\nSET a 1\r\n")
        #expect(node.objects.isEmpty)
    }

    @Test func `only a failure without effect has a code that clients retry`() throws {
        let connection = try TestConnection(to: node)
        let codes: [(RequestFailure, String)] = [
            (.busy(retryAfterMilliseconds: 1), "-TRYAGAIN "),
            (.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied), "-CLUSTERDOWN "),
            (.unavailable(required: 2, available: 1, missing: [], outcome: .unknown), "-UNCERTAIN "),
            (.timeout(required: 2, available: 1, outcome: .notApplied), "-CLUSTERDOWN "),
            (.storage("full", outcome: .notApplied), "-REFUSED "),
        ]
        for (failure, code) in codes {
            node.failures[ByteBuffer(string: "b")] = failure
            #expect(connection.send("SET b 1", "MGET a b c") == "\(code)\(failure)|\(code)\(failure)|")
        }
    }

    @Test func `each reply uses the protocol at its place in the pipeline`() throws {
        let connection = try TestConnection(to: node)
        node.isHolding = true
        connection.send("GET a", "HELLO 3", "GET b", "RESET", "GET c")
        let replies = (0..<3).map { _ in connection.release() }.joined()
        #expect(replies.hasPrefix("$-1|%7|$6|server|"))
        #expect(replies.hasSuffix("|*0|_|+RESET|$-1|"))
    }

    @Test func `the flags of a command are a set in RESP3`() throws {
        let replies = try TestConnection(to: node).send("HELLO 3", "COMMAND INFO get")
        #expect(replies.hasSuffix("|*1|*10|$3|get|:2|~1|+readonly|:1|:1|:1|~0|~0|~0|~0|"))
    }

    @Test func `a scan passes on its cursor and prefix and filters the page`() throws {
        let connection = try TestConnection(to: node)
        node.listResponse = .success(KeyPage(keys: ["u:1", "u:22"].map { ByteBuffer(string: $0) }, next: .max << 11))
        #expect(connection.send("SCAN 7 MATCH u:? COUNT 5000") == "*2|$16|9007199254740991|*1|$3|u:1|")
        var expected = ListRequest(prefix: ByteBuffer(string: "u:"), cursor: 7 << 11, limit: 1000)
        (expected.cursorShift, expected.isOfLastWrites) = (11, true)
        #expect(node.listRequests == [expected])
    }

    @Test func `a cursor of more than 53 bits counts as the last one`() throws {
        let connection = try TestConnection(to: node)
        connection.send("SCAN 9007199254740991", "SCAN 9007199254740993", "SCAN -1", "SCAN \"\"")
        let last = UInt64.max << 11
        #expect(node.listRequests.map(\.cursor) == [last, last, last, 0])
    }

    @Test func `a page that ends between two cursors is continued, but not for ever`() throws {
        let connection = try TestConnection(to: node)
        node.firstListResponses = [("a", 2050), ("b", 4096)].map { (key: String, next: UInt64) in
            .success(KeyPage(keys: [ByteBuffer(string: key)], next: next))
        }
        #expect(connection.send("SCAN 1 COUNT 1") == "*2|$1|2|*2|$1|a|$1|b|")
        #expect(node.listRequests.map(\.cursor) == [2048, 2050])
        node.listResponse = .success(KeyPage(next: 1))
        #expect(connection.send("SCAN 0").hasPrefix("-REFUSED too many keys have nearly the same token"))
    }

    @Test(arguments: [("*b", 5000, false), ("*b", 100, true), ("", 5000, true)])
    func `only a short page is matched against a pattern by the thread that has listed it`(
        pattern: String, keyBytes: Int, isImmediate: Bool
    ) async throws {
        let keys = ["a", "b"].map { ByteBuffer(string: String(repeating: $0, count: keyBytes / 2)) }
        node.listResponse = .success(KeyPage(keys: keys))
        let api = RedisAPI(service: node, connections: ConnectionBudget(limit: 1)) { 0 }
        var listing = Listing(of: .zero, options: RequestOptions())
        if !pattern.isEmpty { listing = try listing.matching(ByteBuffer(string: pattern)) }
        // The fake node lists on the caller's task.
        let caller = withUnsafeCurrentTask { $0?.hashValue }
        let (response, task): (ListResponse, Int?) = await withCheckedContinuation { done in
            api.list(listing, in: RequestContext(via: .redis)) {
                done.resume(returning: ($0, withUnsafeCurrentTask { $0?.hashValue }))
            }
        }
        #expect((task == caller) == isImmediate)
        #expect(response == .success(KeyPage(keys: keys.suffix(pattern.isEmpty ? 2 : 1))))
    }

    @Test func `without a listing, DBSIZE fails, and INFO extrapolates from the members that answer`() throws {
        let connection = try TestConnection(to: node)
        let missing = [MissingMember(id: .zero, name: "n2")]
        node.listResponse = .failure(.unavailable(required: 2, available: 1, missing: missing, outcome: .notApplied))
        node.members = [(true, 61), (true, 59), (false, 0), (true, 60)].map { answered, keys in
            MemberStatus(
                id: "", name: "", address: "", http: "", zone: "", weight: 100, state: "up", reachable: answered,
                partitionsOwned: 6, partitionsHeld: 6, answered: answered, keys: keys, bytes: 0, hintsPending: 0,
                version: "")
        }
        #expect(connection.send("DBSIZE").hasPrefix("-CLUSTERDOWN "))
        #expect(connection.send("INFO keyspace") == "$45|# Keyspace|db0:keys=80,expires=0,avg_ttl=0||")
    }
}
