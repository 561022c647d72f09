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

    @Test(arguments: ["call", "pcall"])
    func `a script that meets a limit of a command has no effect`(function: String) {
        let source = "redis.call('sadd', KEYS[1], 1) return redis.\(function)('srandmember', KEYS[1], -1000000)"
        #expect(key.refusal(of: source)?.hasSuffix("random elements. The script had no effect") == true)
        #expect(key.value == nil)
    }

    @Test func `garbage makes room for a large string`() throws {
        let source = "local t = {} for i = 1, 38 do t[i] = ('x'):rep(1e6) .. i end t = nil return #('y'):rep(1e7)"
        #expect(try key.eval(source) == .integer(10_000_000))
    }

    /// Lua's hash skips the bytes in which these strings differ, so each would be compared with all before it.
    @Test func `many similar strings fit into the time, and each stays equal only to itself`() throws {
        let source = """
            local function job(number) return number .. ('x'):rep(255) end
            local known = {[job(100007)] = true}
            for _ = 1, 3 do
                local jobs = redis.call('lrange', KEYS[1], 0, -1)
                for i = 1, 100 do assert(jobs[i] == ARGV[i] and jobs[i + 100] == ARGV[i] and jobs[i] ~= jobs[i + 1]) end
                assert(known[jobs[7]] and not known[jobs[8]] and job(100050) == jobs[50])
            end
            return #ARGV
            """
        let jobs = (100_001...130_000).map { "\($0)" + String(repeating: "x", count: 255) }
        let first = jobs.prefix(100).map { ByteBuffer(string: $0) }
        let push = [ByteBuffer(string: "rpush"), ByteBuffer(string: "k")] + first + first
        var state = ProgramState(nil, wall: 0, valueByteLimit: 1 << 20)
        let program = Program([.command(push), .script(script(source, arguments: jobs))])
        let replies = try program.run(on: &state, within: .seconds(2), scripts: key.engine.run)
        #expect(replies == [.integer(200), .integer(30_000)])
    }

    /// A table of 30 entries whose length is 2^29.
    private static let sparse =
        "local t = {\((0...29).map { "[\(1 << $0)] = 1" }.joined(separator: ", "))} "

    @Test(arguments: [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "xpcall(error, function() while true do end end)",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "while true do redis.call('incr', KEYS[1]) end",
        "local s = ('\\0'):rep(1e5) local t = s .. 'x' while true do local _ = s < t end",
        "pcall(string.rep, '', 2e9)",
        "('a'):rep(80):find(('a*'):rep(12) .. 'b')",
        "('a'):rep(80):match(('a-'):rep(12) .. 'b')",
        "('a'):rep(60):gmatch(('a?'):rep(50) .. ('a'):rep(50) .. 'b')()",
        "('('):rep(2e5):gsub('%b()', '')",
        "('a'):rep(1e5):gsub('(b?)', ('%1'):rep(1e5))",
        "('a'):rep(2e6):find(('a'):rep(1e6) .. 'b', 1, true)",
        "local t, s = {}, ('1'):rep(1e5) for i = 1, 7000 do t[i] = s end math.max(unpack(t))",
        "table.insert({}, -2e9, 1)",
        sparse + "table.remove(t, 1)",
        "local t = {} for i = 1, 1000 do t[i] = i end while true do table.sort(t) end",
    ])
    func `work beyond the time ends a script, with the name of the setting`(source: String) throws {
        key.timeLimit = .milliseconds(50)
        let refusal = key.refusal(of: source)
        #expect(refusal?.contains("the script needs more than 50 ms of processor time, and had no effect") == true)
        #expect(refusal?.hasSuffix("--script-time-limit") == true)
    }

    private static let doubled = "local t = {} for i = 1, 40 do t = {t, t} end "

    @Test(arguments: [
        "local s = 'x' pcall(function() while true do s = s .. s end end)",
        "local t, s = {}, ('x'):rep(1e5) for i = 1, 600 do t[i] = s .. i end",
        "local t = {} while true do t = {t} end",
        "pcall(string.rep, 'x', 1e9)",
        "local s = ('x'):rep(1e6) return {s, s, s, s, s, s, s, s, s, s, s}",
        "local t = {} for i = 1, 7e5 do t[i] = true end return t",
        doubled + "return t",
        doubled + "cjson.encode(t)",
        "local t = {} for i = 1, 15 do t = {t, t, t, t, t, t} end cmsgpack.pack(t)",
        "return pcall(cjson.decode, '[' .. ('{},'):rep(1e6) .. '1]')",
        "cmsgpack.unpack('\\221\\255\\0\\0\\0' .. ('\\144'):rep(1e6))",
        "local s = ('x'):rep(1e6) struct.pack(('s'):rep(11), s, s, s, s, s, s, s, s, s, s, s)",
    ])
    func `memory beyond the limit ends a script`(source: String) throws {
        try expect(source, exceeds: "holds more than 48 MiB, or passes more than 10 MiB")
    }

    @Test(arguments: [
        "local t = {} t[1] = t return t",
        "local t = {} t.map = {[t] = t} pcall(cjson.encode, t)",
        "cmsgpack.unpack(('\\145'):rep(1e5))",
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

    @Test func `garbage does not count`() throws {
        let source = """
            local s, t = ('x'):rep(1e5), {}
            for i = 1, 2000 do t[i % 7] = coroutine.wrap(function() return s .. i end)() end
            for i = 1, 1e4 do t[7] = {i} end
            return {#t[0], t[7][1]}
            """
        #expect(try key.eval(source) == .array([.integer(100_004), .integer(10_000)]))
    }

    @Test(arguments: [("{}", "cjson"), (#"{"id":12,"name":"Ada","tags":["a","b"]}"#, "cmsgpack")])
    func `a script can decode, change and encode a document of the greatest size`(element: String, library: String)
        throws
    {
        let count = (1 << 20 - 100) / (element.utf8.count + 1)
        let json = "[" + Array(repeating: element, count: count).joined(separator: ",") + "]"
        key.value = ProgramState.Value(ByteBuffer(string: json))
        let (decode, encode) = library == "cjson" ? ("decode", "encode") : ("unpack", "pack")
        try key.eval("redis.call('set', KEYS[1], \(library).\(encode)(cjson.decode(redis.call('get', KEYS[1]))))")
        let change = """
            local document = \(library).\(decode)(redis.call('get', KEYS[1]))
            document[1] = 'changed'
            redis.call('set', KEYS[1], \(library).\(encode)(document))
            return #document
            """
        #expect(try key.eval(change) == .integer(count) && key.text?.prefix(20).contains("changed") == true)
    }

    @Test func `a sliding window has 20,000 entries`() throws {
        let entries = (1...20_000).map { "\"request-\($0)\":\(1_700_000_000_000 + $0)" }.joined(separator: ",")
        key.value = ProgramState.Value(ByteBuffer(string: "{\(entries)}"), contentType: ValueKind.sortedSet.contentType)
        let hit = """
            redis.call('zremrangebyscore', KEYS[1], 0, 1.7e12 + 5)
            local count = redis.call('zcard', KEYS[1])
            redis.call('zadd', KEYS[1], 1.8e12, 'new')
            redis.call('pexpire', KEYS[1], 60000)
            return {count, #redis.call('zrange', KEYS[1], 0, -1, 'withscores')}
            """
        #expect(try key.eval(hit) == .array([.integer(19_995), .integer(2 * 19_996)]))
    }

    /// Behind each pattern is one that nests too deeply, so the script ends if and only if the estimate gets that far.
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
            let (subject, prefix) = (start.joined() + "!", "^\(pattern.joined())!")
            let outcome = try key.eval(
                "local ok, found = pcall(string.find, ARGV[1], ARGV[2]) "
                    + "return ok and found or found == 'unfinished capture' or nil", subject, prefix)
            let costly = try? key.eval("pcall(string.find, ARGV[1], ARGV[2] .. ('y?'):rep(255))", subject, prefix)
            #expect((costly == nil) == (outcome != .null), "\(prefix) in \(subject.debugDescription)")
            matches += costly == nil ? 1 : 0
        }
        #expect(matches > 100)
    }
}
