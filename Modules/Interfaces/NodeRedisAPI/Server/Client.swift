import NIOCore
import RedisCommands
import StateMachines

/// What a client has told about itself and has chosen, and the commands with which it does so.
struct Client: Sendable {
    /// The maximum length of a name, in bytes.
    private static let nameByteLimit = 1024

    /// The number of the connection, which is unique within the process.
    let id: Int
    /// The address and port that the client has connected to.
    let endpoint: Endpoint
    let origin: Endpoint
    private let connected = NIODeadline.now()
    private(set) var version = ProtocolVersion.resp2
    private(set) var database = Database.zero
    var subscriptions: (channels: Int, patterns: Int) = (0, 0)
    private(set) var name: String?
    private var library: (name: String?, version: String?)

    init(id: Int, from origin: Endpoint, to endpoint: Endpoint) {
        self.id = id
        self.origin = origin
        self.endpoint = endpoint
    }

    /// Whether the client is StackExchange.Redis, by the name of its library or by its default name.
    var isStackExchange: Bool { library.name?.hasPrefix("SE.Redis") == true || name?.contains("(SE.Redis-v") == true }

    /// The client for the log: its library, if it has named that, and its host.
    var introduction: String {
        let known = [library.name, library.version].compactMap(\.self).joined(separator: " ")
        return "a Redis client (\(known.isEmpty ? "which has not named its library" : known)) at \(origin.host)"
    }

    var isSubscriber: Bool { subscriptions != (0, 0) }

    /// The line in `CLIENT LIST`. It has the fields of Redis that are known without a cost for each command.
    var line: String {
        "id=\(id) addr=\(origin) laddr=\(endpoint) name=\(name ?? "") age=\(connected.secondsAgo) "
            + "flags=\(isSubscriber ? "P" : "N") db=\(database.number) "
            + "sub=\(subscriptions.channels) psub=\(subscriptions.patterns) user=default resp=\(version.rawValue) "
            + "lib-name=\(library.name ?? "") lib-ver=\(library.version ?? "")\n"
    }

    /// `HELLO [version [AUTH user password] [SETNAME name]]`
    mutating func hello(_ arguments: [ByteBuffer], to api: RedisAPI, at login: inout RedisLogin) throws(CommandError)
        -> Reply
    {
        var rest = arguments.dropFirst()
        var (newVersion, newName) = (version, name)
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
                try login.authenticate(rest.prefix(2))
                rest = rest.dropFirst(2)
            } else if option.keyword == "setname", let name = rest.popFirst() {
                newName = try Self.name(name)
            } else {
                throw CommandError("Syntax error in HELLO option '\(option.excerpt)'")
            }
        }
        try login.checkHello()
        (version, name) = (newVersion, newName)
        return .fields([
            "server": .string("redis"), "version": .string(ServerInfo.redisVersion),
            "proto": .integer(version.rawValue), "id": .integer(id), "mode": .string(api.mode),
            "role": .string(api.isCutOff ? "replica" : "master"), "modules": .array([]),
        ])
    }

    mutating func select(_ argument: ByteBuffer) throws(CommandError) -> Reply {
        let number = try argument.integer()
        guard (0..<Database.count).contains(number) else { throw CommandError("DB index is out of range") }
        database = Database(number: number)
        return .ok
    }

    mutating func reset() {
        (version, database, name) = (.resp2, .zero, nil)
    }

    /// `CLIENT`
    mutating func manage(_ arguments: [ByteBuffer], among all: ClientList) throws(CommandError) -> Reply {
        switch (arguments[1].keyword, arguments.count) {
        case ("id", 2):
            return .integer(id)
        case ("getname", 2):
            return name.map(Reply.string) ?? .null
        case ("setname", 3):
            name = try Self.name(arguments[2])
            return .ok
        case ("setinfo", 4):
            // A blank or a line break would begin another field of the client's line.
            let text = String(arguments[3].excerpt.map { ("!"..."~").contains($0) ? $0 : "_" })
            switch arguments[2].keyword {
            case "lib-name": library.name = text
            case "lib-ver": library.version = text
            default: throw CommandError("Unrecognized option '\(arguments[2].excerpt)'")
            }
            return .ok
        case ("info", 2):
            return .text(line)
        case ("list", _):
            return try all.reply(to: arguments[2...])
        default:
            return try CommandName.client.help(arguments)
        }
    }

    /// Returns the name that a client has chosen, or `nil` for the empty one.
    private static func name(_ argument: ByteBuffer) throws(CommandError) -> String? {
        guard argument.readableBytes <= nameByteLimit else {
            throw CommandError(.refused, "a client's name has at most \(nameByteLimit) bytes")
        }
        guard argument.readableBytesView.allSatisfy((UInt8(ascii: "!")...UInt8(ascii: "~")).contains) else {
            throw CommandError("Client names cannot contain spaces, newlines or special characters.")
        }
        return argument.readableBytes == 0 ? nil : String(buffer: argument)
    }
}
