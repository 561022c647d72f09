import Causality
import RDBFormat
import StateMachines

/// The commands that exchange whole values in the format of Redis.
enum DumpCommands {
    /// `MIGRATE` sends the second name from a node of Redis Cluster.
    static let all: [ValueCommand] = [
        .read("dump", 2, payload), .write("restore", -4, restore), .write("restore-asking", -4, restore),
    ]

    private static let badData: CommandError = CommandError("Bad data format")

    private static func payload(_ call: Invocation) throws -> Reply {
        guard let kind = call.value.kind else { return .null }
        guard let format = RDBKind(rawValue: kind.rawValue) else { throw CommandError.wrongType }
        let all: [RDBItem] = try items(of: call.value, as: kind)
        if let size = DumpPayload.unportableSize(in: all) {
            throw CommandError.refused(
                "the stream has a string of exactly \(size) bytes, on whose format the releases of Redis and Valkey "
                    + "disagree: copy it with XRANGE and XADD")
        }
        return .bulk(DumpPayload.of(format, all))
    }

    private static func items(of value: any KeyValue, as kind: ValueKind) throws -> [RDBItem] {
        switch kind {
        case .string, .unknown: return [.element(try value.string() ?? ByteBuffer())]
        case .list: return try value.list().elements(0..<value.list().count).map(RDBItem.element)
        case .set: return try value.members(of: kind).all().map { .element($0.name) }
        case .hash: return try value.members(of: kind).all().map { .field($0.name, value: $0.value ?? ByteBuffer()) }
        case .sortedSet: return try value.members(of: kind).all().map { .scored($0.name, score: $0.score) }
        case .stream: return try value.stream().dumpedItems()
        }
    }

    /// `RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency]`
    private static func restore(_ call: Invocation) throws -> Reply {
        let (replaces, format): (Bool, ExpiryFormat) = try options(call.arguments[4...])
        guard replaces || !call.value.exists else {
            throw CommandError("Target key name already exists.", code: "BUSYKEY")
        }
        let time: Int = try call[2].integer()
        guard time >= 0 else { throw CommandError("Invalid TTL value, must be >= 0") }
        let expiry: UInt64 =
            time == 0 ? 0 : try format.expiry(call[2], of: call.name, at: call.value.wall).time(from: call.value.wall)
        guard let (input, version) = DumpPayload.open(call[3]) else {
            throw CommandError("DUMP payload version or checksum are wrong")
        }
        // What the compressed strings of the payload may expand to together.
        let expandedByteLimit = max(64 << 20, 4 * call.value.byteLimit)
        var expanded: Int = 0
        input.willWork = { byteCount in
            expanded += byteCount
            guard expanded <= expandedByteLimit else {
                throw CommandError.refused("the payload expands to more than \(expandedByteLimit) bytes")
            }
            try call.value.spend()
        }
        do {
            let value: RDBValue = try RDBValue(payload: input, version: version)
            var (isEmpty, seen): (Bool, Set<[ByteBuffer]>) = (true, [])
            try call.value.restore(ValueKind(value.kind), expiry: expiry) {
                defer { isEmpty = false }
                if let item = try value.next() {
                    if let name = identity(of: item, in: value.kind), !seen.insert(name).inserted { throw badData }
                    return item
                }
                if let flaw = value.flaw ?? (value.hasFieldExpiry ? "its fields have expiries of their own" : nil) {
                    throw CommandError.refused("Toystore cannot store the value, because \(flaw)")
                }
                guard !isEmpty, try input.isAtEnd() else { throw badData }
                return nil
            }
        } catch let failure as RDBFailure {
            throw failure.kind == .unknown ? .refused("the payload cannot be read: \(failure.reason)") : badData
        }
        return .ok
    }

    /// Returns what no other item of the value may have.
    private static func identity(of item: RDBItem, in kind: RDBKind) -> [ByteBuffer]? {
        switch item {
        case .element(let name): kind == .set ? [name] : nil
        case .field(let name, _), .scored(let name, _), .group(let name, _, _): [name]
        case .consumer, .delivery: Array(item.strings.prefix(3))
        case .owner(let id, let group, _): [group, ByteBuffer(string: id.description)]
        case .entry, .state: nil
        }
    }

    /// The idle time and the frequency are only checked, because nothing is evicted by them.
    private static func options(_ arguments: ArraySlice<ByteBuffer>) throws -> (replaces: Bool, ExpiryFormat) {
        var (rest, given): (ArraySlice<ByteBuffer>, Set<String>) = (arguments, [])
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "replace", "absttl": break
            case "idletime" where !rest.isEmpty && !given.contains("freq"):
                guard try rest.removeFirst().integer() >= 0 else {
                    throw CommandError("Invalid IDLETIME value, must be >= 0")
                }
            case "freq" where !rest.isEmpty && !given.contains("idletime"):
                guard try (0...255).contains(rest.removeFirst().integer()) else {
                    throw CommandError("Invalid FREQ value, must be >= 0 and <= 255")
                }
            default: throw CommandError.syntax
            }
            given.insert(option)
        }
        return (given.contains("replace"), given.contains("absttl") ? .pxat : .px)
    }
}
