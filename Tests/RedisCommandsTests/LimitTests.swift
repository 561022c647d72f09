import Coordinator
import RedisCommands
import StateMachines
import Testing

@Suite struct LimitTests {
    @Test(arguments: [
        ("SET k 12345678", "APPEND k 9"), ("SET k 99999999", "INCR k"), ("SET k 1", "SET k 123456789"),
        ("SETRANGE k 7 a", "SETRANGE k \(Int.max) a"), ("SETBIT k 63 1", "SETBIT k 4294967295 1"),
        ("BITFIELD k SET u8 #7 1", "BITFIELD k SET u8 0 1 SET u8 57 1"), ("RPUSH k abcd", "LSET k 0 abcde"),
        ("HSET k a \"\"", "HSET k a b"), ("SADD k a", "SADD k b"), ("ZADD k 10 a", "ZINCRBY k 90 a"),
    ])
    func `a write beyond the size of a value names the setting, and changes nothing`(fits: String, exceeds: String) {
        var key = TestKey()
        key.valueByteLimit = 8
        #expect(!key.run(fits).isError)
        #expect(key.run(exceeds).text().contains("exceeds maximum allowed size (8 bytes, --max-value-size)"))
    }

    @Test func `a reply is bounded`() {
        var key = TestKey()
        key.run("HSET k a " + String(repeating: "x", count: 1 << 16))
        #expect(!key.run("HMGET k" + String(repeating: " a", count: 511)).isError)
        #expect(key.run("HMGET k" + String(repeating: " a", count: 512)).text().hasPrefix("-REFUSED the reply would"))
        #expect(key.run("HRANDFIELD k -1000000000").text().hasPrefix("-REFUSED a reply has at most 100000 random"))
    }

    @Test func `the tiny elements of a transaction's replies count with their memory`() throws {
        let list = ByteBuffer(string: "[" + String(repeating: #""","#, count: 99_999) + #"""]"#)
        var state = ProgramState(
            ProgramState.Value(list, contentType: ValueKind.list.contentType, expiry: 0), wall: 1, valueByteLimit: 0)
        func run(_ count: Int) throws -> [Reply] {
            let step = Program.Step.command(["lrange", "k", "0", "-1"].map { ByteBuffer(string: $0) })
            return try Program(Array(repeating: step, count: count))
                .run(on: &state, within: .seconds(600)) { _, _ in .null }
        }
        #expect(try run(2).allSatisfy { $0.heldByteCount > 2_000_000 })
        #expect(throws: RequestFailure.self) { try run(20).count }
    }

    @Test(arguments: [("*", "b"), ("*[", "]")])
    func `a scan does not begin to match if that may take long`(first: String, last: String) {
        var key = TestKey("[\"\(String(repeating: "a", count: 300_000))\"]", as: ValueKind.set.contentType)
        let pattern = first + String(repeating: "a", count: 250) + last
        #expect(key.run("SSCAN k 0 MATCH \(pattern)").text().hasPrefix("-REFUSED the pattern is too long"))
    }

    @Test(arguments: ["DEL k other", "MSET k 1 other 2", "EXISTS k other", "MGET k k other"])
    func `a command with another key is refused`(command: String) {
        var key = TestKey("a")
        #expect(key.run(command).text().contains("names several keys"))
    }

    @Test(arguments: [
        ("SADD k a", "SADD k a"), ("SADD k a", "SPOP k 0"), ("HSET k a b", "HDEL k b"), ("ZADD k 1 a", "ZADD k 1 a"),
        ("RPUSH k a", "LREM k 0 b"), ("SETBIT k 1 1", "SETBIT k 1 1"), ("SET k a", "GETEX k PERSIST"),
        ("SADD k a", "SREM k b"), ("RPUSH k a", "LPOP k 0"), ("ZADD k 1 a", "ZREMRANGEBYSCORE k 2 3"),
    ])
    func `a command that changes nothing does not write`(first: String, second: String) {
        var key = TestKey()
        key.run(first)
        #expect(!key.run(second).isError && !key.wasWritten)
    }

    /// A delete is the exception, because other clients may see a sibling that Redis clients do not.
    @Test(arguments: [
        "LPOP k", "RPOP k 2", "LPUSHX k a", "LTRIM k 0 1", "LREM k 0 a", "LINSERT k BEFORE a b", "SPOP k", "SREM k a",
        "HDEL k a", "ZREM k a", "ZPOPMIN k", "ZADD k XX 1 a", "ZREMRANGEBYSCORE k 0 1", "EXPIRE k 1", "EXPIRE k -1",
        "PERSIST k", "GETEX k EX 1", "SET k a XX", "DELIFEQ k a", "SETRANGE k 1 \"\"", "BITFIELD k GET u8 0",
    ])
    func `a command that finds no value and leaves none does not write`(command: String) {
        var key = TestKey()
        #expect(!key.run(command).isError && !key.wasWritten)
    }

    /// A member is missed in 200 draws with a probability below 10⁻²⁴.
    @Test(arguments: ["SRANDMEMBER k", "SRANDMEMBER k 1", "SRANDMEMBER k -1", "SPOP k", "SPOP k 1"])
    func `random members vary although the value and the time stay the same`(command: String) {
        let replies = (0..<200).map { _ in
            var key = TestKey(#"["a","b","c","d"]"#, as: ValueKind.set.contentType)
            let name = key.run(command).text().suffix(1)
            #expect(key.run("SISMEMBER k \(name)") == .flag(!command.hasPrefix("SPOP")))
            return name
        }
        #expect(Set(replies) == ["a", "b", "c", "d"])
    }
}
