import Coordinator
import StateMachines

/// A command of Redis, as a function of the value of one key.
package final class ValueCommand: Sendable {
    /// The groups of commands, named as in `COMMAND DOCS`.
    package enum Group: String, Sendable {
        case generic, string, bitmap, hash, list, set, stream, geo, hyperloglog, server
        case sortedSet = "sorted-set"
    }

    /// What a command does. It throws only before it has changed the value.
    typealias Function = @Sendable (Invocation) throws -> Reply

    /// The name, in lower case.
    package let name: String
    /// The number of arguments, including the name. A negative number stands for at least that many.
    package let arity: Int
    /// Whether the command may change the value.
    package let isWrite: Bool
    /// The distance between the keys of a command that can name several, such as `DEL`; otherwise 0.
    package let keyStep: Int
    package let group: Group
    let function: Function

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
        (Group.generic, KeyCommands.all + DumpCommands.all), (.string, StringCommands.all), (.bitmap, BitCommands.all),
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

    /// Runs the command. After an error, the value is as it was.
    ///
    /// - Parameters:
    ///   - arguments: The name, the key, and the rest. Further keys have to equal the first.
    ///   - value: The value of that key.
    package func run(_ arguments: [ByteBuffer], on value: OpenValue) -> Reply {
        defer { value.finishCommand(arguments) }
        do {
            try check(arguments)
            let reply = try function(Invocation(name: name, arguments: arguments, value: value))
            // The strings of a reply are slices, so nothing of this size has been allocated. Only a read can repeat
            // them.
            guard isWrite || reply.packedByteLimit <= Reply.byteLimit else { throw CommandError.replyTooLarge }
            return reply
        } catch {
            return Reply(failure: error)
        }
    }

    /// Runs the command by itself.
    package func run(_ arguments: [ByteBuffer], on state: inout ProgramState) -> Reply {
        let value = OpenValue(of: state)
        defer { value.close(into: &state) }
        return run(arguments, on: value)
    }

    private func check(_ arguments: [ByteBuffer]) throws(CommandError) {
        guard accepts(argumentCount: arguments.count) else { throw .argumentCount(of: name) }
        guard keyStep > 0 else { return }
        guard (arguments.count - 1).isMultiple(of: keyStep) else { throw .argumentCount(of: name) }
        guard stride(from: 1, to: arguments.count, by: keyStep).allSatisfy({ arguments[$0] == arguments[1] }) else {
            throw .refused("'\(name)' names several keys, and Toystore runs a script or a transaction on only one")
        }
    }
}

extension Reply {
    /// Creates the reply of a command that has thrown.
    init(failure error: any Error) {
        if case RequestFailure.invalid(let reason) = error {
            self = .error("ERR \(reason)")
        } else {
            self = .error((error as? CommandError)?.text ?? "ERR \(error)")
        }
    }
}

extension CommandError {
    static let replyTooLarge = CommandError.refused(
        "the reply would have more than \(Reply.byteLimit) bytes: ask for fewer elements at a time")
}
