import Coordinator
import RedisCommands
import StateMachines
import Testing

@testable import RedisScripts

@Suite struct LimitTests {
    private let key: Key

    init() throws {
        key = try Key()
    }

    private func expect(_ source: String, exceeds limit: String) throws {
        #expect(key.refusal(of: source)?.contains(limit) == true)
        #expect(try key.eval("return 1") == .integer(1))
    }

    /// A table of 30 entries whose length is 2^29.
    private static let sparse =
        "local t = {\((0...29).map { "[\(1 << $0)] = 1" }.joined(separator: ", "))} "

    @Test(arguments: [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "xpcall(error, function() while true do end end)",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "for i = 1, 5000 do coroutine.wrap(function() for i = 1, 30 do end end)() end",
        "for i = 1, 10000 do redis.call('incr', KEYS[1]) end",
        "pcall(string.rep, '', 2e9)",
        "('a'):rep(40):find(('a*'):rep(8) .. 'b')",
        "('a'):rep(40):match(('a-'):rep(8) .. 'b')",
        "('a'):rep(40):gmatch(('a?'):rep(25) .. ('a'):rep(25) .. 'b')()",
        "('('):rep(5000):gsub('%b()', '')",
        "('a'):rep(5000):gsub('(b?)', ('%1'):rep(5000))",
        "('a'):rep(1e5):find(('a'):rep(5e4) .. 'b', 1, true)",
        "local s = ('1'):rep(1e5) math.max(s, s, s, s, s, s, s, s, s, s)",
        "local s = ('1'):rep(1e5); ('%d'):rep(10):format(s, s, s, s, s, s, s, s, s, s)",
        "table.insert({}, -2e6, 1)",
        sparse + "table.remove(t, 1)",
        "local t = {} for i = 1, 1000 do t[i] = i end for i = 1, 100 do table.sort(t) end",
        "local t = {} for i = 1, 1000 do t[i] = i end for i = 1, 100 do table.concat(t) end",
        "local t = {} for i = 1, 20 do t = {t, t} end return t",
        "local t = {} for i = 1, 20 do t = {t, t} end cjson.encode(t)",
        "cjson.decode('[' .. ('1,'):rep(3e4) .. '1]')",
    ])
    func `work beyond the instructions ends a script`(source: String) throws {
        try expect(source, exceeds: "needs more than 100000 instructions, and had no effect")
    }

    @Test(arguments: [
        "local s = 'x' pcall(function() while true do s = s .. s end end)",
        "local s = ('x'):rep(1e5) for i = 1, 200 do local garbage = s .. i end",
        "local s = ('x'):rep(1e5) s = s .. s .. s .. s .. s .. s .. s .. s return {s, s, s}",
    ])
    func `memory beyond the limit ends a script`(source: String) throws {
        try expect(source, exceeds: "allocates more than 16 MiB")
    }

    @Test(arguments: [
        "local t = {} t[1] = t return t",
        "local t = {} t.map = {[t] = t} pcall(cjson.encode, t)",
        "local function f() return 1 + f() end pcall(f)",
        "local function f() ('x'):gsub('.', f) end pcall(f)",
        "('a'):rep(300):find(('a?'):rep(300))",
    ])
    func `nesting beyond the limit ends a script`(source: String) throws {
        try expect(source, exceeds: "too deeply")
    }

    @Test func `a reply of the greatest depth can be unpacked`() throws {
        let reply = Reply.array([try key.eval("local t = {} for i = 1, 63 do t = {t} end return t")])
        #expect(try Reply(unpacking: reply.packed) == reply)
    }

    @Test func `a script can read, change and write a value of the greatest size`() throws {
        key.value = ProgramState.Value(ByteBuffer(repeating: 97, count: 1 << 20))
        try key.eval("redis.call('set', KEYS[1], 'b' .. redis.call('get', KEYS[1]):sub(2))")
        #expect(key.text?.hasPrefix("ba") == true && key.value?.bytes.readableBytes == 1 << 20)
    }

    /// Behind each pattern is one that costs too much, so the script ends if and only if the estimate gets that far.
    @Test func `the estimate of a search takes the ways that Lua takes`() throws {
        let items = [
            "a", "b", ".", "%a", "%A", "%d", "%z", "%(", "[ab]", "[^a]", "[a-c]", "[%d-]", "[]]", "[^]]", "[a%]]", "$",
            "%b()", "%f[%a]", "%f[^a]", "(a*)", "(.)", "()", "%1", "%1", "(", ")", "[a",
        ]
        var generator = SeededGenerator(seed: 1)
        func some(of parts: [String]) -> String { parts[Int(generator.below(UInt64(parts.count)))] }
        var matches = 0
        for _ in 0..<2_000 {
            let pattern = (0...generator.below(3)).map { _ in some(of: items) + some(of: ["", "", "*", "+", "-", "?"]) }
            let start = (0..<generator.below(4)).map { _ in some(of: ["a", "a", "b", "c", "1", "()", "]", "-", "\0"]) }
            let (subject, prefix) = (start.joined() + "!" + String(repeating: "z", count: 40), "^\(pattern.joined())!")
            let outcome = try key.eval(
                "local ok, found = pcall(string.find, ARGV[1], ARGV[2]) "
                    + "return ok and found or found == 'unfinished capture' or nil", subject, prefix)
            let costly = try? key.eval("pcall(string.find, ARGV[1], ARGV[2] .. ('z*'):rep(8) .. 'y')", subject, prefix)
            #expect((costly == nil) == (outcome != .null), "\(prefix) in \(subject.debugDescription)")
            matches += costly == nil ? 1 : 0
        }
        #expect(matches > 100)
    }
}
