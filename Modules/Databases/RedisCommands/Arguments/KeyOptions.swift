import Causality
import Coordinator
import StateMachines

/// `[NX | XX | IFEQ value] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]`
package struct SetOptions {
    package private(set) var condition = AtomicOperation.Condition.always
    package private(set) var returnsOldValue = false
    package private(set) var expiry = ExpiryOptions(alternative: "keepttl")

    package init(_ arguments: ArraySlice<ByteBuffer>) throws(CommandError) {
        var rest = arguments
        while let option = rest.popFirst()?.keyword {
            switch (option, condition) {
            case ("get", _): returnsOldValue = true
            case ("nx", .always), ("nx", .absent): condition = .absent
            case ("xx", .always), ("xx", .present): condition = .present
            case ("ifeq", .always) where !rest.isEmpty: condition = .equals(rest.removeFirst())
            default: try expiry.read(option, from: &rest)
            }
        }
    }
}

/// The options of `SET` and `GETEX` that exclude each other: the formats of an expiry, and one without an argument.
package struct ExpiryOptions {
    private let alternative: String
    package private(set) var hasAlternative = false
    private var time: (format: ExpiryFormat, argument: ByteBuffer)?

    package init(alternative: String) {
        self.alternative = alternative
    }

    package mutating func read(_ option: String, from rest: inout ArraySlice<ByteBuffer>) throws(CommandError) {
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

    package func expiry(of command: String, at now: @autoclosure () -> UInt64) throws(CommandError) -> Expiry? {
        guard let time else { return nil }
        return try time.format.expiry(time.argument, of: command, at: now())
    }
}

/// `[NX | XX] [GT | LT]` of `EXPIRE` and its variants. To `GT` and `LT`, a value without an expiry has the latest.
package struct ExpiryConditions {
    private var options: Set<String> = []

    package init(_ arguments: ArraySlice<ByteBuffer>) throws(CommandError) {
        for argument in arguments {
            guard ["nx", "xx", "gt", "lt"].contains(argument.keyword) else {
                throw CommandError("Unsupported option \(argument.excerpt)")
            }
            options.insert(argument.keyword)
        }
        if options.contains("nx"), options.count > 1 {
            throw CommandError("NX and XX, GT or LT options at the same time are not compatible")
        }
        if options.contains("gt"), options.contains("lt") {
            throw CommandError("GT and LT options at the same time are not compatible")
        }
    }

    /// Returns the condition for setting an expiry, which is 1 to `Int64.max` milliseconds since 1970.
    package func condition(forSetting time: UInt64) -> AtomicOperation.Condition {
        guard !options.isEmpty else { return .always }
        let first: UInt64 = options.contains("nx") ? .max : options.contains("lt") ? time + 1 : 0
        let last: UInt64 = options.contains("gt") ? time - 1 : options.contains("xx") ? .max - 1 : .max
        return .expires(within: first...last)
    }
}
