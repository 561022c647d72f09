import NIOCore
import RedisCommands

// The commands about the connection and the server.
extension Session {
    /// The maximum length of a client's name, in bytes.
    private static let nameByteLimit = 1024

    func ping(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        guard arguments.count <= 2 else { throw .argumentCount(of: "ping") }
        return arguments.count == 2 ? .bulk(arguments[1]) : .status("PONG")
    }

    /// `HELLO [version [AUTH user password] [SETNAME name]]`
    mutating func hello(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        var rest = arguments.dropFirst()
        var (newVersion, newName) = (version, clientName)
        if let argument = rest.popFirst() {
            guard let number = argument.decimal else {
                throw CommandError("Protocol version is not an integer or out of range")
            }
            guard let known = ProtocolVersion(rawValue: number) else {
                throw CommandError("unsupported protocol version", code: "NOPROTO")
            }
            newVersion = known
        }
        while let option = rest.popFirst() {
            if option.keyword == "auth", rest.count >= 2 {
                _ = try authenticate(rest.prefix(2))
                rest = rest.dropFirst(2)
            } else if option.keyword == "setname", let name = rest.popFirst() {
                newName = try Self.name(name)
            } else {
                throw CommandError("Syntax error in HELLO option '\(option.excerpt)'")
            }
        }
        (version, clientName) = (newVersion, newName)
        return .fields([
            "server": .string("redis"), "version": .string(ServerInfo.redisVersion),
            "proto": .integer(version.rawValue), "id": .integer(id), "mode": .string("standalone"),
            "role": .string("master"), "modules": .array([]),
        ])
    }

    /// Answers like a Redis server without passwords, because a node does not authenticate clients.
    func authenticate(_ credentials: ArraySlice<ByteBuffer>) throws(CommandError) -> Reply {
        guard credentials.count <= 2 else { throw .syntax }
        guard credentials.count == 2 else {
            throw CommandError(
                "AUTH <password> called without any password configured for the default user. "
                    + "Are you sure your configuration is correct?")
        }
        guard credentials.first == ByteBuffer(string: "default") else {
            throw CommandError("invalid username-password pair or user is disabled.", code: "WRONGPASS")
        }
        return .ok
    }

    func select(_ database: ByteBuffer) throws(CommandError) -> Reply {
        guard let index = database.decimal else { throw .notAnInteger }
        guard index == 0 else { throw CommandError("DB index is out of range") }
        return .ok
    }

    mutating func quit() -> Reply {
        hasQuit = true
        return .ok
    }

    mutating func reset() -> Reply {
        (version, clientName, isInTransaction) = (.resp2, nil, false)
        return .status("RESET")
    }

    mutating func client(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        switch (arguments[1].keyword, arguments.count) {
        case ("id", 2):
            return .integer(id)
        case ("getname", 2):
            return clientName.map(Reply.string) ?? .null
        case ("setname", 3):
            clientName = try Self.name(arguments[2])
            return .ok
        case ("setinfo", 4):
            guard ["lib-name", "lib-ver"].contains(arguments[2].keyword) else {
                throw CommandError("Unrecognized option '\(arguments[2].excerpt)'")
            }
            if arguments[2].keyword == "lib-name" { isStackExchange = arguments[3].excerpt.hasPrefix("SE.Redis") }
            return .ok
        default:
            return try help(arguments, subcommands: ["id", "getname", "setname", "setinfo"])
        }
    }

    /// `COMMAND`. Without `COMMAND DOCS`, `redis-cli` shows the help that it has built in.
    func describeCommands(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        switch (arguments.dropFirst().first?.keyword, arguments.count) {
        case (nil, _), ("info", 2): .array(CommandName.allCases.map(\.entry))
        case ("info", ...64):
            .array(arguments.dropFirst(2).map { CommandName(rawValue: $0.keyword)?.entry ?? .null })
        case ("count", 2): .integer(CommandName.allCases.count)
        case ("list", 2): .array(CommandName.allCases.map { .string($0.rawValue) })
        default: try help(arguments, subcommands: ["count", "info", "list"])
        }
    }

    /// Returns the reply to the subcommand `HELP`. Throws the error for any other one that was not served.
    func help(_ arguments: [ByteBuffer], subcommands: [String]) throws(CommandError) -> Reply {
        let (command, subcommand) = (arguments[0].keyword, arguments[1].keyword)
        if subcommands.contains(subcommand) { throw .argumentCount(of: "\(command)|\(subcommand)") }
        guard subcommand == "help" else {
            throw CommandError("unknown subcommand '\(arguments[1].excerpt)'. Try \(command.uppercased()) HELP.")
        }
        let title = "\(command.uppercased()) <subcommand> [<arg> ...]. Subcommands are:"
        return .array(([title] + subcommands.map { $0.uppercased() }).map(Reply.status))
    }

    /// Returns the name that a client has chosen, or `nil` for the empty one.
    private static func name(_ argument: ByteBuffer) throws(CommandError) -> String? {
        guard argument.readableBytes <= nameByteLimit else {
            throw CommandError("a client's name has at most \(nameByteLimit) bytes")
        }
        guard argument.readableBytesView.allSatisfy((UInt8(ascii: "!")...UInt8(ascii: "~")).contains) else {
            throw CommandError("Client names cannot contain spaces, newlines or special characters.")
        }
        return argument.readableBytes == 0 ? nil : String(buffer: argument)
    }
}
