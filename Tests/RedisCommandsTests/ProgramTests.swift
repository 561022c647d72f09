import Coordinator
import Glibc
import RedisCommands
import StateMachines
import Testing

@Suite struct ProgramTests {
    private static let script = Program.Script(
        source: ByteBuffer(string: "s"), keys: arguments("k"), arguments: [], isReadOnly: true)

    /// Runs commands, and in place of `script` one that returns the value.
    private func run(
        _ lines: [String], within limit: Duration = .seconds(600), on state: inout ProgramState
    ) -> Result<[Reply], RequestFailure> {
        let program = Program(lines.map { $0 == "script" ? .script(Self.script) : .command(arguments($0)) })
        return Result { () throws(RequestFailure) in
            try program.run(on: &state, within: limit) { _, context in
                ValueCommand.named("get")?.run(arguments("GET k"), on: context.value) ?? .null
            }
        }
    }

    @Test(arguments: ["ZADD k -0 a", "ZINCRBY k -0 a"])
    func `a score of negative zero is zero for the next command of its program`(write: String) throws {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 99)
        let score = try run([write, "ZSCORE k a"], on: &state).get()[1]
        #expect("\(score)" == "\(Reply.double(0))")
    }

    private func reason(for lines: [String], within limit: Duration = .seconds(600), value: ByteBuffer = ByteBuffer())
        -> String
    {
        var state = ProgramState(.init(value), wall: 1, valueByteLimit: 8)
        guard case .failure(.invalid(let reason)) = run(lines, within: limit, on: &state) else { return "" }
        #expect(!state.isWritten)
        return reason
    }

    @Test func `each step sees the earlier ones, and an error does not stop the others`() {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 8)
        let replies = run(["INCR k", "LPOP k", "script", "PEXPIRE k 5"], on: &state)
        #expect(replies == .success([.integer(1), .error(CommandError.wrongType.text), .string("1"), .integer(1)]))
        #expect(state.value == .init(ByteBuffer(string: "1"), expiry: 6))
    }

    @Test func `a program fails as a whole beyond its limits, and with an unknown command`() {
        let increments = ["DEL k"] + Array(repeating: "INCR k", count: 1000)
        #expect(reason(for: increments, within: .nanoseconds(1)).hasSuffix("or raise --script-time-limit"))
        let value = ByteBuffer(repeating: 0, count: 1 << 20)
        #expect(reason(for: Array(repeating: "GET k", count: 32), value: value).contains("replies would have more"))
        #expect(reason(for: ["GET k", "HEXPIRE k"]).contains("does not have the command 'hexpire'"))
    }

    @Test func `a program does not use up its time while its thread waits`() throws {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 8)
        let program = Program([.script(Self.script), .command(arguments("INCR k"))])
        let replies = try program.run(on: &state, within: .milliseconds(100)) { _, _ in .integer(Int(usleep(150_000))) }
        #expect(replies == [.integer(0), .integer(1)])
    }

    /// If each command decoded the collection, this would take many minutes.
    @Test(arguments: [
        ("HSET k user# name", "HLEN k", 20_000), ("SADD k user#", "SCARD k", 3_000),
        ("ZADD k -# user#", "ZCARD k", 3_000),
        ("LPUSH k user#", "LLEN k", 3_000),
    ])
    func `a transaction adds thousands of elements`(command: String, length: String, count: Int) throws {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 1 << 20)
        let parts = command.split(separator: "#", omittingEmptySubsequences: false)
        _ = try run((0..<count).map { parts.joined(separator: "\($0)") }, within: .seconds(20), on: &state).get()
        #expect(run([length], on: &state) == .success([.integer(count)]))
    }

    @Test func `channels travel as a command that no client can queue`() throws {
        let step = Program.Step.command(arguments("GET k"))
        let (program, mark) = (Program([step], publishingTo: arguments("a b")), arguments("get \"\" channels a b"))
        #expect(program.encoded() == Program([step, .command(mark)]).encoded())
        #expect(try Program(decoding: program.encoded()) == program)
        var key = TestKey()
        let reply = key.run(mark)
        #expect(reply.isError)
    }

    @Test func `a program has one encoding`() throws {
        let program = Program([.command(arguments("x \"\"")), .script(Self.script)])
        let bytes = ByteBuffer(bytes: [2, 0, 2, 1, 0x78, 0, 2, 1, 0x73, 1, 1, 0x6b, 0])
        #expect(program.encoded() == bytes)
        #expect(try Program(decoding: bytes) == program)
        for other in bytes.damaged(with: [0, 1, 2, 3, 0x80, 0xff]) {
            #expect((try? Program(decoding: other))?.encoded() ?? other == other)
        }
    }

    @Test func `a reply has one encoding`() throws {
        let reply = Reply.array([
            .status("s"), .error("e"), .string("b"), .text("t"), .integer(-2), .double(1),
            .map([.boolean(false), .boolean(true)]), .set([]), .pairs([.null, .nullArray]),
        ])
        let parts: [[UInt8]] = [
            [10, 9], [0, 1, 0x73], [1, 1, 0x65], [2, 1, 0x62], [3, 1, 0x74],
            [4, 255, 255, 255, 255, 255, 255, 255, 254],
            [5, 0x3f, 0xf0, 0, 0, 0, 0, 0, 0], [11, 2, 6, 7], [12, 0], [13, 2, 8, 9],
        ]
        let bytes = ByteBuffer(bytes: parts.joined())
        #expect(reply.packed == bytes)
        #expect(try Reply(unpacking: bytes) == reply)
        for other in bytes.damaged(with: [0, 1, 10, 13, 14, 0x80, 0xff]) {
            #expect((try? Reply(unpacking: other))?.packed ?? other == other)
        }
    }

    @Test func `a reply that is nested too deeply is not unpacked`() throws {
        let deepest = (0..<Reply.depthLimit).reduce(Reply.null) { inner, _ in .array([inner]) }
        #expect(try Reply(unpacking: deepest.packed) == deepest)
        #expect(throws: DecodingFailure.self) { try Reply(unpacking: Reply.array([deepest]).packed) }
    }

    @Test func `a boolean is a number in RESP2`() {
        let reply = Reply.array([.boolean(true), .boolean(false)])
        #expect(reply.text() == "*2|:1|:0" && reply.text(in: .resp3) == "*2|#t|#f")
    }
}
