import StateMachines

/// A command of the atomic port, as a function of a whole database. Each ``ValueCommand`` is one too.
package struct DatabaseCommand: Sendable {
    /// What a command does. An error that Redis has too is thrown only before any change.
    typealias Function = @Sendable (DatabaseCall) throws -> Reply
    /// The positions of the first and the last key, and the distance between two; 0 if they are not fixed.
    package typealias KeyPositions = (first: Int, last: Int, step: Int)

    package let name: String
    /// The number of arguments, including the name. A negative number stands for at least that many.
    package let arity: Int
    package let isWrite: Bool
    package let keys: KeyPositions
    package private(set) var group: ValueCommand.Group = .generic
    /// The name of its changes in keyspace notifications.
    private(set) var event: String
    let function: Function
    /// The arity of each subcommand.
    private var subcommands: [String: Int] = [:]
    private var timeout: (@Sendable ([ByteBuffer]) throws -> Duration?)?

    package static let all: [DatabaseCommand] =
        ValueCommand.all.map(sharing)
        + own.flatMap { group, commands in
            commands.map { command in
                var placed: DatabaseCommand = command
                placed.group = group
                return placed
            }
        }

    private static let own: [(ValueCommand.Group, [DatabaseCommand])] = [
        (.generic, KeyspaceCommands.all + SortCommand.all), (.server, NestedCommands.all),
        (.string, SeveralStrings.all),
        (.list, PopCommands.ofLists), (.set, SetAlgebra.ofSets),
        (.sortedSet, SetAlgebra.ofSortedSets + PopCommands.ofSortedSets),
        (.stream, StreamCommands.all + StreamReads.all + ConsumerCommands.all + ClaimCommands.all + StreamInfo.all),
        (.hyperloglog, HyperLogLog.commands), (.geo, GeoCommands.all),
    ]

    private static let byName: [String: DatabaseCommand] = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    /// The events that are not named after their commands.
    private static let events: [String: String] = [
        "setex": "set", "psetex": "set", "setnx": "set", "getset": "set", "bitop": "set", "incr": "incrby",
        "decr": "incrby",
        "decrby": "incrby", "bitfield": "setbit", "hmset": "hset", "hsetnx": "hset", "lpushx": "lpush",
        "rpushx": "rpush",
        "pfmerge": "pfadd", "sort": "sortstore", "georadius": "georadiusstore", "georadiusbymember": "georadiusstore",
    ]

    /// Returns the command with a name in lower case.
    package static func named(_ keyword: String) -> DatabaseCommand? { byName[keyword] }

    static func read(_ name: String, _ arity: Int, keys: KeyPositions = (1, 1, 1), _ function: @escaping Function)
        -> Self
    {
        Self(name: name, arity: arity, isWrite: false, keys: keys, event: name, function: function)
    }

    static func write(_ name: String, _ arity: Int, keys: KeyPositions = (1, 1, 1), _ function: @escaping Function)
        -> Self
    {
        Self(name: name, arity: arity, isWrite: true, keys: keys, event: events[name] ?? name, function: function)
    }

    private static func sharing(_ shared: ValueCommand) -> Self {
        Self(
            name: shared.name, arity: shared.arity, isWrite: shared.isWrite,
            keys: shared.keyStep > 0 ? (1, -1, shared.keyStep) : (1, 1, 1),
            group: shared.group, event: events[shared.name] ?? shared.name,
            function: { call in
                guard (call.arguments.count - 1).isMultiple(of: max(shared.keyStep, 1)) else {
                    throw CommandError.argumentCount(of: call.name)
                }
                return try shared.function(call.invocation(call.arguments))
            })
    }

    /// Returns the command as one that may wait, for as long as a function finds in its arguments.
    func blocking(for timeout: @escaping @Sendable ([ByteBuffer]) throws -> Duration?) -> Self {
        var command: Self = self
        command.timeout = timeout
        return command
    }

    /// Returns the command as one with subcommands, of these arities. It answers `HELP` itself.
    func with(subcommands: [String: Int]) -> Self {
        var command: Self = Self(
            name: name, arity: arity, isWrite: isWrite, keys: keys, event: event,
            function: { call in
                Self.fits(subcommands[call[1].keyword], call.arguments.count)
                    ? try function(call) : try Reply(helpFor: name, subcommands.keys.sorted(), call.arguments)
            })
        command.subcommands = subcommands
        return command
    }

    /// Throws for an unknown subcommand, or for the number of its arguments.
    package func checkSubcommand(in arguments: [ByteBuffer]) throws(CommandError) {
        guard !subcommands.isEmpty, !Self.fits(subcommands[arguments[1].keyword], arguments.count) else { return }
        _ = try Reply(helpFor: name, Array(subcommands.keys), arguments)
    }

    /// Whether it has keys besides those at the fixed positions.
    package var hasMovableKeys: Bool {
        keys.step == 0 && group != .generic && group != .server
            || ["sort", "georadius", "georadiusbymember", "zunionstore", "zinterstore", "zdiffstore"].contains(name)
    }

    /// Returns how long a call may wait; `nil` if it does not.
    package func patience(_ arguments: [ByteBuffer]) -> Duration? { try? timeout?(arguments) }

    /// Returns whether the command takes a number of arguments, including its name.
    package func accepts(argumentCount count: Int) -> Bool { Self.fits(arity, count) }

    private static func fits(_ arity: Int?, _ count: Int) -> Bool {
        arity.map { $0 < 0 ? count >= -$0 : count == $0 } ?? false
    }
}
