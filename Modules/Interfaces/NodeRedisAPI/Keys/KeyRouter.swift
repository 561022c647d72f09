import Causality
import Coordinator
import NIOCore
import RedisCommands

/// Chooses the requests for the commands that name keys.
///
/// As a rule, a read runs on the result of a get, and a write is a program. A ``Shortcut`` is an exception. All keys
/// are checked first, so a command with an invalid one writes nothing.
struct KeyRouter {
    /// The commands that have several keys, that are plain writes, or that are common enough to do without a
    /// program.
    enum Shortcut: String {
        case get, mget, exists, touch
        case set, setex, psetex, mset
        case del, unlink, getset, getdel, getex, expire, pexpire, expireat, pexpireat, persist
    }

    let valueByteLimit: Int
    /// Whether every write is atomic, and every read strict.
    let isStrict: Bool
    /// Returns the time in milliseconds since 1970.
    let wallClock: @Sendable () -> UInt64
    let scriptTimeLimit: Duration
    var database = Database.zero
    /// Whether the client watches keys. Its reads are then strict, because they must not be older than its `WATCH`.
    var isWatching = false

    /// The options of reads and listings.
    var readOptions: RequestOptions {
        isStrict || isWatching ? RequestOptions(read: .quorum, sloppy: false) : RequestOptions()
    }

    /// What `DEL` does with a key. Usually the node answers this atomic delete like a get, and the ``KeyOperation``
    /// then puts a tombstone. It stays atomic only if the key has had an atomic write, or the node is strict.
    var deletion: Update { Update(.delete, returning: .integer, needsVote: !isStrict) }

    /// The maximum size of a program, in bytes. It has room for a value and the one that it is compared with.
    var programByteLimit: Int { 2 * valueByteLimit + 1 << 20 }

    func command(_ command: ValueCommand, _ shortcut: Shortcut?, _ arguments: [ByteBuffer]) throws(CommandError)
        -> Command
    {
        let key = arguments[1]
        return switch shortcut {
        case nil where command.isWrite: try program(arguments)
        case nil: try read(.command(command, arguments), of: key)
        case .get: try read(.string(rejectsCollections: true), of: key)
        case .mget: try read(.string(rejectsCollections: false), ofEach: arguments, as: .array)
        case .exists, .touch: try read(.command(command, Array(arguments[...1])), ofEach: arguments, as: .sum)

        case .set: try set(arguments)
        case .setex: try setExpiring(arguments, as: command.name, .ex)
        case .psetex: try setExpiring(arguments, as: command.name, .px)
        case .mset: try setSeveral(arguments)

        case .del, .unlink: try each(of: arguments, as: .sum) { [deletion] in KeyOperation(applying: deletion, to: $0) }
        case .getset: try update(key, .set(value(arguments[2]), contentType: "", .never), returning: .oldValue)
        case .getdel: try update(key, .delete, returning: .oldValue)
        case .getex: try getAndExpire(arguments, as: command)
        case .expire: try expire(arguments, as: command.name, .ex)
        case .pexpire: try expire(arguments, as: command.name, .px)
        case .expireat: try expire(arguments, as: command.name, .exat)
        case .pexpireat: try expire(arguments, as: command.name, .pxat)
        case .persist: try update(key, .expire(.never), returning: .changed)
        }
    }

    /// Returns the command that reads a key.
    func read(_ reading: Reading, of name: ByteBuffer) throws(CommandError) -> Command {
        .keys([KeyOperation(reading: reading, of: try database.key(named: name), options: readOptions)], .any)
    }

    /// Returns the command that runs a script with at most one key.
    func command(running script: Program.Script, publishingTo channels: [ByteBuffer]?) throws(CommandError) -> Command {
        let program = Program([.script(script)], publishingTo: channels)
        let finish: (Reply) -> Command = {
            channels == nil ? .reply($0.onlyElement) : Publications.following(script: $0)
        }
        guard let name = script.keys.first else { return .query(.evaluate(program, then: finish)) }
        let (bytes, key) = (try encoded(program), try database.key(named: name))
        let operation = KeyOperation(
            running: bytes, on: key, as: channels == nil ? .script : .scriptWithMessages,
            kind: OperationOrder.Kind(script))
        return .keys([operation], channels == nil ? .any : .followed { finish($0[0]) })
    }

    /// Returns the bytes of a program. Throws if they are too many.
    func encoded(_ program: Program) throws(CommandError) -> ByteBuffer {
        let bytes = program.encoded()
        guard bytes.readableBytes <= programByteLimit else {
            throw CommandError(
                .refused,
                "the arguments for one key have \(bytes.readableBytes) bytes, and the limit is \(programByteLimit) "
                    + "(twice --max-value-size, and 1 MiB)")
        }
        return bytes
    }

    private func program(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let key = try database.key(named: arguments[1])
        let (bytes, kind) = (try encoded(Program([.command(arguments)])), OperationOrder.Kind(ofWrite: arguments))
        return .keys([KeyOperation(running: bytes, on: key, as: .command, kind: kind)], .any)
    }

