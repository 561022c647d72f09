import Causality
import Coordinator
import NIOCore

// The commands that name keys. All arguments are checked first, so an invalid command writes nothing.
extension Session {
    /// Returns the command for the key in the first argument after the name.
    func one(
        _ arguments: [ByteBuffer], _ change: KeyOperation.Change = .none, returning output: KeyOperation.Output
    ) throws(CommandError) -> Command {
        .keys([KeyOperation(try key(arguments[1]), change, returning: output)], .any)
    }

    /// Returns the command for the keys in all arguments after the name.
    func each(
        _ arguments: [ByteBuffer], _ change: KeyOperation.Change = .none, returning output: KeyOperation.Output,
        as combination: Command.Combination
    ) throws(CommandError) -> Command {
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count - 1)
        for argument in arguments.dropFirst() {
            operations.append(KeyOperation(try key(argument), change, returning: output))
        }
        return .keys(operations, combination)
    }

    /// `SET key value [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]`
    func set(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        var options = ExpiryOptions(alternative: "keepttl")
        var output = KeyOperation.Output.ok
        var rest = arguments.dropFirst(3)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "get": output = .value
            case "nx", "xx", "ifeq": throw .unsupported("SET \(option)", .conditions)
            default: try options.read(option, from: &rest)
            }
        }
        let expiry: Expiry? = options.hasAlternative ? nil : try options.expiry(of: .set, at: wallClock()) ?? .never
        return try one(arguments, .set(value(arguments[2]), expiry), returning: output)
    }

    /// `SETEX key seconds value`, `PSETEX key milliseconds value`
    func set(_ arguments: [ByteBuffer], as name: CommandName, expiring format: ExpiryFormat) throws(CommandError)
        -> Command
    {
        let expiry = try format.expiry(arguments[2], of: name, at: wallClock())
        return try one(arguments, .set(value(arguments[3]), expiry), returning: .ok)
    }

    /// `MSET key value [key value …]`
    func setSeveral(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard !arguments.count.isMultiple(of: 2) else { throw .argumentCount(of: "mset") }
        var operations: [KeyOperation] = []
        operations.reserveCapacity(arguments.count / 2)
        for index in stride(from: 1, to: arguments.count, by: 2) {
            let change = KeyOperation.Change.set(try value(arguments[index + 1]), .never)
            operations.append(KeyOperation(try key(arguments[index]), change, returning: .ok))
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
            expiry = options.hasAlternative ? .never : try options.expiry(of: .getex, at: wallClock())
        } catch {
            // Redis looks at the key first.
            return try one(arguments, returning: .errorIfPresent(error.text))
        }
        return try one(arguments, expiry.map(KeyOperation.Change.expire) ?? .none, returning: .value)
    }

    /// `EXPIRE key seconds`, and its variants
    func expire(_ arguments: [ByteBuffer], as name: CommandName, _ format: ExpiryFormat) throws(CommandError) -> Command
    {
        if let option = arguments.dropFirst(3).first {
            guard ["nx", "xx", "gt", "lt"].contains(option.keyword) else {
                throw CommandError("Unsupported option \(option.excerpt)")
            }
            throw .unsupported("\(name.rawValue) \(option.keyword)", .conditions)
        }
        return try one(arguments, .expire(format.expiry(arguments[2], of: name, at: wallClock())), returning: .changed)
    }

    func value(_ argument: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard argument.readableBytes <= valueByteLimit else {
            throw CommandError(
                "the value has \(argument.readableBytes) bytes, and the limit is \(valueByteLimit) (--max-value-size)")
        }
        return argument
    }

    private func key(_ argument: ByteBuffer) throws(CommandError) -> ByteBuffer {
        guard (1...RequestLimits.keyBytes).contains(argument.readableBytes) else {
            throw CommandError("a key must have 1 to \(RequestLimits.keyBytes) bytes")
        }
        return argument
    }
}

/// The options of `SET` and `GETEX` that exclude each other: the formats of an expiry, and one without an argument.
private struct ExpiryOptions {
    let alternative: String
    var hasAlternative = false
    var time: (format: ExpiryFormat, argument: ByteBuffer)?

    mutating func read(_ option: String, from rest: inout ArraySlice<ByteBuffer>) throws(CommandError) {
        if option == alternative, time == nil {
            hasAlternative = true
        } else if let format = ExpiryFormat(rawValue: option), !hasAlternative, (time?.format ?? format) == format,
            let argument = rest.popFirst()
        {
            time = (format, argument)
        } else {
            throw .syntax
        }
    }

    func expiry(of command: CommandName, at now: @autoclosure () -> UInt64) throws(CommandError) -> Expiry? {
        guard let time else { return nil }
        return try time.format.expiry(time.argument, of: command, at: now())
    }
}
