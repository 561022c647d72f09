import NIOCore
import RedisCommands

/// A command that a node serves.
enum KnownCommand {
    /// A function of a key's value, and its shortcut if it has one.
    case value(ValueCommand, KeyRouter.Shortcut?)
    case other(CommandName)
    /// A command for a database of the atomic port.
    indirect case database(DatabaseCommand)

    static let all: [KnownCommand] =
        ValueCommand.all.map { .value($0, KeyRouter.Shortcut(rawValue: $0.name)) }
        + CommandName.allCases.filter { ![CommandName.wait, .monitor, .role].contains($0) }.map(other)

    /// The commands of the atomic port. A connection serves some of a database's by itself.
    static let atomic: [KnownCommand] = {
        let nested: [CommandName] = [.ping, .echo, .time, .select, .publish]
        let names: [CommandName] =
            nested + CommandName.allCases.filter { $0 != .siblings && DatabaseCommand.named($0.rawValue) == nil }
        return DatabaseCommand.all.filter { !nested.map(\.rawValue).contains($0.name) }.map(database) + names.map(other)
    }()

    /// The commands by the ``place(of:)`` of their names. Hashing a name would take longer than comparing a few.
    private static let byPlace: [[KnownCommand]] = [all, atomic].flatMap { all in
        (0..<256).map { index in all.filter { place(of: $0.name) == index } }
    }

    private static func place(of name: String) -> Int { (Int(name.utf8.first ?? 0) &* 13 &+ name.utf8.count) & 255 }

    /// Returns the command with a name in lower case.
    static func named(_ keyword: String, isAtomic: Bool = false) -> KnownCommand? {
        byPlace[place(of: keyword) + (isAtomic ? 256 : 0)].first { $0.name == keyword }
    }

    var name: String {
        switch self {
        case .value(let command, _): command.name
        case .database(let command): command.name
        case .other(let name): name.rawValue
        }
    }

    /// The number of arguments, including the name. A negative number stands for at least that many.
    var arity: Int {
        switch self {
        case .value(let command, _): command.arity
        case .database(let command): command.arity
        case .other(let name): name.arity
        }
    }

    func accepts(argumentCount count: Int) -> Bool {
        let arity = arity
        return arity < 0 ? count >= -arity : count == arity
    }

    /// Returns the error for a client of RESP2 that has subscriptions, unless it may send this command.
    func errorForSubscriber(_ arguments: [ByteBuffer]) -> CommandError? {
        var fullName: String = name
        if case .other(let name) = self {
            if name.isForSubscribers { return nil }
            if arguments.count > 1, name.subcommands.contains(arguments[1].keyword) {
                fullName += "|\(arguments[1].keyword)"
            }
        }
        return CommandError(
            "Can't execute '\(fullName)': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                + "in this context")
    }
}

extension CommandName {
    /// Returns the reply to the subcommand `HELP`. Throws the error for any other one that was not served.
    func help(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        try Reply(helpFor: rawValue, subcommands, arguments)
    }
}
