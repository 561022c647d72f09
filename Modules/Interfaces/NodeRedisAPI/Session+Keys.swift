import Causality
import Coordinator
import NIOCore
import RedisCommands

// The commands that name keys. All arguments are checked first, so an invalid command writes nothing.
extension Session {
    /// The options of reads and listings.
    var readOptions: RequestOptions { isStrict ? RequestOptions(read: .quorum, sloppy: false) : RequestOptions() }

    /// Returns the command that reads a key.
    func read(_ property: KeyProperty, of key: ByteBuffer) throws(CommandError) -> Command {
        .keys([KeyOperation(reading: property, of: try self.key(key), options: readOptions)], .any)
    }

    /// Returns the command that reads the keys in all arguments after the name.
    func read(
        _ property: KeyProperty, ofEach arguments: [ByteBuffer], as combination: Command.Combination
    ) throws(CommandError) -> Command {
        try each(of: arguments, as: combination) { KeyOperation(reading: property, of: $0, options: readOptions) }
    }

    /// Returns the command that changes a key atomically. A strict session, or a condition, rules out the fallback.
    func update(
        _ key: ByteBuffer, _ change: AtomicOperation.Change, if condition: AtomicOperation.Condition = .always,
        returning output: Update.Output, fallback: AtomicOperation.Fallback = .never
    ) throws(CommandError) -> Command {
        let update = Update(change, if: condition, returning: output, fallback: isStrict ? .never : fallback)
        return .keys([KeyOperation(applying: update, to: try self.key(key))], .any)
    }

    /// `DEL key [key …]`
    func delete(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let update = Update(.delete, if: .always, returning: .integer, fallback: isStrict ? .never : .withoutVote)
        return try each(of: arguments, as: .sum) { KeyOperation(applying: update, to: $0) }
    }

    /// `SET key value [option …]`
    func set(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let options = try SetOptions(arguments.dropFirst(3))
        let expiry: Expiry? =
            options.expiry.hasAlternative ? nil : try options.expiry.expiry(of: "set", at: wallClock()) ?? .never
        if let expiry, options.condition == .always, !options.returnsOldValue {
            return .keys([try write(arguments[2], to: arguments[1], expiry: expiry)], .any)
        }
        if case .equals(let expected) = options.condition { _ = try value(expected) }
        return try update(
            arguments[1], replacement(by: arguments[2], expiry: expiry), if: options.condition,
            returning: options.returnsOldValue ? .oldValue : .ok, fallback: .withoutMajority)
    }

    /// `SETEX key seconds value`, `PSETEX key milliseconds value`
    func set(_ arguments: [ByteBuffer], as name: CommandName, expiring format: ExpiryFormat) throws(CommandError)
        -> Command
    {
        let expiry = try format.expiry(arguments[2], of: name.rawValue, at: wallClock())
        return .keys([try write(arguments[3], to: arguments[1], expiry: expiry)], .any)
    }

    /// `MSET key value [key value …]`
    func setSeveral(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard !arguments.count.isMultiple(of: 2) else { throw .argumentCount(of: "mset") }
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count / 2)
        for index in stride(from: 1, to: arguments.count, by: 2) {
            operations.append(try write(arguments[index + 1], to: arguments[index], expiry: .never))
        }
        return .keys(operations, .any)
    }

    /// `GETEX key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]`
    func getAndExpire(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        var options = ExpiryOptions(alternative: "persist")
        var rest = arguments.dropFirst(2)
        while let option = rest.popFirst()?.keyword {
            try options.read(option, from: &rest)
        }
        let expiry: Expiry?
        do throws(CommandError) {
            expiry = options.hasAlternative ? .never : try options.expiry(of: "getex", at: wallClock())
        } catch {
            // Redis looks at the key first.
            return try read(.errorIfPresent(error.text), of: arguments[1])
        }
        guard let expiry else { return try read(.value, of: arguments[1]) }
        return try update(arguments[1], .expire(expiry), returning: .oldValue, fallback: .withoutMajority)
    }

    /// `EXPIRE key seconds [condition …]`, and its variants
    func expire(_ arguments: [ByteBuffer], as name: CommandName, _ format: ExpiryFormat) throws(CommandError) -> Command
    {
        let (conditions, now) = (try ExpiryConditions(arguments.dropFirst(3)), wallClock())
        let expiry = try format.expiry(arguments[2], of: name.rawValue, at: now)
        let time = expiry.time(from: now)
        let condition = conditions.condition(forSetting: time)
        // A condition has to compare the very time that is set.
        return try update(
            arguments[1], .expire(condition == .always ? expiry : .at(milliseconds: time)), if: condition,
            returning: .changed, fallback: .withoutMajority)
    }

    /// `DECRBY key amount`
    func decrement(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let amount = Int64(try integer(arguments[2]))
        guard amount != .min else { throw CommandError("decrement would overflow") }
        return try update(arguments[1], .increment(-amount), returning: .integer)
    }

    /// `SETRANGE key offset bytes`
    func setRange(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        let offset = try integer(arguments[2])
        guard offset >= 0 else { throw CommandError("offset is out of range") }
        guard arguments[3].readableBytes > 0 else { return try read(.length, of: arguments[1]) }
        return try update(
            arguments[1], .overwrite(value(arguments[3]), at: UInt32(clamping: offset)), returning: .integer)
    }

    /// Returns the change to a new value. Without an expiry, that inherits the one of the old value.
    func replacement(by argument: ByteBuffer, expiry: Expiry? = .never) throws(CommandError) -> AtomicOperation.Change {
        .set(try value(argument), contentType: "", expiry)
    }

    func value(_ argument: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard argument.readableBytes <= valueByteLimit else {
            throw CommandError(
                "the value has \(argument.readableBytes) bytes, and the limit is \(valueByteLimit) (--max-value-size)")
        }
        return argument
    }

    func integer(_ argument: ByteBuffer) throws(CommandError) -> Int {
        guard let number = argument.decimal else { throw .notAnInteger }
        return number
    }

    private func key(_ argument: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard (1...RequestLimits.keyBytes).contains(argument.readableBytes) else {
            throw CommandError("a key must have 1 to \(RequestLimits.keyBytes) bytes")
        }
        return argument
    }

    /// Returns the operation that writes a value whatever the key has: a plain write, unless the session is strict.
    private func write(_ bytes: ByteBuffer, to key: ByteBuffer, expiry: Expiry) throws(CommandError) -> KeyOperation {
        guard isStrict else { return try KeyOperation(writing: value(bytes), to: self.key(key), expiry: expiry) }
        let update = Update(try replacement(by: bytes, expiry: expiry), if: .always, returning: .ok, fallback: .never)
        return KeyOperation(applying: update, to: try self.key(key))
    }

    private func each(
        of arguments: [ByteBuffer], as combination: Command.Combination, _ operation: (ByteBuffer) -> KeyOperation
    ) throws(CommandError) -> Command {
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count - 1)
        for argument in arguments.dropFirst() { operations.append(operation(try key(argument))) }
        return .keys(operations, combination)
    }
}
