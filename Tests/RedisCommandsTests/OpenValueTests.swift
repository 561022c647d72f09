import Coordinator
import RedisCommands
import StateMachines
import Testing

/// Random commands on a value that stays open, compared with the same commands on its stored form.
@Suite struct OpenValueTests {
    /// `$` stands for a string, and `#` for a number.
    private static let commands: [[String]] = [
        ["HSET k $ $", "HSET k $ $ $ $ $ $", "HSETNX k $ $", "HINCRBY k $ #", "HDEL k $ $", "HGET k $", "HGETALL k"],
        ["SADD k $", "SADD k $ $ $", "SREM k $ $", "SISMEMBER k $", "SMEMBERS k"],
        [
            "ZADD k # $", "ZADD k CH # $ 0.1 $ inf $", "ZINCRBY k # $", "ZREM k $", "ZPOPMIN k", "ZPOPMAX k #",
            "ZREMRANGEBYSCORE k (# #", "ZREVRANK k $", "ZREVRANGEBYSCORE k # # LIMIT # #", "ZRANGE k 0 -1 WITHSCORES",
        ],
        [
            "LPUSH k $ $", "RPUSH k $ $ $", "LPOP k", "RPOP k #", "LSET k # $", "LINSERT k AFTER $ $", "LREM k # $",
            "LTRIM k # #", "LINDEX k #", "LLEN k", "LRANGE k 0 -1",
        ],
    ]
    private static let others = ["DEL k", "SET k $", "APPEND k $", "SETBIT k 9 1", "PEXPIRE k #", "PTTL k", "TYPE k"]
    private static let strings = ["a", "bb", "", "\"\n", "é", "\0", "\0a", "\0ab", "base64url:", "a_longer_string"]

    private func draw(from lines: [String], using generator: inout SeededGenerator) -> [ByteBuffer] {
        let line = (generator.below(20) == 0 ? Self.others : lines).randomElement(using: &generator) ?? ""
        return line.split(separator: " ").map { word in
            let string = word == "$" ? Self.strings.randomElement(using: &generator) : nil
            return ByteBuffer(string: string ?? String(word.replacing("#", with: "\(Int(generator.below(7)) - 2)")))
        }
    }

    @Test(arguments: commands.indices, 1...3 as ClosedRange<UInt64>)
    func `an open value behaves like one that is stored after each command`(kind: Int, seed: UInt64) throws {
        var (generator, stored) = (SeededGenerator(seed: seed), TestKey())
        stored.valueByteLimit = 70
        for _ in 0..<30 {
            var state = ProgramState(stored.value, wall: TestKey.wall, valueByteLimit: stored.valueByteLimit)
            let value = OpenValue(of: state)
            var wasWritten = false
            for _ in 0..<generator.below(30) {
                let arguments = draw(from: Self.commands[kind], using: &generator)
                let reply = try #require(ValueCommand.named(arguments[0].keyword)).run(arguments, on: value)
                try #require(reply == stored.run(arguments), "\(arguments.map(\.excerpt))")
                wasWritten = wasWritten || stored.wasWritten
            }
            value.close(into: &state)
            #expect(state.value == stored.value && state.isWritten == wasWritten)
            if stored.run("TYPE k") == .status("string") { stored.run("DEL k") }
        }
    }

    @Test(arguments: commands.indices)
    func `a collection grows exactly up to the size of a value`(kind: Int) {
        var (generator, key) = (SeededGenerator(seed: 1), TestKey())
        for _ in 0..<200 {
            let arguments = draw(from: Self.commands[kind], using: &generator)
            var (exact, short) = (key, key)
            let oldSize = key.value?.bytes.readableBytes ?? 0
            key.run(arguments)
            if key.run("TYPE k") == .status("string") { key.run("DEL k") }
            guard let size = key.value?.bytes.readableBytes, size > oldSize else { continue }
            (exact.valueByteLimit, short.valueByteLimit) = (size, size - 1)
            #expect(!exact.run(arguments).isError && short.run(arguments).isError, "\(arguments.map(\.excerpt))")
        }
    }

    @Test func `a collection survives being encoded in the middle of a program`() {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 1 << 20)
        let (value, large) = (OpenValue(of: state), ByteBuffer(repeating: 97, count: 500_000))
        for number in 0..<10 {
            _ = ValueCommand.named("rpush")?.run(arguments("RPUSH k \(number)") + [large], on: value)
            _ = ValueCommand.named("rpop")?.run(arguments("RPOP k"), on: value)
        }
        value.close(into: &state)
        #expect(state.value?.bytes == ByteBuffer(string: #"["0","1","2","3","4","5","6","7","8","9"]"#))
    }

    @Test func `a sample has different members`() {
        var key = TestKey()
        key.run("SADD k a b c d e f g h")
        for count in 0...8 {
            #expect(Set(key.run("SRANDMEMBER k \(count)").text().filter(\.isLetter)).count == count)
        }
    }
}
