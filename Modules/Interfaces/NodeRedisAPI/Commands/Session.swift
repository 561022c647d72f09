import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import StateMachines

/// The state of a connection that commands can change. It turns the arguments of each command into a ``Command``.
struct Session {
    private let api: RedisAPI
    private(set) var client: Client {
        didSet {
            router.database = client.database
            api.clients.update(client)
        }
    }
    var transaction = Transaction()
    private var router: KeyRouter
    private(set) var login: RedisLogin
    private(set) var hasQuit = false
    /// `nil` unless the connection has subscriptions.
    private(set) var subscriber: Subscriber?

    init(of client: Client, at api: RedisAPI, visitor: (any Visitor)?) {
        login = RedisLogin(of: visitor, at: api.gate)
        self.api = api
        self.client = client
        router = KeyRouter(
            valueByteLimit: api.gate.valueByteLimit, isStrict: api.configuration.isStrict, wallClock: api.wallClock,
            scriptTimeLimit: api.configuration.scriptTimeLimit)
    }

    /// Returns whether the connection is closed in place of a reply.
    func hangsUp(at arguments: [ByteBuffer]) -> Bool {
        guard api.configuration.isSentinel, subscriber == nil, let watch = api.configuration.failover else {
            return false
        }
        return SentinelCommands(at: api, watch: watch).hangsUp(at: arguments)
    }

    /// Returns what has to be done for a command. The first argument is its name.
    mutating func interpret(_ arguments: [ByteBuffer]) -> Command {
        guard login.isRequired else { return command(of: arguments) }
        do throws(CommandError) {
            try login.admit(commandNamed: arguments[0])
            let command = command(of: arguments)
            try login.check(command)
            return command
        } catch {
            if login.isShutOut { hasQuit = true }
            return .reply(.error(error.text))
        }
    }

    private mutating func command(of arguments: [ByteBuffer], hasFetchedScripts: Bool = false) -> Command {
        if api.configuration.isSentinel, !isOnlySubscriber, let watch = api.configuration.failover,
            let reply = SentinelCommands(at: api, watch: watch).reply(to: arguments, by: login)
        {
            return .reply(reply)
        }
        router.isWatching = transaction.isWatching
        let keyword = arguments[0].keyword
        guard let known = KnownCommand.named(keyword, isAtomic: isAtomic) else {
            if let refusal = Refusal(ofOmitted: keyword, isAtomic: isAtomic) { return refuse(refusal) }
            api.refusals.note(unknown: keyword, of: client)
            return reject(.unknownCommand(arguments))
        }
        guard known.accepts(argumentCount: arguments.count) else {
            guard case .other(.exec) = known else { return reject(.argumentCount(of: keyword)) }
            transaction = Transaction()
            return .reply(.error(Transaction.discarded(because: "wrong number of arguments for 'exec' command").text))
        }
        if isOnlySubscriber, let error = known.errorForSubscriber(arguments) { return reject(error) }
        if let port = api.atomic, port.isMonitored, !hasFetchedScripts, keyword != "monitor" {
            port.report(arguments, in: client.database.number, from: "\(client.origin)")
        }
        do throws(CommandError) {
            switch known {
            case .database(let command):
                do { try command.checkSubcommand(in: arguments) } catch { return reject(error) }
                guard !transaction.isOpen, let databases else { return queue(known, arguments) }
                return try databases.command(command, arguments)
            case .value(let command, let shortcut):
                if transaction.isOpen { return queue(known, arguments) }
                if shortcut == .mset, !api.configuration.runsTransactionsPerKey,
                    let refusal = Refusal(ofMSET: arguments)
                {
                    return refuse(refusal)
                }
                return try router.command(command, shortcut, arguments)
            case .other(let name):
                if !name.subcommands.isEmpty, arguments.count > 1,
                    let refusal = Refusal(ofOmitted: "\(keyword)|\(arguments[1].keyword)", isAtomic: isAtomic)
                {
                    return refuse(refusal)
                }
                let scripting = Scripting(cache: api.scripts)
                let unknown = hasFetchedScripts ? [] : scripting.unknownDigests(in: arguments, of: name)
                guard unknown.isEmpty else {
                    return scripting.fetch(unknown) { $0.command(of: arguments, hasFetchedScripts: true) }
                }
                if transaction.isOpen, !name.isNeverQueued { return queue(known, arguments) }
                return try command(name, arguments)
            }
        } catch {
            return .reply(.error(error.text))
        }
    }

