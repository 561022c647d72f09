import Causality
import ConnectionAdmission
import Coordinator
import NIOCore
import RedisCommands
import Synchronization
import Testing

@testable import NodeRedisAPI

extension RedisAPIConfiguration {
    /// That of `--redis-multi per-key`.
    static var perKey: RedisAPIConfiguration {
        var configuration = RedisAPIConfiguration()
        configuration.runsTransactionsPerKey = true
        return configuration
    }
}

/// What the tables cannot show: other clients, time, failures, and the requests of a transaction.
@Suite struct TransactionTests {
    private let node = FakeNode()

    private func connect(perKey: Bool = false) throws -> TestConnection {
        try TestConnection(to: node, configuration: perKey ? .perKey : RedisAPIConfiguration())
    }

    @Test func `a long transaction that only reads leaves the event loop, and a short one does not`() throws {
        let jobs = Mutex<[@Sendable () -> Void]>([])
        let budget = ConnectionBudget(limit: 8)
        var configuration = RedisAPIConfiguration()
        configuration.scriptTimeLimit = .seconds(600)
        let connection = try TestConnection(
            to: node, configuration: configuration, budget: budget,
            otherThread: { job in jobs.withLock { $0.append(job) } })
        node.put("k", String(repeating: "a", count: 1 << 20))
        #expect(execute("STRLEN k", on: connection) == "*1|:1048576|")
        connection.send(text: "MULTI\r\n" + String(repeating: "BITCOUNT k\r\n", count: 10))
        #expect(connection.send("EXEC", "PING") == "" && budget.unreadAnswers.byteCount >= 1 << 20)
        for job in jobs.withLock({ $0 }) { job() }
        #expect(connection.replies() == "*10|" + String(repeating: ":3145728|", count: 10) + "+PONG|")
        #expect(budget.unreadAnswers.byteCount == 0)
    }

    /// Sends a transaction, and returns the reply to `EXEC`.
    private func execute(_ commands: String..., on connection: TestConnection) -> String {
        for command in ["MULTI"] + commands { connection.send(command) }
        return connection.send("EXEC")
    }

    @Test func `a value and its expiry are one write, and a key that is only read gets no atomic operation`() throws {
        node.isHolding = true
        _ = execute("MSET a 1 b 2", "EXPIRE a 9", "EXPIRE b 9", "GET c", "TTL c", on: try connect(perKey: true))
        #expect(node.heldKeys == ["a", "b", "c"])
        #expect(node.held.map { if case .get = $0.request { true } else { false } } == [false, false, true])
        node.release()
        #expect(node.siblings(of: "a").map(\.expiry) == [node.wall + 9000])
    }

    @Test(arguments: [
        "SET a 1;SET b 1", "SET {t}a 1;SET {t}b 1", "MSET a 1 b 1", "DEL a b", "SET a 1;EXPIRE b 9", "SET a 1;INCR b",
        "SET a 1;EVAL return 1 b", "GET a;SET b 1", "GET a;GET b", "MGET a b",
    ])
    func `a transaction with several keys needs the setting`(commands: String) throws {
        let lines: String = "MULTI;\(commands);".split(separator: ";").map { $0 + "\r\n" }.joined()
        func reply(perKey: Bool) throws -> String {
            let connection = try connect(perKey: perKey)
            connection.send(text: lines)
            return connection.send("EXEC")
        }
        #expect(try reply(perKey: false).hasPrefix("-CROSSSLOT MULTI with several keys") && node.objects.isEmpty)
        #expect(try reply(perKey: true).hasPrefix("*"))
    }

    @Test(arguments: ["MSET a 1 b 1", "MSET {t}a 1 {t}b 1", "MSET a 1 a 2 b 1"])
    func `an MSET with several keys needs the setting`(command: String) throws {
        #expect(try connect().send(command).hasPrefix("-CROSSSLOT MSET with several keys") && node.objects.isEmpty)
        #expect(try connect(perKey: true).send(command) == "+OK|" && node.objects.count == 2)
    }

