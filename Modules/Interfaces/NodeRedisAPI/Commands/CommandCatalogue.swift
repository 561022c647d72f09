import NIOCore
import RedisCommands

/// `COMMAND`: what a node tells about its commands.
enum CommandCatalogue {
    /// The maximum number of commands that one call may name.
    private static let nameLimit = 1024

    static func reply(to arguments: [ByteBuffer], isAtomic: Bool) throws(CommandError) -> Reply {
        let all = isAtomic ? KnownCommand.atomic : KnownCommand.all
        let named = arguments.dropFirst(2).prefix(nameLimit).map { KnownCommand.named($0.keyword, isAtomic: isAtomic) }
        let chosen = named.isEmpty ? all : named
        return switch (arguments.dropFirst().first?.keyword, arguments.count - 2) {
        case (nil, _), ("info", ...nameLimit): .array(chosen.map { $0?.entry ?? .null })
        case ("docs", ...nameLimit): .map(chosen.compactMap { $0 }.flatMap { [.string($0.name), $0.documentation] })
        case ("count", 0): .integer(all.count)
        case ("list", 0): .array(all.map { .string($0.name) })
        case ("getkeys", 1...): .array(try keys(in: Array(arguments[2...]), isAtomic: isAtomic).map(Reply.bulk))
        default: try CommandName.command.help(arguments)
        }
    }

    private static func keys(in arguments: [ByteBuffer], isAtomic: Bool) throws(CommandError) -> [ByteBuffer] {
        guard let command = KnownCommand.named(arguments[0].keyword, isAtomic: isAtomic) else {
            throw CommandError("Invalid command specified")
        }
        if case .database(let own) = command, own.hasMovableKeys {
            throw CommandError(.refused, "COMMAND GETKEYS does not parse the options of '\(own.name)'")
        }
        let (first, last, step) = command.keyPositions
        let isScript = if case .other(let name) = command { name.runsScript } else { false }
        guard isScript || step > 0 else { throw CommandError("The command has no key arguments") }
        guard command.accepts(argumentCount: arguments.count), first < arguments.count else {
            throw CommandError("Invalid number of arguments specified for command")
        }
        if isScript { return try Scripting.keys(in: arguments) }
        return stride(from: first, through: last < 0 ? arguments.count + last : last, by: step).map { arguments[$0] }
    }
}

extension KnownCommand {
    /// The positions of the first and the last key, and the distance between two keys; 0 if they are not fixed.
    fileprivate var keyPositions: (first: Int, last: Int, step: Int) {
        switch self {
        case .value(let command, _) where command.keyStep > 0: (1, -1, command.keyStep)
        case .value, .other(.siblings): (1, 1, 1)
        case .database(let command): command.keys
        case .other(.watch): (1, -1, 1)
        case .other(.memory): (2, 2, 1)
        case .other: (0, 0, 0)
        }
    }

    private var flags: [String] {
        switch self {
        case .value(let command, _): [command.isWrite ? "write" : "readonly"]
        case .database(let command):
            [command.isWrite ? "write" : "readonly"] + (command.hasMovableKeys ? ["movablekeys"] : [])
        case .other(.siblings), .other(.memory), .other(.keys), .other(.randomkey): ["readonly"]
        case .other(.flushdb), .other(.flushall): ["write"]
        case .other(let name) where name.group == "pubsub": ["pubsub"]
        case .other(let name): name.runsScript ? ["movablekeys"] : []
        }
    }

    /// The entry in the reply to `COMMAND`. Its lists of ACL categories, tips, key specifications and subcommands are
    /// empty.
    fileprivate var entry: Reply {
        let (first, last, step) = keyPositions
        var fields: [Reply] = [.string(name), .integer(arity), .set(flags.map(Reply.status))]
        fields += [first, last, step].map(Reply.integer)
        fields += repeatElement(.set([]), count: 4)
        return .array(fields)
    }

    /// The entry in the reply to `COMMAND DOCS`. Of the arguments it knows only the number, and which one is the key.
    fileprivate var documentation: Reply {
        let (group, summary) =
            switch self {
            case .value(let command, _): (command.group.rawValue, command.isWrite ? "Changes a key" : "Reads a key")
            case .database(let command): (command.group.rawValue, command.isWrite ? "Changes keys" : "Reads keys")
            case .other(let name): (name.group, "See the Redis page of Toystore's manual")
            }
        func argument(_ name: String, flags: [String] = []) -> Reply {
            let type = name == "key" ? "key" : "string"
            return .fields(["name": .string(name), "type": .string(type), "flags": .set(flags.map(Reply.status))])
        }
        var arguments = (1..<abs(arity)).map { argument($0 == keyPositions.first ? "key" : "argument") }
        if arity < 0 { arguments.append(argument("argument", flags: ["optional", "multiple"])) }
        return .fields(["summary": .string(summary), "group": .string(group), "arguments": .array(arguments)])
    }
}