    private mutating func command(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        if let databases,
            let own = try AtomicServerCommands(api: api, router: databases, client: client).command(name, arguments)
        {
            return own
        }
        return switch name {
        case .wait, .monitor, .role: throw .unknownCommand(arguments)
        case .siblings: try router.read(.siblings, of: arguments[1])
        case .memory: try memory(arguments)

        case .scan: try Scan(arguments, of: listing).command()
        case .keys: try Keyspace.keys(listing.matching(arguments[1]))
        case .randomkey: Keyspace.randomKey(listing, near: .random(in: 0 ... .max))
        case .dbsize: KeyCount(listing).command()
        case .flushdb, .flushall: try flush(name, arguments)

        case .multi: .reply(try transaction.begin())
        case .exec: try execute()
        case .discard: .reply(try transaction.discard())
        case .watch: try watch(arguments)
        case .unwatch: .reply(transaction.unwatch())

        case .eval, .evalsha, .evalReadOnly, .evalshaReadOnly: try evaluate(name, arguments)
        case .script: try Scripting(cache: api.scripts).manage(arguments, for: login.caller)

        case .publish: .query(.publish(try channels.message(arguments), then: nil))
        case .subscribe, .psubscribe: try subscribe(arguments, toPatterns: name == .psubscribe)
        case .unsubscribe, .punsubscribe:
            .query(.change(.remove(Array(arguments.dropFirst()), arePatterns: name == .punsubscribe)))
        case .pubsub: try channels.question(arguments)

        case .info: ServerInfo.command(arguments, at: api, port: client.endpoint.port, for: login.caller)
        case .time: .reply(Reply(time: api.wallClock()))
        case .config: .reply(try ServerFacts.parameters(arguments, of: api))
        case .slowlog, .latency: .reply(try ServerFacts.emptyLog(name, arguments))
        case .command: .reply(try CommandCatalogue.reply(to: arguments, isAtomic: isAtomic))
        case .cluster: try ClusterTopology.command(arguments, of: client, isEncrypted: login.isEncrypted, at: api)
        case .readonly, .readwrite: .reply(.ok)

        case .ping: .reply(try ping(arguments))
        case .echo: .reply(.bulk(arguments[1]))
        case .hello: .reply(try hello(arguments))
        case .auth: .reply(try login.authenticate(arguments.dropFirst()))
        case .select: .reply(try client.select(arguments[1]))
        case .client: .reply(try manageClient(arguments))
        case .quit: .reply(quit())
        case .reset: .reply(reset())
        }
    }

    private var isAtomic: Bool { api.atomic != nil }

    /// `nil` unless this is the atomic port.
    private var databases: DatabaseRouter? {
        api.atomic.map { DatabaseRouter(port: $0, login: login, database: client.database.number) }
    }

    // MARK: Errors

    /// Returns an error that Redis has too. As there, it makes a transaction fail.
    private mutating func reject(_ error: CommandError) -> Command {
        transaction.noteError()
        return .reply(.error(error.text))
    }

    /// Returns an error that Redis does not have. Inside a transaction it waits for `EXEC`, because a client that gets
    /// it earlier may never end the transaction.
    private mutating func refuse(_ refusal: Refusal, script: ByteBuffer? = nil) -> Command {
        guard transaction.isOpen else {
            api.refusals.note(refusal, of: client, script: script)
            return .reply(Reply(refusal.code, refusal.message))
        }
        transaction.note(refusal)
        return .reply(Transaction.queued)
    }

