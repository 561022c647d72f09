import Causality
import Consensus
import Coordinator
import StateMachines

/// The commands for strings, and for the numbers in them.
enum StringCommands {
    static let all: [ValueCommand] = [
        .read("get", 2) { .optional(try $0.value.string()) },
        .read("mget", -2, keyStep: 1, getEach),
        .read("strlen", 2) { .integer(try $0.value.stringLength()) },
        .read("getrange", 4, getRange),
        .read("substr", 4, getRange),
        .write("set", -3, set),
        .write("setex", 4) { try set($0, expiring: .ex) },
        .write("psetex", 4) { try set($0, expiring: .px) },
        .write("mset", -3, keyStep: 2, setEach),
        .write("setnx", 3) { $0.value.exists ? .integer(0) : try replace($0, by: $0[2], reply: .integer(1)) },
        .write("getset", 3) { try replace($0, by: $0[2], reply: .optional($0.value.string())) },
        .write("getdel", 2, getAndDelete),
        .write("getex", -2, getAndExpire),
        .write("delifeq", 3, deleteIfEqual),
        .write("append", 3) { try overwrite($0, at: $0.value.stringLength(), with: $0[2]) },
        .write("setrange", 4, setRange),
        .write("incr", 2) { try increment($0, by: 1) },
        .write("decr", 2) { try increment($0, by: -1) },
        .write("incrby", 3) { try increment($0, by: $0[2].integer()) },
        .write("decrby", 3, decrement),
        .write("incrbyfloat", 3, incrementByReal),
    ]

    private static func getEach(_ call: Invocation) throws -> Reply {
        .array(try call.values().map { $0.kind == .string ? .optional(try $0.string()) : .null })
    }

    /// `MSET key value [key value …]`
    static func setEach(_ call: Invocation) throws -> Reply {
        let indices = stride(from: 2, to: call.arguments.count, by: 2)
        guard indices.allSatisfy({ call[$0].readableBytes <= call.value.byteLimit }) else {
            throw call.value.tooLarge
        }
        for index in indices {
            let value = try call.value.neighbour(named: call[index - 1])
            try value.store(call[index])
            value.expire(at: 0)
            try value.announce("set")
        }
        return .ok
    }

    /// `GETRANGE key first last`
    private static func getRange(_ call: Invocation) throws -> Reply {
        let (first, last) = try (call[2].integer(), call[3].integer())
        let length = try call.value.stringLength()
        guard first >= 0 || first <= last else { return .string("") }
        return .bulk(try call.value.string(in: Range(inString: first, through: last, of: length)))
    }

    /// `SET key value [option …]`
    private static func set(_ call: Invocation) throws -> Reply {
        let options = try SetOptions(call.arguments.dropFirst(3))
        let expiry = try options.expiry.expiry(of: call.name, at: call.value.wall) ?? .never
        let old = options.returnsOldValue ? Reply.optional(try call.value.string()) : nil
        guard try call.meets(options.condition) else { return old ?? .null }
        return try replace(call, by: call[2], expiry: options.expiry.hasAlternative ? nil : expiry, reply: old ?? .ok)
    }

    /// `SETEX key seconds value`, `PSETEX key milliseconds value`
    private static func set(_ call: Invocation, expiring format: ExpiryFormat) throws -> Reply {
        try replace(call, by: call[3], expiry: format.expiry(call[2], of: call.name, at: call.value.wall), reply: .ok)
    }

    /// Replaces a value of any kind. Without an expiry, the new one inherits that of the old one.
    private static func replace(
        _ call: Invocation, by bytes: ByteBuffer, expiry: Expiry? = .never, reply: Reply
    ) throws -> Reply {
        try call.value.store(bytes)
        if let expiry { call.value.expire(at: expiry == .never ? 0 : expiry.time(from: call.value.wall)) }
        return reply
    }

    private static func getAndDelete(_ call: Invocation) throws -> Reply {
        let old = try call.value.string()
        call.value.delete()
        return .optional(old)
    }

    /// `GETEX key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]`
    private static func getAndExpire(_ call: Invocation) throws -> Reply {
        var (options, rest) = (ExpiryOptions(alternative: "persist"), call.arguments.dropFirst(2))
        while let option = rest.popFirst()?.keyword { try options.read(option, from: &rest) }
        guard let bytes = try call.value.string() else { return .null }
        if let expiry = try options.expiry(of: call.name, at: call.value.wall) {
            call.value.expire(at: expiry.time(from: call.value.wall))
        } else if options.hasAlternative, call.value.expiry != 0 {
            call.value.expire(at: 0)
        }
        return .bulk(bytes)
    }

    /// `DELIFEQ key value`, as in Valkey
    private static func deleteIfEqual(_ call: Invocation) throws -> Reply {
        guard try call.value.string() == call[2] else { return .integer(0) }
        call.value.delete()
        return .integer(1)
    }

    /// `SETRANGE key offset bytes`
    private static func setRange(_ call: Invocation) throws -> Reply {
        let offset = try call[2].integer()
        guard offset >= 0 else { throw CommandError("offset is out of range") }
        guard call[3].readableBytes > 0 else { return .integer(try call.value.stringLength()) }
        return try overwrite(call, at: offset, with: call[3])
    }

    private static func overwrite(_ call: Invocation, at offset: Int, with part: ByteBuffer) throws -> Reply {
        let start = min(offset, .max - part.readableBytes)
        try call.value.changeString(in: start..<start + part.readableBytes) { bytes in
            bytes = part
            return true
        }
        return .integer(try call.value.stringLength())
    }

    private static func increment(_ call: Invocation, by amount: Int) throws -> Reply {
        let sum = try NumberText.sum(of: call.value.string(), Int64(amount))
        try call.value.store(changed: ByteBuffer(string: String(sum)))
        return .integer(Int(sum))
    }

    private static func decrement(_ call: Invocation) throws -> Reply {
        let amount = try call[2].integer()
        guard amount != .min else { throw CommandError("decrement would overflow") }
        return try increment(call, by: -amount)
    }

    private static func incrementByReal(_ call: Invocation) throws -> Reply {
        let sum = ByteBuffer(string: try NumberText.sum(of: call.value.string(), real: call[2]))
        try call.value.store(changed: sum)
        return .bulk(sum)
    }
}
