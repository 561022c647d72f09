/// A group of commands that Redis has, and that are left out here for the same reason.
enum Omission: CaseIterable {
    case severalKeys, blocking, streams, otherTypes, functions, shardChannels, tracking, insides, administration
    /// Those of ``severalKeys`` that the atomic port lacks too.
    case acrossDatabases

    /// The end of a reason for what the atomic port has.
    static let atomicPort: String = ", or use the atomic port (--redis-atomic-port)"

    /// Why the commands are left out, and what to do instead.
    var reason: String {
        switch self {
        case .severalKeys:
            "this port reads or changes only one key atomically. Send a command for each key"
        case .blocking:
            "this port has no commands that wait for a value. Poll with the one that does not wait, such as LPOP"
        case .streams:
            "this port has no streams, because it rewrites the whole value for each change. Keep a short list"
        case .otherTypes:
            "this port has only strings, hashes, lists, sets and sorted sets. Do the rest in the application"
        case .acrossDatabases:
            "each database has its own owners, so a command, a script or a transaction has only one"
        case .functions:
            "Toystore neither stores functions nor debugs scripts. Send the script with EVAL"
        case .shardChannels:
            "Toystore passes every message to all nodes. Use PUBLISH and SUBSCRIBE"
        case .tracking:
            "Toystore does not track which keys a client has read. Turn off the client's cache "
                + "(in rueidis: DisableCache, and ForceSingleClient for commands with several keys)"
        case .insides:
            "Toystore does not store values in the formats of Redis. Copy them with DUMP and RESTORE"
        case .administration:
            "Toystore is configured and operated through toystore-node and toystore. See their --help"
        }
    }

    private var commands: String {
        switch self {
        case .severalKeys:
            """
            msetnx rename renamenx copy move swapdb lcs bitop lmove rpoplpush lmpop \
            smove sinter sintercard sinterstore sunion sunionstore sdiff sdiffstore \
            zinter zintercard zinterstore zunion zunionstore zdiff zdiffstore zrangestore zmpop
            """
        case .acrossDatabases: ""
        case .blocking: "blpop brpop blmove brpoplpush blmpop bzpopmin bzpopmax bzmpop"
        case .streams:
            """
            xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim
            """
        case .otherTypes:
            """
            pfadd pfcount pfmerge geoadd geodist geohash geopos georadius georadius_ro georadiusbymember \
            georadiusbymember_ro geosearch geosearchstore sort sort_ro
            """
        case .functions: "function fcall fcall_ro script|debug"
        case .shardChannels: "spublish ssubscribe sunsubscribe pubsub|shardchannels pubsub|shardnumsub"
        case .tracking: "client|tracking"
        case .insides: "migrate object memory|stats memory|doctor"
        case .administration:
            """
            save bgsave bgrewriteaof lastsave shutdown replicaof slaveof sync psync role failover wait monitor debug \
            acl module config|set config|rewrite config|resetstat client|kill client|pause client|unpause
            """
        }
    }

    /// The group of each command, by its name in lower case. That of a subcommand is as in `config|set`.
    static let byCommand = Dictionary(
        uniqueKeysWithValues: allCases.flatMap { group in
            group.commands.split(separator: " ").map { (String($0), group) }
        })
}

/// The reason why a node does not do something that Redis does.
struct Refusal: Error, Equatable {
    /// What is refused. It never quotes a key or a value, because it is logged.
    let subject: String
    let reason: String
    let code: ErrorCode

    init(_ subject: String, because reason: String, code: ErrorCode = .refused) {
        self.subject = subject
        self.reason = reason
        self.code = code
    }

    /// Creates the refusal of a command or a subcommand, or returns `nil` if that is not an ``Omission``.
    init?(ofOmitted name: String, isAtomic: Bool = false) {
        guard var omission = Omission.byCommand[name], !isAtomic || name != "config|set" else { return nil }
        if isAtomic, omission == .severalKeys { omission = .acrossDatabases }
        let wayOut: String = KnownCommand.named(name, isAtomic: true) == nil ? "" : Omission.atomicPort
        let subject = name.uppercased().split(separator: "|").joined(separator: " ")
        self.init(subject, because: omission.reason + wayOut, code: omission == .severalKeys ? .severalKeys : .refused)
    }

    init(insideTransaction name: String) {
        self.init(
            "\(name.uppercased()) inside MULTI",
            because: "a transaction has only commands for keys, and scripts. Send it before MULTI or after EXEC")
    }

    var message: String { "\(subject) is not supported: \(reason)" }
}