    // MARK: Transactions and scripts

    private mutating func queue(_ command: KnownCommand, _ arguments: [ByteBuffer]) -> Command {
        do {
            if !isAtomic {
                try login.check(queued: command, arguments, in: client.database)
            } else if login.isRequired {
                try login.check(
                    writing: DatabaseCommand.named(command.name)?.isWrite == true,
                    atomicDatabase: client.database.number)
                if case .other(.publish) = command {
                    try login.check(api.audience.operation(.publish, on: arguments[1]))
                }
            }
        } catch {
            return reject(error)
        }
        transaction.queue(command, arguments, byteLimit: api.connectionLimits.transactionBytes, isAtomic: isAtomic)
        return .reply(Transaction.queued)
    }

    private mutating func watch(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard !transaction.isOpen else { throw CommandError("WATCH inside MULTI is not allowed") }
        if let databases { return try databases.watch(arguments.dropFirst(), for: &transaction) }
        return Watching.command(for: try transaction.watch(arguments.dropFirst(), in: client.database))
    }

    private mutating func execute() throws(CommandError) -> Command {
        let ended = try transaction.end()
        if !isAtomic { try checkMessages(of: ended) }
        do throws(Refusal) {
            if let databases {
                return try databases.command(executing: ended, scripting: Scripting(cache: api.scripts)) {
                    (name, arguments) throws(CommandError) in try command(queued: name, arguments)
                }
            }
            var plan = TransactionPlan(watching: ended.watches, router: router)
            if let refusal = ended.refusal { throw refusal }
            for (command, arguments) in ended.commands {
                add(command, arguments, to: &plan)
                try plan.checkSize(memoryLimit: api.configuration.inputByteLimit)
            }
            return try plan.command(allowsAnyKeys: api.configuration.runsTransactionsPerKey)
        } catch {
            api.refusals.note(error, of: client)
            // As in Redis Cluster.
            guard error.code != .severalKeys else { throw CommandError(error.code, error.message) }
            throw Transaction.discarded(because: error.message)
        }
    }

    /// Returns a command of a transaction at the atomic port. As for a slow database, `INFO` does without the keys
    /// unless it is asked for them.
    private mutating func command(queued name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard name == .info, !arguments.contains(where: { $0.keyword == "keyspace" }) else {
            return try command(name, arguments)
        }
        let sections = ServerInfo.sections(in: arguments).filter { $0 != .keyspace }
        return .reply(ServerInfo(api: api, port: client.endpoint.port, sizes: []).reply(with: sections))
    }

    /// Throws if a transaction has a message that cannot be published, so that its writes do not go unannounced.
    private func checkMessages(of transaction: Transaction) throws(CommandError) {
        for case (.other(.publish), let arguments) in transaction.commands {
            do {
                try channels.admit(ClientOperation(.publish, of: .key(channels.message(arguments).channel)))
            } catch {
                throw Transaction.discarded(because: error.text)
            }
        }
    }

    private mutating func add(_ known: KnownCommand, _ arguments: [ByteBuffer], to plan: inout TransactionPlan) {
        do throws(CommandError) {
            switch known {
            case .value(let command, _):
                try plan.add(command, arguments)
            case .database:
                preconditionFailure("\(known.name) was queued at a port that does not have it")
            case .other(.publish):
                plan.add(try channels.message(arguments))
            case .other(let name) where name.runsScript:
                try plan.add(Scripting(cache: api.scripts).script(name, arguments), of: login.caller)
            case .other(let name):
                guard case .reply(let reply) = try command(name, arguments) else {
                    preconditionFailure("\(name) was queued, and has no immediate reply")
                }
                plan.add(reply)
            }
        } catch {
            plan.add(.error(error.text))
        }
    }

