import StateMachines

/// The commands that find, move and copy values of any kind.
enum KeyspaceCommands {
    static let all: [DatabaseCommand] = [
        .read("dbsize", 1, keys: (0, 0, 0), size),
        .read("keys", 2, keys: (0, 0, 0), keys),
        .read("scan", -2, keys: (0, 0, 0), scan),
        .read("randomkey", 1, keys: (0, 0, 0), random),
        .read("memory", -2, keys: (2, 2, 1), memory).with(subcommands: ["usage": -3]),
        .write("flushdb", -1, keys: (0, 0, 0), flush),
        .write("rename", 3, keys: (1, 2, 1)) { try rename($0, replaces: true) },
        .write("renamenx", 3, keys: (1, 2, 1)) { try rename($0, replaces: false) },
        .write("copy", -3, keys: (1, 2, 1), copy),
    ]

    private static func size(_ call: DatabaseCall) throws -> Reply {
        let expired: Int = try call.database.removeExpiredKeys()
        return .integer(try call.database.access[.records].count() - expired)
    }

    /// Returns the name in a record's row, if its key has not expired and is wanted.
    private static func name(
        in row: Section.Row, _ call: DatabaseCall, matching pattern: GlobPattern? = nil, type: String? = nil
    ) throws -> Reply? {
        let (name, record): (ByteBuffer, KeyRecord) = (
            row.key.dropping(ByteBuffer.hashBytes), try KeyRecord(decoding: row.value)
        )
        try call.database.access.spend((pattern?.stepsPerByte ?? 0) * name.readableBytes / 256)
        guard pattern?.matches(name) != false, type ?? record.kind.rawValue == record.kind.rawValue else { return nil }
        guard try record.expiry == 0 || !call.database.hasExpired(record.expiry) else { return nil }
        try call.database.access.hold(name.readableBytes)
        return .bulk(name.detached)
    }

    /// `KEYS pattern`
    private static func keys(_ call: DatabaseCall) throws -> Reply {
        let pattern: GlobPattern = try GlobPattern(argument: call[1])
        var names: [Reply] = []
        try call.database.removeExpiredKeys()
        try call.database.access[.records].scan { row in
            if let name = try name(in: row, call, matching: pattern) { names.append(name) }
            return true
        }
        return .array(names)
    }

    /// `SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]`
    private static func scan(_ call: DatabaseCall) throws -> Reply {
        let (cursor, options): (UInt64, ScanOptions) = try (
            call[1].cursor(), ScanOptions(call.arguments[2...], takesType: true)
        )
        try call.database.removeExpiredKeys()
        let page: (rows: [Section.Row], next: UInt64) = try call.database.access[.records].page(
            from: cursor, count: options.count)
        let names: [Reply] = try page.rows.compactMap {
            try name(in: $0, call, matching: options.pattern, type: options.type)
        }
        return .array([.string(String(page.next)), .array(names)])
    }

    private static func random(_ call: DatabaseCall) throws -> Reply {
        guard try size(call) != .integer(0) else { return .null }
        let records: Section = call.database.access[.records]
        let count: Int = try records.count()
        while true {
            let rank: Int = Int(call.database.nextStamp() % UInt64(count))
            if let name = try name(in: records.rows(rank..<rank + 1, of: count)[0], call) { return name }
        }
    }

    /// `MEMORY USAGE key [SAMPLES count]`: the size of its rows, from those at both ends.
    private static func memory(_ call: DatabaseCall) throws -> Reply {

        guard
            try call.arguments.count == 3
                || call.arguments.count == 5 && call[3].keyword == "samples" && call[4].integer() >= 0
        else {
            throw CommandError.syntax
        }
        let value: StoredValue = try call.value(2)
        guard let record = value.record else { return .null }
        let sample: [Section.Row] = try [false, true].flatMap { try value.contents.rows(isReversed: $0, limit: 4) }
        let sampleBytes: Int = sample.reduce(0) { $0 + $1.key.readableBytes + $1.value.readableBytes }
        let contents: Int = try sampleBytes * value.contents.count() / max(sample.count, 1)
        return .integer(value.key.readableBytes + record.encoded.readableBytes + contents)
    }

    /// `FLUSHDB [ASYNC | SYNC]`
    private static func flush(_ call: DatabaseCall) throws -> Reply {
        guard call.arguments.count == 1 || call.arguments.count == 2 && ["async", "sync"].contains(call[1].keyword)
        else {
            throw CommandError.syntax
        }
        try call.database.flush()
        return .ok
    }

    /// `RENAME key name`, `RENAMENX key name`
    private static func rename(_ call: DatabaseCall, replaces: Bool) throws -> Reply {
        let (source, target): (StoredValue, StoredValue) = try (call.value(1), call.value(2))
        guard source.exists else { throw CommandError("no such key") }
        guard source !== target, replaces || !target.exists else { return replaces ? .ok : .integer(0) }
        try source.move(to: target)
        try call.database.notify(.generic, "rename_from", source.name)
        try call.database.notify(.generic, "rename_to", target.name)
        return replaces ? .ok : .integer(1)
    }

    /// `COPY key name [DB number] [REPLACE]`
    private static func copy(_ call: DatabaseCall) throws -> Reply {
        var (rest, replaces): (ArraySlice<ByteBuffer>, Bool) = (call.arguments[3...], false)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "replace": replaces = true
            case "db" where !rest.isEmpty: try NestedCommands.check(database: rest.removeFirst(), of: call)
            default: throw CommandError.syntax
            }
        }
        let (source, target): (StoredValue, StoredValue) = try (call.value(1), call.value(2))
        guard source !== target else { throw CommandError("source and destination objects are the same") }
        guard source.exists, replaces || !target.exists else { return .integer(0) }
        try source.copy(to: target)
        try call.database.notify(.generic, "copy_to", target.name)
        return .integer(1)
    }
}
