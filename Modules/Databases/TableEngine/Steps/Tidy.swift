import RowGroups
import StateMachines
import TableItems

/// Drops a shard's old receipts, aborts its old attempts, and finds the work that needs other shards.
struct Tidy: Step {
    struct Answer {
        /// The attempts that have old intents here.
        var holders: [Attempt] = []
        /// The IDs of old records that have committed, and the shards of each.
        var committed: [UInt64] = []
        var shards: [[Int]] = []
        /// The spaces that have expired items.
        var expiring: [UInt64] = []
        /// The outboxes that have notes.
        var outboxes: [Outbox] = []
    }

    static let kind: StepKind = .tidy
    static let isRead: Bool = true
    /// The most attempts of each kind in an answer.
    static let attemptLimit: Int = 256

    /// The IDs of attempts whose records can go.
    let finished: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        try Record.remove(finished, in: context)
        try context.receipts.dropExpired()
        var answer: Answer = Answer()
        let age: UInt64 = context.limits.orphanAge
        try context.scan(RowKeys.all(.record)) { key, value throws(GroupFailure) in
            let record: Record = try Record(stored: value)
            guard context.isOverdue(record.time, by: age) else { return true }
            if let shards = record.shards {
                answer.shards.append(shards)
                answer.committed.append(RowKeys.number(0, in: key))
            } else {
                try context.rows.remove(key)
            }
            return answer.committed.count < Self.attemptLimit
        }
        let old: [Intent] = try context.intents.all().map(\.intent).filter { context.isOverdue($0.time, by: age) }
        answer.holders = Array(old.map(\.attempt).distinct.prefix(Self.attemptLimit))
        var rest: KeyRange? = RowKeys.all(.expiry)
        while let range = rest, let first = try context.rows.rows(in: range, limit: 1).first?.key {
            let space: UInt64 = RowKeys.number(0, in: first)
            if RowKeys.number(1, in: first) < context.certainTime / 1000 { answer.expiring.append(space) }
            rest = RowKeys.all(.expiry, in: space).end.map(range.from)
        }
        if !answer.expiring.isEmpty, try StandbyMark.suspendsExpiry(in: context.rows) { answer.expiring = [] }
        // Lost items can share a page with this range, and must not hold up the rest.
        answer.outboxes = try context.rows.skippingLoss { () throws(GroupFailure) in try Outbox.filled(in: context) }
            .value
        return answer
    }
}

extension Tidy {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { finished = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(finished) }
}

extension Tidy.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (holders, committed, shards, expiring) = try (
            buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack()
        )
        if buffer.readableBytes > 0 { outboxes = try buffer.unpack() }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(holders, committed, shards, expiring)
        if !outboxes.isEmpty { buffer.pack(outboxes) }
    }
}

extension Array where Element: Hashable {
    /// The first of each element, in their order.
    var distinct: [Element] {
        var seen: Set<Element> = []
        return count < 2 ? self : filter { seen.insert($0).inserted }
    }
}