    private mutating func evaluate(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let script = try Scripting(cache: api.scripts).script(name, arguments)
        if let databases { return databases.command(running: script, arguments) }
        guard !script.hasSeveralKeys else { return refuse(.scriptWithSeveralKeys, script: script.source) }
        return try router.command(running: script, publishingTo: script.channels(for: login.caller))
    }

    // MARK: Channels

    private var channels: ChannelCommands {
        ChannelCommands(api: api, caller: login.caller, database: client.database.number)
    }

    /// Whether the client could not tell the replies to most commands from messages.
    private var isOnlySubscriber: Bool { subscriber != nil && client.version == .resp2 }

    private mutating func subscribe(_ arguments: [ByteBuffer], toPatterns: Bool) throws(CommandError) -> Command {
        let topics = try channels.topics(arguments, arePatterns: toPatterns)
        return !isAtomic && topics.contains(where: \.isOfNotifications)
            ? refuse(.notifications) : .query(.change(.add(topics)))
    }

    /// Notes that the connection's subscriptions have changed.
    mutating func update(_ subscriber: Subscriber) {
        if subscriber.count == 0 { subscriber.end() }
        self.subscriber = subscriber.count > 0 ? subscriber : nil
        client.subscriptions = (subscriber.channelCount, subscriber.patternCount)
    }

    mutating func endSubscriptions() {
        guard let subscriber else { return }
        subscriber.end()
        update(subscriber)
    }

    // MARK: Other commands

    private var listing: Listing { Listing(of: client.database, options: router.readOptions) }

    /// `FLUSHDB [ASYNC | SYNC]`, `FLUSHALL [ASYNC | SYNC]`
    private mutating func flush(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard arguments.count == 1 || arguments.count == 2 && ["async", "sync"].contains(arguments[1].keyword) else {
            throw .syntax
        }
        guard api.configuration.flushesAll || name == .flushdb && client.database != .zero else {
            return refuse(
                Refusal(
                    name == .flushdb ? "FLUSHDB in database 0" : "FLUSHALL",
                    because: "it would delete the keys of HTTP and Swift clients too. "
                        + "Use a database from 1 to 15, or start the nodes with --redis-flush all"))
        }
        let doomed = name == .flushdb ? listing : Listing(of: nil, options: router.readOptions)
        // Otherwise it would delete the keys that the token may write, and fail at the first other one.
        try login.check(ClientOperation(.delete, of: doomed.keys))
        return Keyspace.flush(doomed, by: router.deletion)
    }

    /// `MEMORY USAGE key [SAMPLES count]`
    private func memory(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard arguments.count >= 3, arguments[1].keyword == "usage" else {
            return .reply(try CommandName.memory.help(arguments))
        }
        guard arguments.count == 3 || arguments.count == 5 && arguments[3].keyword == "samples" else { throw .syntax }
        if arguments.count == 5 { _ = try arguments[4].integer() }
        return try router.read(.size(ofKey: arguments[2].readableBytes), of: arguments[2])
    }

    private mutating func hello(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        var greeted: Client = client
        let reply: Reply = try greeted.hello(arguments, to: api, at: &login)
        client = greeted
        return reply
    }

    private mutating func manageClient(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        if arguments[1].keyword == "list" { try login.check(ClientOperation(.connections)) }
        return try client.manage(arguments, among: api.clients)
    }

    private func ping(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        guard arguments.count <= 2 else { throw .argumentCount(of: "ping") }
        if isOnlySubscriber { return .array([.string("pong"), .bulk(arguments.dropFirst().first ?? ByteBuffer())]) }
        return arguments.count == 2 ? .bulk(arguments[1]) : .status("PONG")
    }

    private mutating func quit() -> Reply {
        hasQuit = true
        return .ok
    }

    private mutating func reset() -> Reply {
        endSubscriptions()
        client.reset()
        login.logOut()
        transaction = Transaction()
        return .status("RESET")
    }
}
