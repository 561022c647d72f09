import StateMachines

/// The commands that manage consumer groups, and list and acknowledge their pending entries.
enum ConsumerCommands {
    static let all: [DatabaseCommand] = [
        .write("xgroup", -2, keys: (2, 2, 1), manage).with(subcommands: [
            "create": -5, "setid": -5, "destroy": 4, "createconsumer": 5, "delconsumer": 5,
        ]), .write("xack", -4, acknowledge), .read("xpending", -3, pending),
    ]

    private static let missingKey: CommandError = CommandError(
        "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM "
            + "option to create an empty stream automatically.")

    /// `XGROUP subcommand key group …`
    private static func manage(_ call: DatabaseCall) throws -> Reply {
        let subcommand: String = call[1].keyword
        guard subcommand != "create", subcommand != "setid" else {
            try place(call, isNew: subcommand == "create")
            return try announce(call, .ok)
        }
        guard try call.value(2).exists else { throw missingKey }
        if subcommand == "createconsumer" {
            return .flag(try call.admit(call[4], to: call.groupOfSubcommand(), ofKey: 2, isActive: false))
        }
        if subcommand == "delconsumer" {
            return try call.groupOfSubcommand().remove(consumer: call[4]).map { try announce(call, .integer($0)) }
                ?? .integer(0)
        }
        guard let group = try ConsumerGroup.find(call[3], of: call.value(2).stream()) else { return .integer(0) }
        try group.destroy()
        return try announce(call, .integer(1))
    }

    /// Tells subscribers and waiting readers of a change. As in Redis, only that of the entries counts for `WATCH`.
    private static func announce(_ call: DatabaseCall, _ reply: Reply) throws -> Reply {
        let (value, event): (StoredValue, String) = (try call.value(2), "xgroup-\(call[1].keyword)")
        if value.exists {
            try value.save(countsAsChange: false)
            try call.database.notify(KeyEvents(.stream), event, value.name)
        } else {
            try value.stream().isChanged = true
            try value.announce(event)
        }
        return reply
    }

    /// `XGROUP CREATE key group ID | $ [MKSTREAM] [ENTRIESREAD count]`, `XGROUP SETID …`
    private static func place(_ call: DatabaseCall, isNew: Bool) throws {
        var (rest, creates, readCount): (ArraySlice<ByteBuffer>, Bool, Int) = (call.arguments[5...], false, -1)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "mkstream" where isNew: creates = true
            case "entriesread" where !rest.isEmpty: readCount = try rest.removeFirst().integer()
            default: throw call.subcommandSyntax
            }
            guard readCount >= -1 else { throw CommandError("value for ENTRIESREAD must be positive or -1") }
        }
        guard try creates || call.value(2).exists else { throw missingKey }
        let stream: RowStream = try call.value(2).stream()
        var group: ConsumerGroup = isNew ? ConsumerGroup(named: call[3], of: stream) : try call.groupOfSubcommand()
        guard call.arguments.count <= 8 else { throw call.subcommandSyntax }
        group.lastID =
            try call[4].keyword == "$" ? stream.lastID : isNew ? StreamID(call[4]) : StreamID(orExtreme: call[4])
        group.readCount = readCount == -1 ? nil : readCount
        if isNew, try ConsumerGroup.find(call[3], of: stream) != nil {
            throw CommandError("Consumer Group name already exists", code: "BUSYGROUP")
        }
        try group.save()
    }

    /// `XACK key group ID [ID …]`
    private static func acknowledge(_ call: DatabaseCall) throws -> Reply {
        guard let group = try ConsumerGroup.find(call[2], of: call.value().stream()) else { return .integer(0) }
        return .integer(try call.arguments[3...].map { try StreamID($0) }.count(where: group.acknowledge))
    }

    /// `XPENDING key group [[IDLE milliseconds] first last count [consumer]]`
    private static func pending(_ call: DatabaseCall) throws -> Reply {
        guard call.arguments.count > 3 else { return try summary(of: call.group(call[2])) }
        guard (6...9).contains(call.arguments.count) else { throw CommandError.syntax }
        let idle: Int? = call[3].keyword == "idle" ? try call[4].integer() : nil
        let rest: [ByteBuffer] = Array(call.arguments.dropFirst(idle == nil ? 3 : 5))
        guard rest.count >= 3 else { throw CommandError.syntax }
        let (limit, now): (Int, Int) = (try rest[2].integer(), call.now)
        let keys: KeyRange = try StreamID(bound: rest[0], isStart: true).keys(
            through: StreamID(bound: rest[1], isStart: false))
        let found: [ConsumerGroup.Pending] = try call.group(call[2]).pending(
            in: keys, of: rest[3...].first, limit: limit, deliveredBy: ClaimCommands.latest(idleFor: idle ?? 0, at: now)
        )
        return .array(
            found.map {
                .array([$0.id.reply, .bulk($0.consumer), .integer(max(now - $0.delivered, 0)), .integer($0.deliveries)])
            })
    }

    private static func summary(of group: ConsumerGroup) throws -> Reply {
        let ends: [Reply] = try [false, true].map {
            try group.pending(isReversed: $0, limit: 1).first?.id.reply ?? .null
        }
        let consumers: [Reply] = try group.consumers().compactMap { name, _ in
            let count: Int = try group.pendingCount(of: name)
            return count == 0 ? nil : .array([.bulk(name), .string("\(count)")])
        }
        return .array([
            .integer(try group.pendingCount()), ends[0], ends[1], consumers.isEmpty ? .nullArray : .array(consumers),
        ])
    }
}
