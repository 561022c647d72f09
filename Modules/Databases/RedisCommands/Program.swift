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

    /// What the scripts of a program share with its other steps.
    package struct Context {
        package let value: OpenValue
        package let deadline: ProcessorDeadline
        package var outbox: Outbox
        /// At the atomic port, this runs all commands, and the value and the outbox stay empty.
        package internal(set) var database: RowDatabase?

        package init(value: OpenValue, deadline: ProcessorDeadline, outbox: Outbox) {
            (self.value, self.deadline, self.outbox) = (value, deadline, outbox)
        }
    }

    /// Runs a script, and returns its reply. Throws if its program must have no effect.
    package typealias ScriptRunner = (Script, inout Context) throws(RequestFailure) -> Reply

    /// The default of `--script-time-limit`. It is well below that of `--timeout`, so that a client gets the error.
    package static let standardTimeLimit: Duration = .seconds(2)

    package var steps: [Step]
    /// The prefixes of the channels to which its scripts may publish; `nil` if its sender does not expect messages.
    /// Otherwise, the replies are followed by one more, for ``Outbox/messages(in:)``.
    package var channels: [ByteBuffer]?

    package init(_ steps: [Step], publishingTo channels: [ByteBuffer]? = nil) {
        self.steps = steps
        self.channels = channels
    }

    /// The number of replies in its output.
    package var replyCount: Int { steps.count + (channels == nil ? 0 : 1) }

    /// Runs the steps in order, and returns a reply for each. As in Redis, an error of one does not stop the others.
    ///
    /// Throws if the program exceeds a limit, or has a command of a later release. The state is then as it was.
    package func run(
        on state: inout ProgramState, within timeLimit: Duration = standardTimeLimit, scripts: ScriptRunner
    ) throws(RequestFailure) -> [Reply] {
        var replies: [Reply] = []
        try run(on: &state, within: timeLimit, scripts: scripts) { replies.append($0) }
        return replies
    }

    /// Does the same, and returns the packed array of the replies.
    ///
    /// Each reply is packed at once. As a slice of a value that the next step changes, it would keep a copy of that.
    package func output(
        on state: inout ProgramState, within timeLimit: Duration, scripts: ScriptRunner
    ) throws(RequestFailure) -> ByteBuffer {
        var output = Reply.packedArray(count: replyCount)
        try run(on: &state, within: timeLimit, scripts: scripts) { $0.pack(into: &output) }
        return output
    }

    private func run(
        on state: inout ProgramState, within timeLimit: Duration, scripts: ScriptRunner, emit: (Reply) -> Void
    ) throws(RequestFailure) {
        // One command ends by itself, so it does without the system call for the processor time.
        if steps.count == 1, channels == nil, case .command(let arguments) = steps[0] {
            return emit(try Self.command(for: arguments).run(arguments, on: &state))
        }
        var context = Context(
            value: OpenValue(of: state), deadline: ProcessorDeadline(after: timeLimit),
            outbox: Outbox(for: channels, payloadLimit: state.valueByteLimit))
        // Tiny elements take more memory than packed bytes. One reply has no more of them than a value.
        var (size, held): (Int, Int) = (0, 0)
        func add(_ reply: Reply) throws(RequestFailure) {
            size += reply.packedByteLimit
            guard max(size, held) <= Reply.byteLimit else { throw Self.repliesTooLarge }
            held += reply.heldByteCount
            emit(reply)
        }
        for (index, step) in steps.enumerated() {
            if index > 0, context.deadline.hasPassed { throw context.deadline.failure(of: "transaction") }
            context.outbox.step = index
            switch step {
            case .command(let arguments): try add(Self.command(for: arguments).run(arguments, on: context.value))
            case .script(let script): try add(scripts(script, &context))
            }
        }
        if channels != nil { try add(context.outbox.reply) }
        context.value.close(into: &state)
    }

    private static func command(for arguments: [ByteBuffer]) throws(RequestFailure) -> ValueCommand {
        let name = arguments.first?.keyword ?? ""
        guard let command = ValueCommand.named(name) else {
            throw .invalid("the node that coordinates this key does not have the command '\(name)': upgrade it")
        }
        return command
    }

    private static let repliesTooLarge = RequestFailure.invalid(
        "the replies would have more than \(Reply.byteLimit) bytes, so the transaction or script had no effect")
}

// The bytes that travel to the key's proposer. A list is a varint with its count, and then its elements. A string is a
// varint with its length, and then its bytes.
//
//     program   a list of steps
//     step      1 byte: 0 a command, with a list of strings;
//               1 a script, or 2 one that may only read, with its source, a list of keys and a list of arguments
//
// The channels follow the steps as the command `GET "" channels PREFIX…`, which no client can queue.
extension Program {
    private static let channelsMark = ["get", "", "channels"].map { ByteBuffer(string: $0) }

    package func encoded() -> ByteBuffer {
        var bytes = ByteBuffer(capacity: 128)
        let steps = channels.map { self.steps + [.command(Self.channelsMark + $0)] } ?? self.steps
        bytes.writeVarint(UInt64(steps.count))
        for step in steps { step.encode(into: &bytes) }
        return bytes
    }

    package init(decoding bytes: ByteBuffer) throws(DecodingFailure) {
        var rest = bytes
        steps = []
        for _ in 0..<(try rest.decodeCount(limit: rest.readableBytes, "steps")) {
            steps.append(try Step(decoding: &rest))
        }
        try rest.decodeEnd("program")
        if case .command(let last) = steps.last, last.starts(with: Self.channelsMark) {
            channels = Array(last[Self.channelsMark.count...])
            steps.removeLast()
        }
    }
}

extension Program.Step {
    func encode(into bytes: inout ByteBuffer) {
        switch self {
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

    init(decoding rest: inout ByteBuffer) throws(DecodingFailure) {
        switch try rest.decodeInteger(as: UInt8.self, "step") {
        case 0:
            self = .command(try rest.decodeStrings("command"))
        case let kind where kind <= 2:
            let script = try Program.Script(
                source: rest.decodePrefixed(limit: .max, "script"), keys: rest.decodeStrings("keys"),
                arguments: rest.decodeStrings("arguments"), isReadOnly: kind == 2)
            self = .script(script)
        default:
            throw .invalid("step")
        }
    }
}

extension ByteBuffer {
    package mutating func writeStrings(_ strings: [ByteBuffer]) {
        writeVarint(UInt64(strings.count))
        for string in strings { writePrefixed(string) }
    }

    package mutating func decodeStrings(_ field: String) throws(DecodingFailure) -> [ByteBuffer] {
        let count = try decodeCount(limit: readableBytes, field)
        var strings: [ByteBuffer] = []
        strings.reserveCapacity(Swift.min(count, 16))
        for _ in 0..<count { strings.append(try decodePrefixed(limit: .max, field)) }
        return strings
    }
}
