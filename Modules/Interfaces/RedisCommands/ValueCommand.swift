import Coordinator
import StateMachines

/// A command of Redis, as a function of the value of one key.
package final class ValueCommand: Sendable {
    /// The groups of commands, named as in `COMMAND DOCS`.
    package enum Group: String, Sendable {
        case generic, string, bitmap, hash, list, set
        case sortedSet = "sorted-set"
    }

    /// What a command does. If it throws, its changes of the value are discarded.
    typealias Function = @Sendable (inout Invocation) throws -> Reply

    /// The name, in lower case.
    package let name: String
    /// The number of arguments, including the name. A negative number stands for at least that many.
    package let arity: Int
    /// Whether the command may change the value.
    package let isWrite: Bool
    /// The distance between the keys of a command that can name several, such as `DEL`; otherwise 0.
    package let keyStep: Int
    package let group: Group
    private let function: Function

    private init(
        name: String, arity: Int, isWrite: Bool, keyStep: Int, group: Group = .generic, function: @escaping Function
    ) {
        self.name = name
        self.arity = arity
        self.isWrite = isWrite
        self.keyStep = keyStep
        self.group = group
        self.function = function
    }

    /// All commands, group by group.
    package static let all: [ValueCommand] = [
        (Group.generic, KeyCommands.all), (.string, StringCommands.all), (.bitmap, BitCommands.all),
        (.hash, HashCommands.all), (.list, ListCommands.all), (.set, SetCommands.all),
        (.sortedSet, SortedSetCommands.all),
    ].flatMap { group, commands in commands.map { $0.placed(in: group) } }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    /// Returns the command with a name in lower case.
    package static func named(_ keyword: String) -> ValueCommand? { byName[keyword] }

    static func read(_ name: String, _ arity: Int, keyStep: Int = 0, _ function: @escaping Function) -> ValueCommand {
        ValueCommand(name: name, arity: arity, isWrite: false, keyStep: keyStep, function: function)
    }

    static func write(_ name: String, _ arity: Int, keyStep: Int = 0, _ function: @escaping Function) -> ValueCommand {
        ValueCommand(name: name, arity: arity, isWrite: true, keyStep: keyStep, function: function)
    }

    private func placed(in group: Group) -> ValueCommand {
        ValueCommand(name: name, arity: arity, isWrite: isWrite, keyStep: keyStep, group: group, function: function)
    }

    /// Returns whether the command takes a number of arguments, including its name.
    package func accepts(argumentCount count: Int) -> Bool { arity < 0 ? count >= -arity : count == arity }

    /// Runs the command, and adds its cost to the state's `work`. After an error, the value is as it was.
    ///
    /// - Parameters:
    ///   - arguments: The name, the key, and the rest. Further keys have to equal the first.
    ///   - state: The value of that key.
    package func run(_ arguments: [ByteBuffer], on state: inout ProgramState) -> Reply {
        var call = Invocation(name: name, arguments: arguments, state: state)
        do {
            try check(arguments)
            let reply = try function(&call)
            let size = reply.packedByteLimit
            guard size <= Reply.byteLimit else { throw CommandError.replyTooLarge }
            call.spend(Cost.command + arguments.count * Cost.element + size / Cost.scannedBytes)
            state = call.state
            return reply
        } catch {
            state.work = call.state.work + Cost.command
            if case RequestFailure.invalid(let reason) = error { return .error("ERR \(reason)") }
            return .error((error as? CommandError)?.text ?? "ERR \(error)")
        }
    }

    private func check(_ arguments: [ByteBuffer]) throws(CommandError) {
        guard accepts(argumentCount: arguments.count) else { throw .argumentCount(of: name) }
        guard keyStep > 0 else { return }
        guard (arguments.count - 1).isMultiple(of: keyStep) else { throw .argumentCount(of: name) }
        guard stride(from: 1, to: arguments.count, by: keyStep).allSatisfy({ arguments[$0] == arguments[1] }) else {
            throw CommandError("'\(name)' names several keys, and Toystore runs a script or a transaction on only one")
        }
    }
}

/// The prices from which a command computes its `work`. A unit takes roughly 10 ns, like an instruction of a script.
enum Cost {
    static let command = 50
    /// Reading or writing one element of a collection.
    static let element = 8
    /// The number of bytes that are examined for one unit.
    static let scannedBytes = 4
    /// The number of bytes that are copied for one unit.
    static let copiedBytes = 128

    /// Returns the price of a sum of real numbers, which may have thousands of digits.
    static func real(_ sum: ByteBuffer) -> Int { 200 + 20 * sum.readableBytes }
}

extension CommandError {
    static let replyTooLarge = CommandError(
        "the reply would have more than \(Reply.byteLimit) bytes: ask for fewer elements at a time")
}
