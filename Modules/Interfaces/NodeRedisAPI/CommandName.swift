import RedisCommands

/// The commands that a node serves.
enum CommandName: String, CaseIterable {
    case get, set, setex, psetex, getset, getdel, getex, mget, mset, strlen
    case setnx, getrange, setrange, append, incr, decr, incrby, decrby, incrbyfloat
    case del, unlink, delifeq, exists, type
    case ttl, pttl, expiretime, pexpiretime, expire, pexpire, expireat, pexpireat, persist
    case siblings = "toy.siblings"
    case scan, dbsize, info
    case ping, echo, hello, auth, select, quit, reset, client, command, cluster, readonly, readwrite

    /// The number of arguments, including the name. A negative number stands for at least that many.
    var arity: Int {
        switch self {
        case .dbsize, .reset, .readonly, .readwrite: 1
        case .get, .getdel, .strlen, .type, .ttl, .pttl, .expiretime, .pexpiretime, .persist, .siblings: 2
        case .incr, .decr, .echo, .select: 2
        case .getset, .setnx, .append, .incrby, .decrby, .incrbyfloat, .delifeq: 3
        case .setex, .psetex, .getrange, .setrange: 4
        case .info, .ping, .hello, .quit, .command: -1
        case .getex, .mget, .del, .unlink, .exists, .scan, .auth, .client, .cluster: -2
        case .set, .mset, .expire, .pexpire, .expireat, .pexpireat: -3
        }
    }

    /// Whether the command reads or writes keys, in the terms of `COMMAND`; `nil` if its arguments have no key.
    private var access: String? {
        switch self {
        case .get, .mget, .getrange, .strlen, .exists, .type, .siblings: "readonly"
        case .ttl, .pttl, .expiretime, .pexpiretime: "readonly"
        case .setnx, .setrange, .append, .incr, .decr, .incrby, .decrby, .incrbyfloat, .delifeq: "write"
        case .set, .setex, .psetex, .getset, .getdel, .getex, .mset, .del, .unlink: "write"
        case .expire, .pexpire, .expireat, .pexpireat, .persist: "write"
        case .scan, .dbsize, .info, .ping, .echo, .hello, .auth, .select, .quit, .reset, .client, .command, .cluster:
            nil
        case .readonly, .readwrite: nil
        }
    }

    /// The positions of the first and the last key, and the distance between two keys.
    private var keyPositions: [Int] {
        switch self {
        case .mset: [1, -1, 2]
        case .mget, .del, .unlink, .exists: [1, -1, 1]
        default: access == nil ? [0, 0, 0] : [1, 1, 1]
        }
    }

    /// The entry in the reply to `COMMAND`. Its lists of ACL categories, tips, key specifications and subcommands are
    /// empty.
    var entry: Reply {
        var fields: [Reply] = [.string(rawValue), .integer(arity), .set(access.map { [.status($0)] } ?? [])]
        fields += keyPositions.map(Reply.integer)
        fields += repeatElement(.set([]), count: 4)
        return .array(fields)
    }
}
