import RowGroups
import StateMachines

/// What the function of a ``DatabaseCommand`` works with.
struct DatabaseCall {
    let name: String
    /// The name, and the rest. Their number fits the command's arity.
    let arguments: [ByteBuffer]
    let database: RowDatabase

    subscript(index: Int) -> ByteBuffer { arguments[index] }

    /// Returns the value of the key in an argument.
    func value(_ index: Int = 1) throws -> StoredValue { try database.value(named: arguments[index]) }

    func values(_ indices: some RangeExpression<Int>) throws -> [StoredValue] {
        try arguments[indices].map(database.value)
    }

    /// Returns a call of a ``ValueCommand``.
    func invocation(_ arguments: [ByteBuffer]) throws -> Invocation {
        Invocation(name: name, arguments: arguments, value: try database.value(named: arguments[1]))
    }

    /// Whether the command is neither in a transaction nor in a script.
    var mayWait: Bool {
        if case .call(.command) = database.step.work { true } else { false }
    }

    /// The key whose change has ended the command's wait.
    var wakingName: ByteBuffer? { database.access.rows.wakingKey?.dropping(1 + ByteBuffer.hashBytes) }

    /// Returns the timeout of a blocking command, for which 0 is none.
    static func patience(milliseconds: Int) throws -> Duration {
        guard milliseconds >= 0 else { throw CommandError("timeout is negative") }
        return milliseconds == 0 ? GroupRequest.longestWait : min(.milliseconds(milliseconds), GroupRequest.longestWait)
    }

    /// The error for the options of a subcommand.
    var subcommandSyntax: CommandError {
        CommandError(
            "unknown subcommand or wrong number of arguments for '\(self[1].excerpt)'. Try \(name.uppercased()) HELP.")
    }
}

extension Reply {
    /// Creates the reply to the subcommand `HELP`. Throws the error for any other one that was not served.
    package init(helpFor name: String, _ subcommands: [String], _ arguments: [ByteBuffer]) throws(CommandError) {
        let (command, subcommand): (String, String) = (name.uppercased(), arguments[1].keyword)
        if subcommands.contains(subcommand) { throw .argumentCount(of: "\(name)|\(subcommand)") }
        guard subcommand == "help" else {
            throw CommandError("unknown subcommand '\(arguments[1].excerpt)'. Try \(command) HELP.")
        }
        guard arguments.count == 2 else { throw .argumentCount(of: "\(name)|help") }
        let title: String = "\(command) <subcommand> [<arg> ...]. Subcommands are:"
        self = .array(([title] + subcommands.map { $0.uppercased() }).map(Reply.status))
    }
}
