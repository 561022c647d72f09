import Coordinator
import Foundation
import RedisCommands
import StateMachines
import Testing

@testable import RedisScripts

@Suite struct ScriptTests {
    private let key: Key

    init() throws {
        key = try Key()
    }

    @Test func `scripts get the replies of Redis`() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "replies.txt")
        let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").filter { !$0.hasPrefix("# ") }
        try #require(lines.count > 200)
        for index in stride(from: 0, to: lines.count, by: 2) {
            let source = lines[index].replacing("⏎", with: "\n").replacing("␛", with: "\u{1B}")
            var bytes = ByteBuffer()
            key.value = nil
            try key.eval(String(source), "one", "two").encode(as: .resp3, into: &bytes)
            let digest = try RedisInterpreter.digest(of: ByteBuffer(substring: source))
            let reply = String(buffer: bytes).replacing("\r\n", with: "¶").replacing(digest, with: "SHA")
            #expect("    " + reply == lines[index + 1], "\(source)")
        }
    }

    @Test func `a lock is released only by its holder`() throws {
        let release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
        key.value = ProgramState.Value(ByteBuffer(string: "mine"))
        #expect(try key.eval(release, "theirs") == .integer(0) && key.text == "mine")
        #expect(try key.eval(release, "mine") == .integer(1) && key.text == nil)
    }

    @Test func `a write before an error stays`() throws {
        let reply = try key.eval("redis.call('set', KEYS[1], 'v') error({err = 'MINE text'})")
        guard case .error(let text) = reply else { throw CommandError("\(reply)") }
        #expect(text.hasPrefix("MINE text script: ") && key.text == "v")
    }

    @Test func `TIME is the time by which the key expires`() throws {
        #expect(try key.eval("return redis.call('time')") == .array([.string("1700000000"), .string("123000")]))
    }

    @Test(arguments: ["'get', 'other'", "'mget', 'k', 'other'", "'mset', 'k', 1, 'other', 2", "'del', 'other', 'k'"])
    func `another key ends the script, even in a protected call`(arguments: String) {
        let refusal = key.refusal(of: "redis.call('set', 'k', 1) pcall(redis.pcall, \(arguments)) return 1")
        #expect(refusal?.contains("'other' is not that key. The script had no effect") == true)
    }

    @Test func `a script without a key can use none`() throws {
        #expect(key.refusal(of: "return redis.call('get', 'k')", keys: [])?.contains("KEYS[1]") == true)
        #expect(try key.eval("return #KEYS", keys: []) == .integer(0))
    }

    @Test func `a command that is left out ends the script, and is named`() {
        let refusal = key.refusal(of: "redis.call('del', 'k') redis.pcall('XADD', 'k', '*', 'a', 1)")
        #expect(refusal?.contains("not allowed: 'XADD'") == true)
    }

    @Test func `messages are part of the output, also if the script fails later`() throws {
        key.channels = [ByteBuffer(string: "a")]
        try key.eval("redis.call('publish', 'a1', 0) redis.call('PUBLISH', KEYS[2], 'x') error()", keys: ["k", "a2"])
        #expect(key.messages == ["a1 0", "a2 x"])
    }

    @Test(arguments: [
        ("redis.pcall('publish', 'b', 1)", "may not publish to 'b'"),
        ("redis.pcall('publish', ('a'):rep(4097), 1)", "at most 4096 bytes"),
        ("redis.pcall('publish', 'a', ('a'):rep(2 ^ 20 + 1))", "--max-value-size"),
        ("for i = 0, 10000 do redis.pcall('publish', 'a', 1) end", "at most 10000 messages"),
        ("local s = ('a'):rep(1e6) for i = 1, 9 do redis.pcall('publish', 'a', s) end", "8388608 bytes together"),
    ])
    func `a message that cannot be published ends the script`(source: String, reason: String) {
        key.channels = [ByteBuffer(string: "a")]
        #expect(key.refusal(of: source)?.contains(reason) == true)
    }

    @Test func `a script does not publish for a node that would drop its messages`() {
        #expect(key.refusal(of: "redis.pcall('publish', 'a', 1)")?.contains("can publish only if") == true)
    }

    @Test func `a read-only call reads, but neither writes nor runs a script that declares writes`() throws {
        #expect(try key.eval("return redis.call('exists', 'k')", isReadOnly: true) == .integer(0))
        #expect(
            try key.eval("return redis.pcall('incr', 'k')", isReadOnly: true)
                == .error("ERR Write commands are not allowed from read-only scripts."))
        #expect(
            try key.eval("#!lua\nreturn 1", isReadOnly: true)
                == .error("ERR Can not execute a script with write flag using *_ro command."))
    }

    @Test func `bytecode is not taken for a script`() throws {
        guard case .bulk(let bytecode) = try key.eval("return string.dump(function() return 1 end)") else {
            throw CommandError("no bytecode")
        }
        #expect(try key.engine.compilationError(of: bytecode)?.text.hasSuffix("near 'char(27)'") == true)
    }

    @Test func `nothing of a script survives it`() throws {
        let changes = """
            local function contents(read_only) return (select(2, pairs(read_only))) end
            contents(_G).left, contents(string).len = 1, nil
            cjson.encode_number_precision(1) math.randomseed(1) redis.setresp(3)
            """
        let look = "return {rawget(_G, 'left') or 0, string.len and 1 or 0, cjson.encode(12), true}"
        let pristine = Reply.array([.integer(0), .integer(1), .string("12"), .integer(1)])
        #expect(
            try key.eval(changes + "\n" + look) == .array([.integer(1), .integer(0), .string("1e+01"), .boolean(true)]))
        #expect(try key.eval(look) == pristine)
        #expect(key.refusal(of: changes + "\nlocal t = {} t[1] = t return t") != nil)
        #expect(try key.eval(look) == pristine)

        let draws = try (0..<2).map { _ in
            try key.eval(changes)
            return try key.eval("return {math.random(1e9), math.random(1e9)}")
        }
        #expect(draws[0] != draws[1])
    }

    @Test func `the cache stays within its limit`() throws {
        let padding = String(repeating: " ", count: 60_000)
        for number in 0..<40 {
            #expect(try key.eval("return \(number)" + padding) == .integer(number))
            #expect((60_000...ScriptCache.byteLimit).contains(key.engine.cache.byteCount))
        }
        let before = key.engine.cache.byteCount
        #expect(try key.eval("return 39" + padding) == .integer(39) && key.engine.cache.byteCount == before)
    }

    @Test func `a script is checked without being run`() throws {
        try RedisInterpreter.check(ByteBuffer(string: "while true do end"))
        #expect(throws: CommandError("Invalid script shebang")) { try RedisInterpreter.check(ByteBuffer(string: "#!")) }
        #expect(throws: CommandError.refused("the script has more than 65536 bytes. Pass its data in ARGV")) {
            try RedisInterpreter.check(ByteBuffer(repeating: 32, count: 65_537))
        }
        #expect(try RedisInterpreter.digest(of: ByteBuffer()) == "da39a3ee5e6b4b0d3255bfef95601890afd80709")
    }

    @Test func `programs of commands and scripts run on several threads at once`() {
        DispatchQueue.concurrentPerform(iterations: 4) { thread in
            let key = ByteBuffer(string: "k")
            let program = Program([
                .command([ByteBuffer(string: "incr"), key]),
                .script(script("return redis.call('incrby', KEYS[1], ARGV[1])", arguments: ["\(thread)"])),
            ])
            for _ in 0..<200 {
                var state = ProgramState(nil, wall: 1, valueByteLimit: 100)
                let output = try? RedisInterpreter.run(program.encoded(), &state)
                #expect(output == Reply.array([.integer(1), .integer(1 + thread)]).packed)
            }
        }
    }
}
