import Causality
import Coordinator
import StateMachines

/// The commands for a value of any kind.
enum KeyCommands {
    static let all: [ValueCommand] = [
        .read("exists", -2, keyStep: 1, count),
        .read("touch", -2, keyStep: 1, count),
        .read("type", 2) { .status($0.value.kind?.rawValue ?? "none") },
        .read("ttl", 2) { expiry($0, since: $0.value.wall, in: .seconds) },
        .read("pttl", 2) { expiry($0, since: $0.value.wall, in: .milliseconds) },
        .read("expiretime", 2) { expiry($0, since: 0, in: .seconds) },
        .read("pexpiretime", 2) { expiry($0, since: 0, in: .milliseconds) },
        .write("del", -2, keyStep: 1, delete),
        .write("unlink", -2, keyStep: 1, delete),
        .write("expire", -3) { try expire($0, .ex) },
        .write("pexpire", -3) { try expire($0, .px) },
        .write("expireat", -3) { try expire($0, .exat) },
        .write("pexpireat", -3) { try expire($0, .pxat) },
        .write("persist", 2, persist),
    ]

    private static func count(_ call: Invocation) throws -> Reply {
        .integer(try call.values().count { $0.exists })
    }

    private static func expiry(_ call: Invocation, since origin: UInt64, in unit: TimeUnit) -> Reply {
        guard call.value.expiry != 0 else { return .integer(call.value.exists ? -1 : -2) }
        return .integer(unit.count(rounding: call.value.expiry - min(origin, call.value.expiry)))
    }

    private static func delete(_ call: Invocation) throws -> Reply {
        var count: Int = 0
        for value in try call.values() {
            if value.exists { count += 1 }
            // Even without a value, because other clients may see a sibling that a later delete hides from this one.
            value.delete()
        }
        return .integer(count)
    }

    /// `EXPIRE key seconds [NX | XX] [GT | LT]`, and its variants
    private static func expire(_ call: Invocation, _ format: ExpiryFormat) throws -> Reply {
        let conditions = try ExpiryConditions(call.arguments.dropFirst(3))
        let time = try format.expiry(call[2], of: call.name, at: call.value.wall).time(from: call.value.wall)
        guard call.value.exists, try call.meets(conditions.condition(forSetting: time)) else { return .integer(0) }
        call.value.expire(at: time)
        return .integer(1)
    }

    private static func persist(_ call: Invocation) -> Reply {
        guard call.value.expiry != 0 else { return .integer(0) }
        call.value.expire(at: 0)
        return .integer(1)
    }
}
