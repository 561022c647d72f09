import Coordinator
import RedisCommands
import StateMachines
import Testing

/// A key on which commands run one by one, each as its own atomic operation would.
struct TestKey {
    static let wall: UInt64 = 1_800_000_000_000

    var value: ProgramState.Value?
    var valueByteLimit = 1 << 20
    /// Whether the last command has written.
    private(set) var wasWritten = false

    init(_ json: String? = nil, as contentType: String = "") {
        value = json.map { ProgramState.Value(ByteBuffer(string: $0), contentType: contentType) }
    }

    var text: String? { value.map { String(buffer: $0.bytes) } }

    /// Runs a command whose arguments are separated by blanks. `""` is an empty one.
    @discardableResult
    mutating func run(_ line: String) -> Reply { run(arguments(line)) }

    @discardableResult
    mutating func run(_ arguments: [ByteBuffer]) -> Reply {
        guard let command = ValueCommand.named(arguments[0].keyword) else { return .error("unknown command") }
        var state = ProgramState(value, wall: Self.wall, valueByteLimit: valueByteLimit)
        let reply = command.run(arguments, on: &state)
        #expect(!state.isWritten || command.isWrite && !reply.isError, "\(command.name) has written: \(reply)")
        (value, wasWritten) = (state.value, state.isWritten)
        return reply
    }
}

func arguments(_ line: String) -> [ByteBuffer] {
    line.split(separator: " ").map { ByteBuffer(string: $0 == "\"\"" ? "" : String($0)) }
}

extension Reply {
    var isError: Bool { if case .error = self { true } else { false } }

    /// Returns the bytes for a client, with `|` between lines.
    func text(in version: ProtocolVersion = .resp2) -> String {
        var bytes = ByteBuffer()
        encode(as: version, into: &bytes)
        return String(String(buffer: bytes).dropLast().map { $0 == "\r\n" ? "|" : $0 })
    }
}

extension ByteBuffer {
    /// Returns every truncation of the bytes, and some changes of each byte.
    func damaged(with replacements: [UInt8]) -> [ByteBuffer] {
        let bytes = Array(readableBytesView)
        return bytes.indices.flatMap { index in
            [ByteBuffer(bytes: bytes[..<index])]
                + replacements.map { ByteBuffer(bytes: bytes[..<index] + [$0] + bytes[(index + 1)...]) }
        }
    }
}
