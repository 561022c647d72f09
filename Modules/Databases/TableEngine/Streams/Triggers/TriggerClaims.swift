import Causality
import RowGroups
import StateMachines
import TableItems

/// Who asks to change a checkpoint.
package struct TriggerCaller: Equatable, Sendable {
    /// The name of its token, or one for the secret; empty if it has not logged in.
    let name: String
    /// Whether it may write the table, and has asked to remove the checkpoint or to take it over from its creator.
    let overrules: Bool

    package init(name: String = "", overrules: Bool = false) {
        (self.name, self.overrules) = (name, overrules)
    }
}

/// The row beside a checkpoint. A checkpoint that release 0.6 has stored has none.
private struct TriggerClaim {
    /// The name of the token that has created the checkpoint. If it is empty, the next caller takes its place.
    var creator: String = ""
    /// When the checkpoint was last stored, or 0 if that is not known.
    var time: UInt64 = 0

    static func key(beside checkpoint: ByteBuffer) -> ByteBuffer {
        RowKeys.key(.claim, rest: RowKeys.rest(of: checkpoint, afterNumbers: 0))
    }
}

/// Swaps a checkpoint, unless another token has created it.
struct SwapOwnCheckpoint: Step {
    struct Answer {
        var value: ByteBuffer?
        /// Present if the swap was refused.
        var creator: String?
    }

    static let kind: StepKind = .swapOwnCheckpoint
    static let isRead: Bool = false

    let swap: SwapCheckpoint
    let caller: TriggerCaller

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        let checkpoint = StreamCheckpoint.key(swap.name, of: swap.table)
        let key = TriggerClaim.key(beside: checkpoint)
        let isNew = try context.rows.value(for: checkpoint) == nil
        var claim: TriggerClaim =
            try isNew ? TriggerClaim(creator: caller.name) : context.value(for: key) ?? TriggerClaim()
        guard claim.creator.isEmpty || claim.creator == caller.name || caller.overrules else {
            return Answer(creator: claim.creator)
        }
        let stored = try swap.run(in: context)
        guard stored == swap.new || claim.creator != caller.name, !isNew || stored != nil else {
            return Answer(value: stored)
        }
        claim.creator = caller.name
        if stored == swap.new { claim.time = context.time.latest ?? 0 }
        if stored == nil { try context.rows.remove(key) } else { try context.rows.set(key, to: claim.packed) }
        return Answer(value: stored)
    }
}

/// Reads the checkpoints of a table, or all those of a group.
struct ListTriggers: Step {
    struct Entry {
        let table: String
        var checkpoint: StreamCheckpoint

        var trigger: TriggerCheckpoint? { TriggerCheckpoint(String(buffer: checkpoint.value)) }
    }

    static let kind: StepKind = .listTriggers
    static let isRead: Bool = true

    let table: String?

    func run(in context: StepContext) throws(GroupFailure) -> [Entry] {
        let keys = table.map(StreamCheckpoint.keys) ?? RowKeys.all(.checkpoint)
        return try context.rows.rows(in: keys, limit: .max).map { row throws(GroupFailure) in
            let name = RowKeys.rest(of: row.key, afterNumbers: 0).readableBytesView.prefix { $0 != 0 }
            var entry = try Entry(
                table: String(decoding: name, as: UTF8.self), checkpoint: StreamCheckpoint(stored: row.value))
            if let claim: TriggerClaim = try context.value(for: TriggerClaim.key(beside: row.key)), claim.time > 0,
                let trigger = entry.trigger, trigger.holder != nil
            {
                let lease = UInt64(trigger.lease.nanoseconds / 1_000_000)
                entry.checkpoint.hasLapsed = context.hasPassed(lease, since: claim.time)
            }
            return entry
        }
    }
}

extension TriggerClaim: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(creator: buffer.unpack(), time: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(creator, time) }
}

extension SwapOwnCheckpoint {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            swap: buffer.unpack(), caller: TriggerCaller(name: buffer.unpack(), overrules: buffer.unpack()))
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(swap, caller.name, caller.overrules) }
}

extension SwapOwnCheckpoint.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(value: buffer.unpack(), creator: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(value, creator) }
}

extension ListTriggers {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { try self.init(table: buffer.unpack()) }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table) }
}

extension ListTriggers.Entry: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), checkpoint: buffer.unpack())
        checkpoint.hasLapsed = try buffer.unpack()
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table, checkpoint, checkpoint.hasLapsed) }
}
