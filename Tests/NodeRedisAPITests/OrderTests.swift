import Coordinator
import NIOCore
import Testing

@testable import NodeRedisAPI

/// Which commands of a connection overlap although their keys differ, and what follows a failed write.
@Suite struct OrderTests {
    private let node = FakeNode()
    private static let timeout = RequestFailure.timeout(required: 2, available: 1, outcome: .unknown)

    private func connect(isStrict: Bool = false) throws -> TestConnection {
        var configuration = RedisAPIConfiguration()
        (configuration.isStrict, configuration.runsTransactionsPerKey) = (isStrict, true)
        node.isHolding = true
        return try TestConnection(to: node, configuration: configuration)
    }

    /// Sends commands that are separated by semicolons, and answers all requests that are in progress until there are
    /// none. Returns the keys of each such wave, and the replies.
    private func run(_ commands: String, isStrict: Bool = false) throws -> (waves: [String], replies: String) {
        let connection = try connect(isStrict: isStrict)
        var (waves, replies) = ([String](), connection.send(text: commands.replacing(";", with: "\n") + "\n"))
        while !node.held.isEmpty {
            waves.append(node.heldKeys.joined(separator: " "))
            for _ in node.held.indices { node.release() }
            replies += connection.replies()
        }
        return (waves, replies)
    }

    private func load(_ count: Int, _ command: (Int) -> String) -> String {
        (0..<count).map(command).joined(separator: ";")
    }

    @Test(arguments: [
        "DEL z", "UNLINK z", "DELIFEQ z 1", "EVAL return 1 z", "SADD z 1", "RPUSH z 1", "INCR z", "SET z 1 NX",
        "GETDEL z", "EXPIRE z 0",
    ])
    func `an atomic write waits for the earlier commands, also within a transaction`(command: String) throws {
        #expect(try run("SET a 1;GET b;\(command)").waves.prefix(2) == ["a b", "z"])
        guard command != "EXPIRE z 0" else { return }
        #expect(try run("MULTI;SET a 1;GET b;\(command);EXEC").waves == ["a b", "z"])
    }

    @Test(arguments: [
        "HSET a f 1;SET z 1", "SET a 1 NX;GET z", "DEL a;DEL z", "DEL a z", "SADD a 1;SADD z 1",
        "MULTI;HSET a f 1;EXEC;MULTI;DEL z;EXEC", "MULTI;GET z;SET a 1;DEL z;EXEC", "MULTI;SET z 1;SET a 1;DEL z;EXEC",
        "MULTI;SET a 1;DEL z;EXPIRE a 9;EXEC", "MULTI;SET a 1;EXPIRE z 0;EXEC",
    ])
    func `a few commands are in order if one of them is an atomic write`(commands: String) throws {
        #expect(try run(commands).waves == ["a", "z"])
    }

    @Test func `a change of an expiry is in order with plain writes, unless it follows its write in a bulk load`()
        throws
    {
        #expect(try run("SET a 1;PERSIST a;SET z 1").waves.allSatisfy { $0 == "a" || $0 == "z" })
        let commands = load(OperationOrder.bulkLength) { "SET \($0) 1" }
        #expect(try run(commands + ";GET z;EXPIRE z 0").waves.prefix(2) == ["0 1 2 3 4 5 6 7 z", "z"])
    }

    @Test func `the replies of a transaction follow its commands, whichever key is first`() throws {
        #expect(try run("MULTI;GET z;INCRBY a 7;INCR z;EXEC").replies.hasSuffix("*3|$-1|:7|:1|"))
    }

    @Test(arguments: [
        "SET # 1", "HSET # f 1", "DEL #", "EVAL return 1 #", "HSET # f 1;EXPIRE # 9", "SET # 1;EXPIRE # 9",
    ])
    func `a bulk load overlaps, and another command waits for all of it`(form: String) throws {
        let commands = load(OperationOrder.bulkLength) { form.replacing("#", with: "\($0)") }
        for text in [commands + ";INCR z", "MULTI;\(commands);INCR z;EXEC"] {
            node.objects = [:]
            let waves = try run(text).waves
            #expect(waves.first == "0 1 2 3 4 5 6 7" && waves.last == "z" && waves.count <= 4, "\(waves)")
        }
    }

    @Test func `fewer writes, or different scripts, are not a bulk load`() throws {
        let count = OperationOrder.bulkLength
        #expect(try run(load(count - 1) { "INCR \($0)" }).waves.count == count - 1)
        #expect(try run(load(count) { "EVAL 'return \($0)' 1 \($0)" }).waves.count == count)
    }

    @Test func `writes that have been answered do not count towards a bulk load`() throws {
        let connection = try connect()
        for number in 0..<20 {
            connection.send("INCR \(number)")
            connection.release()
        }
        connection.send("INCR a", "INCR z")
        #expect(node.heldKeys == ["a"])
    }

    @Test func `at a strict node, all writes are in order, and reads overlap`() throws {
        let (keys, sets) = ((0..<20).map(String.init), load(20) { "SET \($0) 1" })
        for commands in [sets, "MULTI;\(sets);EXEC", "MSET " + keys.joined(separator: " 1 ") + " 1"] {
            #expect(try run(commands, isStrict: true).waves == keys)
        }
        #expect(try run("GET a;GET b", isStrict: true).waves == ["a b"])
    }

    @Test(arguments: [
        (Self.timeout, "-REFUSED not applied: "), (.busy(retryAfterMilliseconds: 1), "-TRYAGAIN not applied: "),
    ])
    func `nothing announces a failed write that may still take effect`(failure: RequestFailure, error: String) throws {
        node.failures[ByteBuffer(string: "a")] = failure
        let (waves, replies) = try run("SET a 1;DEL z;SADD y 1;PUBLISH c 1;MULTI;PUBLISH c 1;EXEC;SET b 1")
        #expect(waves == ["a", "b"] && node.published.isEmpty)
        #expect(replies.ranges(of: error).count == 4 && replies.hasSuffix("+OK|"), "\(replies)")
        #expect(try run("MULTI;SET a 1;DEL z;EXEC").waves == ["a"])
    }

    @Test func `a command that has not been parsed when the failure is answered is cancelled too, but no later one`()
        throws
    {
        node.failures[ByteBuffer(string: "a")] = .busy(retryAfterMilliseconds: 1)
        let connection = try TestConnection(to: node)
        #expect(connection.send("SET a 1", "INCR z").contains("|-TRYAGAIN not applied: an earlier write"))
        #expect(connection.send("INCR z") == ":1|")
    }

    @Test func `a write that has failed for good stops nothing, so a full disk can be emptied`() throws {
        node.failures[ByteBuffer(string: "a")] = .storage("full", outcome: .notApplied)
        #expect(try run("SET a 1;DEL z").replies.hasSuffix("|:0|"))
    }

    @Test func `a failure does not stop the rest of its bulk load`() throws {
        node.failures[ByteBuffer(string: "0")] = Self.timeout
        let replies = try run(load(100) { "INCR \($0)" } + ";DEL z").replies
        #expect(replies.ranges(of: ":1|").count == 99 && replies.contains("|-REFUSED not applied: "))
    }
}
