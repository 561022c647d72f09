import Consensus
import StateMachines

/// The commands for hashes.
enum HashCommands {
    static let all: [ValueCommand] = [
        .read("hget", 3) { .optional(try value($0)) },
        .read("hexists", 3) { .flag(try value($0) != nil) },
        .read("hstrlen", 3) { .integer(try value($0)?.readableBytes ?? 0) },
        .read("hmget", -3) { try MemberCommands.describeEach($0, .hash) { .optional($0?.value) } },
        .read("hlen", 2) { try MemberCommands.count($0, .hash) },
        .read("hkeys", 2) { .array(try $0.value.members(of: .hash).all().map { .bulk($0.name) }) },
        .read("hvals", 2) { .array(try $0.value.members(of: .hash).all().map(\.valueOrScore)) },
        .read("hgetall", 2) { .map(MemberCommands.pairs(try $0.value.members(of: .hash).all())) },
        .read("hrandfield", -2) { try MemberCommands.random($0, .hash, pairedBy: "withvalues") },
        .read("hscan", -3) { try MemberCommands.scan($0, .hash) { [.bulk($0.name), $0.valueOrScore] } },
        .write("hset", -4) { .integer(try set($0)) },
        .write("hmset", -4) {
            _ = try set($0)
            return .ok
        },
        .write("hsetnx", 4) { .integer(try value($0) == nil ? set($0) : 0) },
        .write("hdel", -3) { try MemberCommands.remove($0, .hash) },
        .write("hincrby", 4, increment),
        .write("hincrbyfloat", 4, incrementByReal),
    ]

    /// Returns the value of the field that the command names.
    private static func value(_ call: Invocation) throws -> ByteBuffer? {
        guard let reader = try call.value.scan(.hash) else {
            return try call.value.members(of: .hash).member(named: call[2])?.value
        }
        let names = stride(from: reader.count - 2, through: 0, by: -2)
        return try names.first { try reader.string(at: $0) == call[2] }.map { try reader.string(at: $0 + 1) }
    }

    /// `HSET key field value [field value …]`. Returns the number of new fields.
    private static func set(_ call: Invocation) throws -> Int {
        guard call.arguments.count.isMultiple(of: 2) else { throw CommandError.argumentCount(of: call.name) }
        let fields = try call.value.members(of: .hash)
        let oldCount = fields.count
        try fields.update(
            stride(from: 2, to: call.arguments.count, by: 2).map { Member(name: call[$0], value: call[$0 + 1]) })
        return fields.count - oldCount
    }

    /// `HINCRBY key field amount`
    private static func increment(_ call: Invocation) throws -> Reply {
        let amount = try call[3].integer()
        let sum = try change(call) { old in
            if let old, old.decimal == nil { throw CommandError("hash value is not an integer") }
            return String(try NumberText.sum(of: old, Int64(amount)))
        }
        return .integer(try sum.integer())
    }

    /// `HINCRBYFLOAT key field amount`
    private static func incrementByReal(_ call: Invocation) throws -> Reply {
        let amount = call[3]
        guard try NumberText.real(in: amount, as: NumberText.Real.self).isFinite else {
            throw CommandError("value is NaN or Infinity")
        }
        let sum = try change(call) { old in
            if let old, (try? NumberText.real(in: old, as: NumberText.Real.self)) == nil {
                throw CommandError("hash value is not a float")
            }
            return try NumberText.sum(of: old, real: amount)
        }
        return .bulk(sum)
    }

    /// Replaces the value of the field that the command names, and returns the new one.
    private static func change(_ call: Invocation, to next: (ByteBuffer?) throws -> String) throws -> ByteBuffer {
        let fields = try call.value.members(of: .hash)
        let value = ByteBuffer(string: try next(fields.member(named: call[2])?.value))
        try fields.update([Member(name: call[2], value: value)])
        return value
    }
}
