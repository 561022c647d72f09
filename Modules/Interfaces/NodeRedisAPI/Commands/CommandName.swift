/// The commands that a node serves besides the `ValueCommand`s.
enum CommandName: String, CaseIterable {
    case siblings = "toy.siblings"
    case scan, keys, randomkey, dbsize, flushdb, flushall
    case multi, exec, discard, watch, unwatch
    case eval, evalsha, script
    case evalReadOnly = "eval_ro"
    case evalshaReadOnly = "evalsha_ro"
    case info, time, config, memory, slowlog, latency, command
    case ping, echo, hello, auth, select, quit, reset, client
    case cluster, readonly, readwrite
    case publish, subscribe, unsubscribe, psubscribe, punsubscribe, pubsub
    /// Only at the atomic port.
    case wait, monitor, role

    /// The number of arguments, including the name. A negative number stands for at least that many.
    var arity: Int {
        switch self {
        case .randomkey, .dbsize, .multi, .exec, .discard, .unwatch, .time, .reset, .readonly, .readwrite, .monitor,
            .role:
            1
        case .siblings, .keys, .echo, .select: 2
        case .publish, .wait: 3
        case .flushdb, .flushall, .info, .command, .ping, .hello, .quit, .unsubscribe, .punsubscribe: -1
        case .scan, .watch, .script, .config, .memory, .slowlog, .latency, .auth, .client, .cluster: -2
        case .subscribe, .psubscribe, .pubsub: -2
        case .eval, .evalsha, .evalReadOnly, .evalshaReadOnly: -3
        }
    }

    /// The group, as in `COMMAND DOCS`.
    var group: String {
        switch self {
        case .siblings, .scan, .keys, .randomkey, .wait: "generic"
        case .multi, .exec, .discard, .watch, .unwatch: "transactions"
        case .eval, .evalsha, .evalReadOnly, .evalshaReadOnly, .script: "scripting"
        case .dbsize, .flushdb, .flushall, .info, .time, .config, .memory, .slowlog, .latency, .command, .monitor,
            .role:
            "server"
        case .ping, .echo, .hello, .auth, .select, .quit, .reset, .client: "connection"
        case .cluster, .readonly, .readwrite: "cluster"
        case .publish, .subscribe, .unsubscribe, .psubscribe, .punsubscribe, .pubsub: "pubsub"
        }
    }

    /// The subcommands that are served.
    var subcommands: [String] {
        switch self {
        case .script: ["exists", "flush", "kill", "load"]
        case .config: ["get"]
        case .memory: ["usage"]
        case .slowlog: ["get", "len", "reset"]
        case .latency: ["histogram", "history", "latest", "reset"]
        case .command: ["count", "docs", "getkeys", "info", "list"]
        case .client: ["getname", "id", "info", "list", "setinfo", "setname"]
        case .cluster: ["info", "keyslot", "myid", "nodes", "shards", "slots"]
        case .pubsub: ["channels", "numpat", "numsub"]
        default: []
        }
    }

    /// Whether the command runs a script.
    var runsScript: Bool { group == "scripting" && self != .script }

    /// Whether the command runs at once although it follows `MULTI`.
    var isNeverQueued: Bool { [.multi, .exec, .discard, .watch, .quit, .reset].contains(self) }

    /// Whether a client of RESP2 may send the command while it has subscriptions.
    var isForSubscribers: Bool {
        [.subscribe, .unsubscribe, .psubscribe, .punsubscribe, .ping, .quit, .reset].contains(self)
    }

    /// Whether the reply is known at once and nothing changes, so that a transaction can have it.
    var isImmediate: Bool { [.ping, .echo, .time, .unwatch, .config].contains(self) }

    /// Whether a transaction at the atomic port can have it too, in the forms that need no other node.
    var isImmediateAtAtomicPort: Bool { [.select, .wait, .role, .info, .command, .script].contains(self) }
}
