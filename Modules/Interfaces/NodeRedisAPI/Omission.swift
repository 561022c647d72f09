import RedisCommands

/// A group of commands that Redis has, and that are left out here for the same reason.
enum Omission: CaseIterable {
    case severalKeys, bits, transactions, scripts, collections, messaging, wholeKeyspace, administration

    /// Why the commands are left out, and what to do instead.
    var reason: String {
        switch self {
        case .severalKeys:
            "Toystore changes only one key atomically. Send a command for each key"
        case .bits:
            "Toystore has no commands for bits. Use GETRANGE and SETRANGE"
        case .transactions:
            "Toystore has no transactions. Send a pipeline without MULTI (in redis-py: transaction=False)"
        case .scripts:
            "Toystore runs no scripts. Count with INCR, and lock with SET NX, SET IFEQ and DELIFEQ"
        case .collections:
            "Toystore stores only strings. Encode the collection as one value, or use a key for each element"
        case .messaging:
            "Toystore does not pass messages between clients"
        case .wholeKeyspace:
            "it would cover the data of all nodes at once. Use SCAN, and DEL for the keys that it returns"
        case .administration:
            "Toystore is configured and operated through toystore-node and toystore. See their --help"
        }
    }

    private var commands: String {
        switch self {
        case .severalKeys: "msetnx rename renamenx"
        case .bits: "setbit bitfield bitop"
        case .transactions: "multi exec discard watch unwatch"
        case .scripts: "eval evalsha eval_ro evalsha_ro script function fcall fcall_ro"
        case .collections:
            """
            hset hsetnx hmset hget hmget hgetall hdel hexists hincrby hkeys hvals hlen hscan \
            lpush rpush lpop rpop blpop brpop lrange llen lindex lset lrem ltrim lmove \
            sadd srem spop smembers sismember scard sscan sinter sunion sdiff \
            zadd zrem zrange zrangebyscore zrevrange zscore zrank zcard zincrby zpopmin zscan \
            xadd xread xreadgroup xrange xlen xgroup pfadd pfcount geoadd geosearch
            """
        case .messaging: "publish subscribe psubscribe ssubscribe spublish pubsub"
        case .wholeKeyspace: "keys flushall flushdb randomkey swapdb"
        case .administration:
            "config save bgsave bgrewriteaof shutdown replicaof slaveof sync psync failover wait monitor debug acl"
        }
    }

    /// The group of each command, by its name in lower case.
    static let byCommand = Dictionary(
        uniqueKeysWithValues: allCases.flatMap { group in
            group.commands.split(separator: " ").map { (String($0), group) }
        })
}

extension CommandError {
    /// Creates the error for a command or an option that Redis has, and that is left out here.
    static func unsupported(_ name: String, _ omission: Omission) -> CommandError {
        CommandError("\(name.uppercased()) is not supported: \(omission.reason)")
    }
}
