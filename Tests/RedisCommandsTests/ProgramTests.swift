import Coordinator
import RedisCommands
import StateMachines
import Testing

@Suite struct ProgramTests {
    private static let script = Program.Script(
        source: ByteBuffer(string: "s"), keys: arguments("k"), arguments: [], isReadOnly: true)

    /// Runs commands, and in place of `script` one that costs `work` and returns the value.
    private func run(_ lines: [String], work: Int = 0, on state: inout ProgramState) -> Result<[Reply], RequestFailure>
    {
        let program = Program(lines.map { $0 == "script" ? .script(Self.script) : .command(arguments($0)) })
        return Result { () throws(RequestFailure) in
            try program.run(on: &state) { _, state in
                state.work += work
                return .optional(state.value?.bytes)
            }
        }
    }

    private func reason(for lines: [String], work: Int = 0, value: ByteBuffer = ByteBuffer()) -> String {
        var state = ProgramState(.init(value), wall: 1, valueByteLimit: 8)
        guard case .failure(.invalid(let reason)) = run(lines, work: work, on: &state) else { return "" }
        return reason
    }

    @Test func `each step sees the earlier ones, and an error does not stop the others`() {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 8)
        let replies = run(["INCR k", "LPOP k", "script", "PEXPIRE k 5"], on: &state)
        #expect(replies == .success([.integer(1), .error(CommandError.wrongType.text), .string("1"), .integer(1)]))
        #expect(state.value == .init(ByteBuffer(string: "1"), expiry: 6))
    }

    @Test func `a program fails as a whole beyond its limits, and with an unknown command`() {
        #expect(reason(for: ["script", "GET k"], work: Program.workLimit) == "")
        #expect(reason(for: ["script", "GET k"], work: Program.workLimit + 1).contains("takes too long"))
        let value = ByteBuffer(repeating: 0, count: 1 << 20)
        #expect(reason(for: Array(repeating: "GET k", count: 32), value: value).contains("replies would have more"))
        #expect(reason(for: ["GET k", "HEXPIRE k"]).contains("does not have the command 'hexpire'"))
    }

    @Test func `a program does not begin if its batch has taken too long`() {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 8, work: Program.workLimit + 1)
        #expect(run(["INCR k"], on: &state) == .failure(.busy(retryAfterMilliseconds: 5)))
    }

    @Test(arguments: ["LLEN k", "LSET k 1000 a"])
    func `the work of a command grows with its collection, even if it fails`(command: String) {
        var state = ProgramState(nil, wall: 1, valueByteLimit: 1 << 20)
        _ = run(["RPUSH k" + String(repeating: " a", count: 1000)], on: &state)
        state.work = 0
        _ = run([command], on: &state)
        #expect(state.work > 8000)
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
