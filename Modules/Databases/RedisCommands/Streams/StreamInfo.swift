import StateMachines

/// `XINFO`
enum StreamInfo {
    static let all: [DatabaseCommand] = [
        .read("xinfo", -2, keys: (2, 2, 1), describe).with(subcommands: ["stream": -3, "groups": 3, "consumers": 4])
    ]

    private static func describe(_ call: DatabaseCall) throws -> Reply {
        let subcommand: String = call[1].keyword
        guard try call.value(2).exists else { throw CommandError("no such key") }
        let stream: RowStream = try call.value(2).stream()
        if subcommand == "groups" { return .array(try ConsumerGroup.all(of: stream).map(summary)) }
        if subcommand == "stream" { return try describe(stream, call) }
        let group: ConsumerGroup = try call.groupOfSubcommand()
        return .array(
            try group.consumers().map { name, active in
                .fields([
                    "name": .bulk(name), "pending": .integer(try group.pendingCount(of: name)),
                    "idle": .integer(max(call.now - active, 0)),
                ])
            })
    }

    /// `XINFO STREAM key [FULL [COUNT count]]`
    private static func describe(_ stream: RowStream, _ call: DatabaseCall) throws -> Reply {
        let (groups, options): ([ConsumerGroup], [String]) = (
            try ConsumerGroup.all(of: stream), call.arguments[3...].map(\.keyword)
        )
        // Clients parse the two fields about the radix tree, although there is none.
        var fields: [(String, Reply)] = [
            ("length", .integer(stream.count)), ("radix-tree-keys", .integer(0)), ("radix-tree-nodes", .integer(0)),
            ("last-generated-id", stream.lastID.reply), ("max-deleted-entry-id", stream.lastDeletedID.reply),
            ("entries-added", .integer(stream.addedCount)), ("recorded-first-entry-id", stream.firstID.reply),
        ]
        if options.isEmpty {
            let ends: [Reply] = try [false, true].map {
                try stream.entries(isReversed: $0, limit: 1).first?.reply ?? .null
            }
            fields += [("groups", .integer(groups.count)), ("first-entry", ends[0]), ("last-entry", ends[1])]
        } else {
            guard options == ["full"] || options.dropLast() == ["full", "count"] else { throw call.subcommandSyntax }
            let count: Int = options.count == 3 ? try call[5].integer() : -1
            let limit: Int = count < 0 ? 10 : count == 0 ? .max : count
            fields.append(("entries", .array(try stream.entries(limit: limit).map(\.reply))))
            fields.append(("groups", .array(try groups.map { try details(of: $0, limit: limit) })))
        }
        return .map(fields.flatMap { [.string($0), $1] })
    }

    private static func summary(of group: ConsumerGroup) throws -> Reply {
        try .fields([
            "name": .bulk(group.name), "consumers": .integer(group.consumers().count),
            "pending": .integer(group.pendingCount()),
            "last-delivered-id": group.lastID.reply, "entries-read": number(group.readCount), "lag": number(group.lag),
        ])
    }

    private static func details(of group: ConsumerGroup, limit: Int) throws -> Reply {
        let pending: [Reply] = try group.pending(limit: limit).map {
            .array([$0.id.reply, .bulk($0.consumer), .integer($0.delivered), .integer($0.deliveries)])
        }
        let consumers: [Reply] = try group.consumers().map { name, active in
            let own: [Reply] = try group.pending(of: name, limit: limit).map {
                .array([$0.id.reply, .integer($0.delivered), .integer($0.deliveries)])
            }
            return .fields([
                "name": .bulk(name), "seen-time": .integer(active),
                "pel-count": .integer(try group.pendingCount(of: name)), "pending": .array(own),
            ])
        }
        return .fields([
            "name": .bulk(group.name), "last-delivered-id": group.lastID.reply, "entries-read": number(group.readCount),
            "lag": number(group.lag),
            "pel-count": .integer(try group.pendingCount()), "pending": .array(pending), "consumers": .array(consumers),
        ])
    }

    private static func number(_ number: Int?) -> Reply { number.map(Reply.integer) ?? .null }
}
