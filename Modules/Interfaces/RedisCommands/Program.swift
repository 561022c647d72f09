import Coordinator
import StateMachines

/// Commands and scripts that run on the value of one key, as one atomic operation.
package struct Program: Equatable, Sendable {
    /// A call of `EVAL` or `EVAL_RO`.
    package struct Script: Equatable, Sendable {
        package var source: ByteBuffer
        package var keys: [ByteBuffer]
        package var arguments: [ByteBuffer]
        package var isReadOnly: Bool

        package init(source: ByteBuffer, keys: [ByteBuffer], arguments: [ByteBuffer], isReadOnly: Bool) {
            self.source = source
            self.keys = keys
            self.arguments = arguments
            self.isReadOnly = isReadOnly
        }
    }

    package enum Step: Equatable, Sendable {
        /// The arguments of a ``ValueCommand``, beginning with its name.
        case command([ByteBuffer])
        case script(Script)
    }

    /// The `work` after which no further step of a program begins, and no further program of a batch.
    package static let workLimit = 50_000_000

    package var steps: [Step]

    package init(_ steps: [Step]) {
        self.steps = steps
    }

    /// Runs the steps in order, and returns a reply for each. As in Redis, an error of one does not stop the others.
    ///
    /// Throws if the program exceeds a limit, or has a command of a later release. The caller then discards the value.
    package func run(
        on state: inout ProgramState, scripts: (Script, inout ProgramState) throws(RequestFailure) -> Reply
    ) throws(RequestFailure) -> [Reply] {
        let earlierWork = state.work
        guard earlierWork <= Self.workLimit else { throw .busy(retryAfterMilliseconds: 5) }
        var (replies, size) = ([Reply](), 0)
        for step in steps {
            guard state.work - earlierWork <= Self.workLimit else { throw Self.takesTooLong }
            let reply =
                switch step {
                case .command(let arguments): try Self.command(for: arguments).run(arguments, on: &state)
                case .script(let script): try scripts(script, &state)
                }
            size += reply.packedByteLimit
            guard size <= Reply.byteLimit else { throw Self.repliesTooLarge }
            replies.append(reply)
        }
        return replies
    }

    private static func command(for arguments: [ByteBuffer]) throws(RequestFailure) -> ValueCommand {
        let name = arguments.first?.keyword ?? ""
        guard let command = ValueCommand.named(name) else {
            throw .invalid("the node that coordinates this key does not have the command '\(name)': upgrade it")
        }
        return command
    }

    private static let takesTooLong = RequestFailure.invalid(
        "the transaction takes too long, and had no effect. Each command reads the whole value: send fewer commands, "
            + "with more elements in each")
    private static let repliesTooLarge = RequestFailure.invalid(
        "the replies would have more than \(Reply.byteLimit) bytes, so the transaction or script had no effect")
}

// The bytes that travel to the key's proposer. A list is a varint with its count, and then its elements. A string is a
// varint with its length, and then its bytes.
//
//     program   a list of steps
//     step      1 byte: 0 a command, with a list of strings;
//               1 a script, or 2 one that may only read, with its source, a list of keys and a list of arguments
extension Program {
    package func encoded() -> ByteBuffer {
        var bytes = ByteBuffer(capacity: 128)
        bytes.writeVarint(UInt64(steps.count))
        for step in steps {
            switch step {
            case .command(let arguments):
                bytes.writeInteger(UInt8(0))
                bytes.writeStrings(arguments)
            case .script(let script):
                bytes.writeInteger(UInt8(script.isReadOnly ? 2 : 1))
                bytes.writePrefixed(script.source)
                bytes.writeStrings(script.keys)
                bytes.writeStrings(script.arguments)
            }
        }
        return bytes
    }

    package init(decoding bytes: ByteBuffer) throws(DecodingFailure) {
        var rest = bytes
        steps = []
        for _ in 0..<(try rest.decodeCount(limit: rest.readableBytes, "steps")) {
            switch try rest.decodeInteger(as: UInt8.self, "step") {
            case 0:
                steps.append(.command(try rest.decodeStrings("command")))
            case let kind where kind <= 2:
                let script = try Script(
                    source: rest.decodePrefixed(limit: .max, "script"), keys: rest.decodeStrings("keys"),
                    arguments: rest.decodeStrings("arguments"), isReadOnly: kind == 2)
                steps.append(.script(script))
            default:
                throw .invalid("step")
            }
        }
        try rest.decodeEnd("program")
    }
}

extension ByteBuffer {
    fileprivate mutating func writeStrings(_ strings: [ByteBuffer]) {
        writeVarint(UInt64(strings.count))
        for string in strings { writePrefixed(string) }
    }

    fileprivate mutating func decodeStrings(_ field: String) throws(DecodingFailure) -> [ByteBuffer] {
        let count = try decodeCount(limit: readableBytes, field)
        var strings: [ByteBuffer] = []
        strings.reserveCapacity(Swift.min(count, 16))
        for _ in 0..<count { strings.append(try decodePrefixed(limit: .max, field)) }
        return strings
    }
}
