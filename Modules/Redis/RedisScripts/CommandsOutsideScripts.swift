import RedisCommands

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
        cluster command flushall info lastsave lolwut migrate move pubsub slowlog spublish swapdb
        """.split(separator: " ")

    static func reply(to name: String) throws(ScriptFailure) -> Reply {
        guard !missing.contains(name[...]) else {
            throw .refused("a script cannot call \(name.uppercased()), because it has only the keys of its database")
        }
        return forbidden.contains(name[...])
            ? notAllowed
            : unknown
    }
}
