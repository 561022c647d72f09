import ConnectionAdmission
import NIOCore
import RedisCommands

/// The answers to what tools ask about a server, as far as the terms of Redis fit a node.
enum ServerFacts {
    /// `CONFIG GET pattern [pattern …]`
    static func parameters(_ arguments: [ByteBuffer], of api: RedisAPI, overriding own: [String: String] = [:])
        throws(CommandError) -> Reply
    {
        guard arguments[1].keyword == "get", arguments.count > 2 else { return try CommandName.config.help(arguments) }
        let parameters: KeyValuePairs = [
            "databases": "\(Database.count)", "maxclients": "\(api.connections.limit)",
            "timeout": "\(api.configuration.idleTimeout.components.seconds)",
            "proto-max-bulk-len": "\(api.configuration.commandByteLimit)",
            "maxmemory": "0", "maxmemory-policy": api.configuration.memoryPolicy,
            "save": "", "appendonly": api.configuration.isOnDisk ? "yes" : "no",
            "notify-keyspace-events": "",
            "slowlog-log-slower-than": "-1", "latency-monitor-threshold": "0", "latency-tracking": "no",
        ]
        let patterns = arguments[2...].prefix(256).compactMap { GlobPattern(Array($0.excerpt.lowercased().utf8)) }
        let all = parameters.filter { own[$0.key] == nil } + own.sorted { $0.key < $1.key }
        let chosen = all.filter { name, _ in patterns.contains { $0.matches(ByteBuffer(string: name)) } }
        return .map(chosen.flatMap { [.string($0.key), .string($0.value)] })
    }

    /// `SLOWLOG` and `LATENCY`, as a Redis answers them if they are switched off. The ``parameters`` say that they are.
    static func emptyLog(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        switch (name, arguments[1].keyword, arguments.count) {
        case (.slowlog, "get", ...3), (.latency, "latest", 2), (.latency, "history", 3): .array([])
        case (.slowlog, "len", 2), (.latency, "reset", _): .integer(0)
        case (.slowlog, "reset", 2): .ok
        case (.latency, "histogram", _): .map([])
        default: try name.help(arguments)
        }
    }
}
