import StateMachines

/// The commands that pass pending entries to another consumer.
struct ClaimCommands {
    static let all: [DatabaseCommand] = [.write("xclaim", -6, claim), .write("xautoclaim", -6, claimNext)]

    private let call: DatabaseCall
    /// The latest delivery that has been idle for long enough.
    private let latest: Int
    private var delivered: Int
    private var deliveries: Int = -1
    private var repliesWithIDs: Bool = false
    private var claimed: [Reply] = []
    private var deleted: [Reply] = []

    static func latest(idleFor milliseconds: Int, at now: Int) -> Int { milliseconds > 0 ? now - milliseconds : .max }

    private init(_ call: DatabaseCall) throws {
        (self.call, delivered) = (call, call.now)
        latest = Self.latest(
            idleFor: try call[4].integer(orFail: "Invalid min-idle-time argument for \(call.name.uppercased())"),
            at: call.now)
    }

    /// `XCLAIM key group consumer idle ID … [IDLE time] [TIME time] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID ID]`
    private static func claim(_ call: DatabaseCall) throws -> Reply {
        var (group, claim): (ConsumerGroup, Self) = try (call.group(call[2]), Self(call))
        let ids: [StreamID] = call.arguments[5...].map { try? StreamID($0) }.prefix { $0 != nil }.compactMap(\.self)
        var (rest, isForced, lastID): (ArraySlice<ByteBuffer>, Bool, StreamID) = (
            call.arguments[(5 + ids.count)...], false, .zero
        )
        while let option = rest.popFirst() {
            func number() throws -> Int {
                try rest.removeFirst().integer(
                    orFail: "Invalid \(option.keyword.uppercased()) option argument for XCLAIM")
            }
            switch (option.keyword, rest.count) {
            case ("force", _): isForced = true
            case ("justid", _): claim.repliesWithIDs = true
            case ("idle", 1...): claim.delivered = try call.now &- number()
            case ("time", 1...): claim.delivered = try number()
            case ("retrycount", 1...): claim.deliveries = try number()
            case ("lastid", 1...): lastID = try StreamID(rest.removeFirst())
            default: throw CommandError("Unrecognized XCLAIM option '\(option.excerpt)'")
            }
        }
        if !(0...call.now).contains(claim.delivered) { claim.delivered = call.now }
        if lastID > group.lastID {
            group.lastID = lastID
            try group.save()
        }
        for id in ids {
            let forced: ConsumerGroup.Pending? =
                isForced ? ConsumerGroup.Pending(id: id, consumer: call[3], delivered: .min) : nil
            if let pending = try group.pending(id) ?? forced { try claim.take(pending, of: group) }
        }
        return .array(claim.claimed)
    }

    /// `XAUTOCLAIM key group consumer idle first [COUNT count] [JUSTID]`
    private static func claimNext(_ call: DatabaseCall) throws -> Reply {
        var claim: Self = try Self(call)
        let first: StreamID = try StreamID(bound: call[5], isStart: true)
        var (rest, count): (ArraySlice<ByteBuffer>, Int) = (call.arguments[6...], 100)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "justid": claim.repliesWithIDs = true
            case "count" where !rest.isEmpty: count = rest.removeFirst().decimal ?? 0
            default: throw CommandError.syntax
            }
            guard (1...Int.max / 16).contains(count) else { throw CommandError("COUNT must be > 0") }
        }
        let group: ConsumerGroup = try call.group(call[2])
        var candidates: ArraySlice<ConsumerGroup.Pending> = try group.pending(in: first.keys(), limit: 10 * count + 1)[
            ...]
        while claim.claimed.count + claim.deleted.count < count, candidates.startIndex < 10 * count,
            let next = candidates.popFirst()
        {
            try claim.take(next, of: group)
        }
        return .array([(candidates.first?.id ?? .zero).reply, .array(claim.claimed), .array(claim.deleted)])
    }

    private mutating func take(_ pending: ConsumerGroup.Pending, of group: ConsumerGroup) throws {
        let entry: RowStream.Entry = try group.stream.entry(pending.id)
        guard entry.fields != nil else {
            try group.acknowledge(entry.id)
            return deleted.append(entry.id.reply)
        }
        guard pending.delivered <= latest else { return }
        if claimed.isEmpty { try call.admit(call[3], to: group, isActive: true) }
        let count: Int = deliveries >= 0 ? deliveries : pending.deliveries &+ (repliesWithIDs ? 0 : 1)
        try group.assign(
            ConsumerGroup.Pending(id: entry.id, consumer: call[3], delivered: delivered, deliveries: count))
        claimed.append(repliesWithIDs ? entry.id.reply : entry.reply)
    }
}