    @Test func `an MSET with an invalid key writes no key`() throws {
        #expect(
            try connect(perKey: true).send("MSET a 1 '' 2").hasPrefix("-REFUSED a key must") && node.objects.isEmpty)
    }

    @Test func `a watched key counts as a key of the transaction`() throws {
        let connection = try connect()
        connection.send("WATCH a")
        #expect(execute("SET b 1", on: connection).contains("-CROSSSLOT MULTI with several keys"))
        #expect(connection.send("GET b") == "$-1|")
    }

    @Test func `a script with several keys is refused whatever the setting`() throws {
        #expect(execute("EVAL return 2 a b", on: try connect(perKey: true)).contains("a script with several keys"))
    }

    @Test(arguments: [("WATCH a", "a"), ("WATCH a b", "a"), ("WATCH a b", "b")])
    func `for each key, nothing is written if a watched key has changed`(watch: String, changed: String) throws {
        let connection = try connect(perKey: true)
        connection.send(watch)
        node.put(changed, "7")
        #expect(execute("INCR c", "INCR a", "INCR b", on: connection) == "*-1|")
        #expect(["a", "b", "c"].flatMap(node.siblings).map(\.value) == [ByteBuffer(string: "7")])
        connection.send(watch)
        #expect(execute("INCR c", "DEL a b", on: connection) == "*2|:1|:1|")
    }

    @Test func `for each key, a change between the check and the write is not reported as an abort`() throws {
        let connection = try connect(perKey: true)
        connection.send("WATCH a b")
        node.isHolding = true
        _ = execute("INCR a", "INCR b", on: connection)
        for _ in 0..<3 { connection.release() }
        node.put("b", "7")
        #expect(connection.release().hasPrefix("-UNCERTAIN a watched key has changed"))
    }

    @Test func `a failure of one key does not hide that another was written`() throws {
        node.failures[ByteBuffer(string: "b")] = .tooLarge(limit: 1)
        #expect(
            execute("SET a 1", "SET b 1", on: try connect(perKey: true)).hasPrefix(
                "-UNCERTAIN some keys may have been written"))
    }

    @Test func `a key that was written, deleted and reaped since it was watched aborts`() throws {
        let connection = try connect()
        connection.send("WATCH a")
        try connect().send("SET a 1", "DEL a")
        node.objects = [:]
        #expect(execute("SET a 2", on: connection) == "*-1|")
    }

    @Test func `a second watcher of a missing key does not abort the first`() throws {
        let (first, second) = (try connect(), try connect())
        node.isHolding = true
        for connection in [first, second] { connection.send("WATCH a") }
        while !node.held.isEmpty { _ = (first.release(), second.replies()) }
        node.isHolding = false
        #expect([first, second].map { execute("INCR a", on: $0) } == ["*1|:1|", "*-1|"])
    }

    @Test(arguments: [(true, "*-1|"), (false, "*1|:1|")])
    func `an expiry is a change only if it follows the WATCH`(isLater: Bool, reply: String) throws {
        let connection = try connect()
        connection.send("SET a 5 PX 10")
        if isLater { connection.send("WATCH a") }
        node.wall += 10
        connection.send("WATCH a")
        #expect(execute("INCR a", on: connection) == reply)
    }

    @Test func `the expiry of a value that hides a sibling is a change too`() throws {
        let connection = try connect()
        connection.send("SET a 5 PX 10")
        var object = try #require(node.objects[ByteBuffer(string: "a")])
        _ = object.write(
            .value(ByteBuffer(), contentType: ""), expiry: 0, timestamp: HybridTimestamp(milliseconds: 1, counter: 0),
            seeing: .seen(CausalContext()), as: try #require(object.siblings.first).dot.actor)
        node.objects[ByteBuffer(string: "a")] = object
        connection.send("WATCH a")
        node.wall += 10
        #expect(execute("INCR a", on: connection) == "*-1|")
    }

    @Test func `a transaction does not run after a WATCH that has failed`() throws {
        let connection = try connect()
        node.hasMajority = false
        #expect(connection.send("WATCH a").hasPrefix("-CLUSTERDOWN "))
        node.hasMajority = true
        #expect(execute("INCR a", on: connection) == "*-1|")
        #expect(connection.send("WATCH ''").hasPrefix("-REFUSED a key must have"))
        #expect(execute("INCR a", on: connection).hasPrefix("-EXECABORT ") && node.objects.isEmpty)
    }

    @Test func `reads are strict while a key is watched`() throws {
        let connection = try connect()
        connection.send("WATCH a")
        node.isHolding = true
        connection.send("GET a", "UNWATCH", "GET b")
        #expect(node.held.map { $0.request.options.sloppy } == [false, true])
    }

    @Test(arguments: ["1 k", "0"])
    func `the sources of a transaction's scripts are bounded, although a digest is short`(keys: String) throws {
        let connection = try connect()
        let reply = connection.send("SCRIPT LOAD return--" + String(repeating: "x", count: 60_000))
        connection.send("MULTI")
        for _ in 0..<100 { connection.send("EVALSHA \(reply.dropLast().suffix(40)) \(keys)") }
        #expect(connection.send("EXEC").contains("bytes of scripts"))
    }

    @Test func `an MSET with a value that is too large writes no key`() throws {
        let connection = try connect(perKey: true)
        connection.send("MULTI")
        let large = String(repeating: "x", count: node.valueByteLimit + 1)
        connection.send(text: "*5\r\n$4\r\nMSET\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$\(large.count)\r\n\(large)\r\n")
        #expect(connection.send("EXEC").contains("--max-value-size") && node.objects.isEmpty)
    }

    @Test func `an aborted transaction forgets no script`() throws {
        let connection = try connect()
        let digest = connection.send("SCRIPT LOAD return").dropLast().suffix(40)
        #expect(execute("SCRIPT FLUSH", on: connection).hasPrefix("-EXECABORT"))
        #expect(connection.send("SCRIPT EXISTS \(digest)") == "*1|:1|")
    }

    @Test func `the elements of a reply count, even if they have no bytes`() {
        #expect(Reply.array([.array(Array(repeating: .null, count: 1000))]).heldByteCount > 8000)
    }

    @Test func `the queue and the watched keys are bounded`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.commandByteLimit = 0
        let connection = try TestConnection(to: node, configuration: configuration)
        let value = String(repeating: "x", count: 60_000)
        connection.send("MULTI")
        for number in 0..<20 { #expect(connection.send("SET \(number) \(value)") == "+QUEUED|") }
        #expect(connection.api.inputBytes.load(ordering: .relaxed) > 900_000)
        #expect(connection.send("EXEC").contains("a MULTI of more than") && node.objects.isEmpty)
        #expect(connection.api.inputBytes.load(ordering: .relaxed) == 0)
        let keys = (0...Transaction.watchLimit).map(String.init).joined(separator: " ")
        #expect(connection.send("WATCH \(keys)").hasPrefix("-REFUSED a connection watches at most"))
    }
}
