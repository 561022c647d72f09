import NIOCore
import StateMachines
import Testing

@testable import NodeRedisAPI

@Suite struct CommandParserTests {
    private static let input = Array(
        "*3\r\n$3\r\nSET\r\n$0\r\n\r\n$4\r\na\r\nb\r\n\r\n*0\r\n*-1\r\n GET  \"a b\"\n*1\r\n$4\r\nPING\r\n".utf8)

    private static func parse(_ bytes: [UInt8], inPiecesOf size: Int) throws(CommandParser.Failure) -> [[ByteBuffer]] {
        var parser = CommandParser(argumentLimit: 8, byteLimit: 100)
        var commands: [[ByteBuffer]] = []
        for start in stride(from: 0, to: bytes.count, by: size) {
            parser.append(ByteBuffer(bytes: bytes[start...].prefix(size)))
            while let command = try parser.next() { commands.append(command) }
        }
        return commands
    }

    @Test func `the commands do not depend on how the input is divided`() throws {
        let expected: [[String]] = [["SET", "", "a\r\nb"], ["GET", "a b"], ["PING"]]
        for size in 1...Self.input.count {
            #expect(try Self.parse(Self.input, inPiecesOf: size).map { $0.map { String(buffer: $0) } } == expected)
        }
    }

    @Test(arguments: [100, 257, 10_000])
    func `the arguments of a pipeline keep little of its input alive`(size: Int) throws {
        let keys = (100..<300).map { "\($0)" }
        let text = keys.map { "*2\r\n$3\r\nGET\r\n$3\r\n\($0)\r\n" }.joined()
        let commands = try Self.parse(Array(text.utf8), inPiecesOf: size)
        #expect(commands.map { String(buffer: $0[1]) } == keys)
        #expect(commands.allSatisfy { $0[1].storageCapacity <= 256 })
    }

    @Test func `an inline command between two arrays does not shift the arguments of the second`() throws {
        let text = "*1\r\n$1\r\na\r\nPING\r\n*0\r\n*1\r\n$1\r\nb\r\n"
        let commands = try Self.parse(Array(text.utf8), inPiecesOf: 100)
        #expect(commands.map { String(buffer: $0[0]) } == ["a", "PING", "b"])
    }

    @Test func `a command that is skipped leaves the next one whole, however the input is divided`() throws {
        let rest = Array("cdef\r\n$3\r\n*1\r\r\n$0\r\n\r\n*1\r\n$4\r\nPING\r\n".utf8)
        for size in 1...rest.count {
            var parser = CommandParser(argumentLimit: 8, byteLimit: 100)
            parser.append(ByteBuffer(string: "*4\r\n$3\r\nSET\r\n$6\r\nab"))
            #expect(try parser.next() == nil && parser.awaitedLength == 6)
            parser.skipCommand()
            var commands: [[ByteBuffer]] = []
            for start in stride(from: 0, to: rest.count, by: size) {
                parser.append(ByteBuffer(bytes: rest[start...].prefix(size)))
                while let command = try parser.next() { commands.append(command) }
            }
            #expect(commands == [[ByteBuffer(string: "PING")]] && parser.byteCount == 0)
        }
    }

    @Test(arguments: [
        ("*x\r\n", "invalid multibulk length"), ("*1\rx", "invalid multibulk length"),
        ("*9\r\n", "invalid multibulk length: a command has at most 8 arguments"),
        ("*" + String(repeating: "1", count: 30), "invalid multibulk length"),
        ("*1\r\n$-1\r\n", "invalid bulk length"), ("*1\r\n$\r\n", "invalid bulk length"),
        ("*1\r\n$\(Int.max)\r\n", "invalid bulk length: a command has at most 100 bytes"),
        ("*1\r\n*1\r\n", "expected '$', got '*'"), ("*1\r\n$1\r\nabc", "expected CRLF after a bulk string"),
        ("GET \"a\"b\n", "unbalanced quotes in request"),
    ])
    func `malformed input is rejected`(text: String, reason: String) {
        #expect(throws: CommandParser.Failure.malformed(reason)) { try Self.parse(Array(text.utf8), inPiecesOf: 3) }
    }

    @Test func `an inline command has a limit`() {
        #expect(throws: CommandParser.Failure.malformed("too big inline request")) {
            try Self.parse(Array(repeating: 65, count: CommandParser.inlineByteLimit), inPiecesOf: 9000)
        }
    }

    @Test func `mutated input gives the same result in any pieces`() {
        var random = SeededGenerator(seed: 1)
        let alphabet = Array("*$\r\n-09\"'\\x ".utf8) + [0, 255]
        for _ in 0..<2000 {
            var bytes = Self.input
            for _ in 0..<Int.random(in: 1...3, using: &random) {
                bytes[Int.random(in: bytes.indices, using: &random)] = alphabet.randomElement(using: &random) ?? 0
            }
            #expect((try? Self.parse(bytes, inPiecesOf: 1)) == (try? Self.parse(bytes, inPiecesOf: 100)), "\(bytes)")
        }
    }

    @Test func `any arguments get a reply`() throws {
        var random = SeededGenerator(seed: 2)
        let words = [
            "a", "\"\"", "0", "-1", "1", "\(Int.max)", "\(Int.min)", "EX", "PXAT", "MATCH", "[", "info", "auth",
        ]
        let connection = try TestConnection()
        for name in CommandName.allCases where name != .quit {
            for count in 0..<40 {
                let arguments = (0..<count % 6).compactMap { _ in words.randomElement(using: &random) }
                let command = ([name.rawValue] + arguments).joined(separator: " ")
                #expect(connection.send(command).hasSuffix("|"), "\(command)")
            }
        }
    }
}
