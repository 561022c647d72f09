import Causality
import ConnectionAdmission
import Coordinator
import NIOCore
import NIOEmbedded
import RedisCommands
import Testing

@testable import NodeRedisAPI

/// Which requests the commands make, and what clients are told if those fail.
@Suite struct AtomicTests {
    private let node = FakeNode()

    private func connect(isStrict: Bool = false) throws -> TestConnection {
        var configuration = RedisAPIConfiguration()
        configuration.isStrict = isStrict
        return try TestConnection(to: node, configuration: configuration)
    }

    /// Describes the first request of each command.
    private func requests(of commands: [String], isStrict: Bool = false) throws -> [String] {
        node.isHolding = true
        return try commands.map { command in
            try connect(isStrict: isStrict).send(command)
            switch try #require(node.held.last).request {
            case .put: return "plain"
            case .atomic(let command): return command.operation.needsVote ? "delete" : "atomic"
            case .get(let get) where get.options.sloppy: return get.isStrictForRegisters ? "read" : "sloppy"
            case .get(let get): return get.options.read == .quorum ? "strict" : "strict without a majority"
            }
        }
    }

    @Test(arguments: [
        ("read", ["GET a", "MGET a", "EXISTS a", "TTL a", "GETEX a", "GETRANGE a 0 1", "HGET a b", "TOUCH a"]),
        ("plain", ["SET a 1", "SET a 1 EX 9", "SETEX a 9 1", "PSETEX a 9 1", "MSET a 1"]),
        ("delete", ["DEL a", "UNLINK a"]),
        ("atomic", ["GETSET a 1", "GETDEL a", "GETEX a EX 9", "EXPIRE a 9", "PERSIST a"]),
        ("atomic", ["SET a 1 GET", "SET a 1 KEEPTTL"]),
        ("atomic", ["SET a 1 NX", "SET a 1 XX GET", "SET a 1 IFEQ 1 KEEPTTL", "SETNX a 1", "EXPIRE a 9 GT"]),
        ("atomic", ["INCR a", "DECRBY a 1", "INCRBYFLOAT a 1", "APPEND a 1", "SETRANGE a 0 1", "DELIFEQ a 1"]),
        ("atomic", ["HSET a b 1", "LPOP a", "SETBIT a 0 1", "EVAL return 1 a"]),
    ])
    func `a command has its kind of request, and is never plain if the node is strict`(
        kind: String, commands: [String]
    ) throws {
        #expect(try requests(of: commands) == commands.map { _ in kind })
        #expect(
            try requests(of: commands, isStrict: true) == commands.map { _ in kind == "read" ? "strict" : "atomic" })
    }

    @Test func `a scan is strict if the node is`() throws {
        for isStrict in [false, true] { try connect(isStrict: isStrict).send("SCAN 0") }
        #expect(node.listRequests.map(\.options.sloppy) == [true, false])
    }

    @Test func `without a majority, only SET, GET and DEL work`() throws {
        let connection = try connect()
        #expect(connection.send("SET a 1 EX 9", "SET b 1", "INCR c") == "+OK|+OK|:1|")
        node.hasMajority = false
        let commands = ["SET a 2 KEEPTTL", "SET a 2 GET", "PERSIST a", "GETSET a 3", "GETEX a PX 5", "GETDEL a"]
        for command in commands + ["EXPIRE a 1", "INCR a", "SET a 1 NX", "DEL c", "DEL z c"] {
            #expect(connection.send(command).hasPrefix("-CLUSTERDOWN not applied: "), "\(command)")
        }
        #expect(connection.send("GET a", "TTL a", "SET a 2", "DEL b", "DEL b") == "$1|1|:9|+OK|:1|:0|")
    }

    @Test(arguments: ["GETSET a 1", "GETDEL a", "GETEX a EX 9", "SET a 1 GET"])
    func `an atomic write does not take a collection for a string`(command: String) throws {
        node.put("a", #"["x"]"#, as: ValueKind.list.contentType)
        #expect(try connect().send(command, "LLEN a", "TTL a") == "-\(CommandError.wrongType.text)|:1|:-1|")
    }

    @Test func `a script that was not applied fails with LOADING, and one that may have been ends the connection`()
        throws
    {
        let connection = try connect()
        node.failures[ByteBuffer(string: "a")] = .timeout(required: 2, available: 1, outcome: .notApplied)
        #expect(connection.send("EVAL return 1 a").hasPrefix("-LOADING not applied: "))
        node.failures[ByteBuffer(string: "a")] = .timeout(required: 2, available: 1, outcome: .unknown)
        #expect(connection.send("PING", "EVAL return 1 a", "PING") == "+PONG|")
        connection.wait(.seconds(1))
        #expect(!connection.channel.isActive)
    }

    @Test func `a program has a limit on its size`() throws {
        let field = "$1048576\r\n" + String(repeating: "x", count: 1 << 20) + "\r\n"
        let reply = try connect().send(text: "*5\r\n$4\r\nSREM\r\n$1\r\na\r\n" + field + field + field)
        #expect(reply.hasPrefix("-REFUSED the arguments for one key have 3145") && node.objects.isEmpty)
    }

    @Test func `a delete is atomic after all if an atomic write follows its read`() throws {
        let connection = try connect()
        node.put("a", "1")
        node.isHolding = true
        connection.send("DEL a")
        connection.release()
        try connect().send("INCR a")
        connection.release(at: 1)
        connection.release()
        let again = try #require(node.held.first?.request)
        let delete = CountedDelete.operation
        #expect(again == .atomic(AtomicCommand(delete, on: ByteBuffer(string: "a"))))
        #expect(connection.release() == ":1|" && node.siblings(of: "a").isEmpty)
    }

    @Test(arguments: [
        (RequestFailure.busy(retryAfterMilliseconds: 1), "TRYAGAIN not applied"),
        (.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied), "CLUSTERDOWN not applied"),
        (.timeout(required: 2, available: 1, outcome: .notApplied), "CLUSTERDOWN not applied"),
        (.storage("full", outcome: .notApplied), "REFUSED not applied"),
        (.unavailable(required: 2, available: 1, missing: [], outcome: .unknown), "UNCERTAIN outcome unknown"),
        (.timeout(required: 2, available: 1, outcome: .unknown), "UNCERTAIN outcome unknown"),
        (.storage("full", outcome: .unknown), "UNCERTAIN outcome unknown"),
    ])
    func `an error begins with its outcome, and an unknown one has no code that clients retry`(
        failure: RequestFailure, beginning: String
    ) throws {
        node.failures[ByteBuffer(string: "a")] = failure
        #expect(try connect().send("INCR a") == "-\(beginning): \(failure)|")
    }

    @Test func `a command with an unknown outcome for one key does not invite a retry because of another`() throws {
        node.failures[ByteBuffer(string: "a")] = .busy(retryAfterMilliseconds: 1)
        node.failures[ByteBuffer(string: "b")] = .timeout(required: 2, available: 1, outcome: .unknown)
        let connection = try TestConnection(to: node, configuration: .perKey)
        node.isHolding = true
        connection.send("MSET a 1 b 1")
        #expect((connection.release() + connection.release()).hasPrefix("-UNCERTAIN some keys may have been written"))
    }

    @Test func `a value that expires while the node serves its read is returned, with no time to live`() throws {
        let connection = try connect()
        connection.send("SET a 1 PX 10", "SET b 1 PX 10")
        node.isHolding = true
        connection.send("GET a", "PTTL b")
        node.wall += 20
        #expect(connection.release() + connection.release() == "$1|1|:0|")
    }

    @Test func `an old value that is small is returned while too many replies are unread`() throws {
        let connection = try TestConnection(to: node, budget: ConnectionBudget(limit: 1, unreadByteLimit: 0))
        #expect(connection.send("SET a 1", "SET a 2 XX GET", "GETDEL a", "EXISTS a") == "+OK|$1|1|$1|2|:0|")
    }

    @Test func `the replies of atomic commands have the types of RESP3`() throws {
        let replies = try connect().send("HELLO 3", "SET a 1 XX", "SET a 1 NX GET", "INCRBYFLOAT a .5", "SETNX a 1")
        #expect(replies.hasSuffix("|*0|_|_|$3|1.5|:0|"))
    }
}