    /// Returns the command that reads the keys in all arguments after the name.
    private func read(
        _ reading: Reading, ofEach arguments: [ByteBuffer], as combination: Command.Combination
    ) throws(CommandError) -> Command {
        try each(of: arguments, as: combination) { KeyOperation(reading: reading, of: $0, options: readOptions) }
    }

    /// Returns the command that changes a key atomically.
    private func update(
        _ name: ByteBuffer, _ change: AtomicOperation.Change, returning output: Update.Output
    ) throws(CommandError) -> Command {
        let update = Update(change, returning: output)
        return .keys([KeyOperation(applying: update, to: try database.key(named: name))], .any)
    }

    /// `SET key value [option …]`
    private func set(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard arguments.count > 3 else { return try overwrite(arguments[1], with: arguments[2], expiry: .never) }
        let options = try SetOptions(arguments.dropFirst(3))
        let keepsExpiry = options.expiry.hasAlternative
        let expiry = try options.expiry.expiry(of: "set", at: wallClock()) ?? .never
        let isPlain = !keepsExpiry && options.condition == .always && !options.returnsOldValue
        if isPlain { return try overwrite(arguments[1], with: arguments[2], expiry: expiry) }
        let change = AtomicOperation.Change.set(try value(arguments[2]), contentType: "", keepsExpiry ? nil : expiry)
        guard options.condition == .always else { return try program(arguments) }
        return try update(arguments[1], change, returning: options.returnsOldValue ? .oldValue : .ok)
    }

    /// `SETEX key seconds value`, `PSETEX key milliseconds value`
    private func setExpiring(_ arguments: [ByteBuffer], as name: String, _ format: ExpiryFormat) throws(CommandError)
        -> Command
    {
        let expiry = try format.expiry(arguments[2], of: name, at: wallClock())
        return try overwrite(arguments[1], with: arguments[3], expiry: expiry)
    }

    private func overwrite(_ name: ByteBuffer, with bytes: ByteBuffer, expiry: Expiry) throws(CommandError) -> Command {
        .keys([try write(bytes, to: name, expiry: expiry)], .any)
    }

    /// `MSET key value [key value …]`
    private func setSeveral(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard !arguments.count.isMultiple(of: 2) else { throw .argumentCount(of: "mset") }
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count / 2)
        for index in stride(from: 1, to: arguments.count, by: 2) {
            operations.append(try write(arguments[index + 1], to: arguments[index], expiry: .never))
        }
        return .keys(operations, .any)
    }

    /// `GETEX key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]`
    private func getAndExpire(_ arguments: [ByteBuffer], as command: ValueCommand) throws(CommandError) -> Command {
        var options = ExpiryOptions(alternative: "persist")
        var rest = arguments.dropFirst(2)
        while let option = rest.popFirst()?.keyword {
            try options.read(option, from: &rest)
        }
        // An invalid time is an error only if the key has a string.
        guard let expiry = options.hasAlternative ? .never : try? options.expiry(of: "getex", at: wallClock()) else {
            return try read(.command(command, arguments), of: arguments[1])
        }
        return try update(arguments[1], .expire(expiry), returning: .oldValue)
    }

    /// `EXPIRE key seconds [condition …]`, and its variants
    private func expire(_ arguments: [ByteBuffer], as name: String, _ format: ExpiryFormat) throws(CommandError)
        -> Command
    {
        guard arguments.count == 3 else { return try program(arguments) }
        let expiry = try format.expiry(arguments[2], of: name, at: wallClock())
        return try update(arguments[1], .expire(expiry), returning: .changed)
    }

    /// Returns an argument if it is not too large for a value.
    func value(_ argument: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard argument.readableBytes <= valueByteLimit else {
            throw CommandError(
                .refused,
                "the value has \(argument.readableBytes) bytes, and the limit is \(valueByteLimit) (--max-value-size)")
        }
        return argument
    }

    /// Returns the operation that writes a value whatever the key has: a plain write, unless the node is strict.
    private func write(_ bytes: ByteBuffer, to name: ByteBuffer, expiry: Expiry) throws(CommandError) -> KeyOperation {
        let (value, key) = (try value(bytes), try database.key(named: name))
        guard isStrict else { return KeyOperation(writing: value, to: key, expiry: expiry) }
        return KeyOperation(
            applying: Update(.set(value, contentType: "", expiry), returning: .ok), to: key)
    }

    private func each(
        of arguments: [ByteBuffer], as combination: Command.Combination, _ operation: (ByteBuffer) -> KeyOperation
    ) throws(CommandError) -> Command {
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count - 1)
        for name in arguments.dropFirst() { operations.append(operation(try database.key(named: name))) }
        return .keys(operations, combination)
    }
}

extension OperationOrder.Kind {
    /// Creates the kind of a command that writes, and runs as a program.
    init(ofWrite arguments: [ByteBuffer]) {
        let name = arguments[0].keyword
        self =
            switch KeyRouter.Shortcut(rawValue: name) {
            case .expire, .pexpire, .expireat, .pexpireat, .persist, .getex: .expiry
            default: .atomic(name)
            }
    }

    init(_ script: Program.Script) {
        self = script.isReadOnly ? .read : .script(script.source)
    }
}
