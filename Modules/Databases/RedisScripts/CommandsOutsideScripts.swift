import RedisCommands
import StateMachines

/// What a script at the atomic port gets for a command that it cannot run.
enum CommandsOutsideScripts {
    static let notAllowed: Reply = .error("ERR This Redis command is not allowed from script")
    static let unknown: Reply = .error("ERR Unknown Redis command called from script")
    /// The commands of a database that Redis keeps from scripts.
    static let blocking: Set<String> = ["blpop", "brpop", "blmove", "brpoplpush", "bzpopmin", "bzpopmax"]
    /// Those that Redis does not allow in a script either.
    private static let forbidden: [Substring] = """
        acl auth bgrewriteaof bgsave client config debug discard eval eval_ro evalsha evalsha_ro exec failover fcall \
        fcall_ro function hello latency module monitor multi psubscribe psync punsubscribe quit replconf replicaof \
        reset role save script shutdown slaveof ssubscribe subscribe sunsubscribe sync unsubscribe unwatch wait watch
        """.split(separator: " ")
    /// Those that Redis would run. The script does not expect to stop there, so it must have no effect.
    private static let missing: [Substring] = """
        cluster command flushall lastsave lolwut migrate move pubsub slowlog spublish swapdb
        """.split(separator: " ")
    /// The sections of `INFO` that are the same at each node. A script does not run at its client's node.
    private static let facts: [(section: String, text: String)] = [
        ("server", "# Server\r\nredis_version:\(RedisInterpreter.redisVersion)\r\nredis_mode:standalone\r\n"),
        ("replication", "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n"),
        ("cluster", "# Cluster\r\ncluster_enabled:0\r\n"),
    ]

    static func reply(to arguments: [ByteBuffer]) throws(ScriptFailure) -> Reply {
        let name = arguments[0].keyword
        if name == "info" { return try info(Set(arguments.dropFirst().map(\.keyword))) }
        guard !missing.contains(name[...]) else {
            throw .refused("a script cannot call \(name.uppercased()), because it has only the keys of its database")
        }
        return forbidden.contains(name[...])
            ? notAllowed
            : unknown
    }

    private static func info(_ sections: Set<String>) throws(ScriptFailure) -> Reply {
        let chosen = facts.filter { sections.isEmpty || sections.contains($0.section) }
        guard chosen.count >= sections.count else {
            throw .refused("in a script, INFO has only the sections server, replication and cluster")
        }
        return .text(chosen.map(\.text).joined(separator: "\r\n"))
    }
}
