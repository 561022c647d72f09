import Causality
import RowGroups
import StateMachines
import TableItems

/// Begins, renews or discards a draft. The answer has its table if it is open afterwards.
struct ChangeDraft: Step {
    enum Change {
        /// Does nothing if there are too many drafts.
        case begin(Table)
        case renew
        case discard
    }

    static let kind: StepKind = .changeDraft
    static let isRead: Bool = false

    let name: DraftName
    let change: Change
    /// As in ``LookUp``.
    let leastVersion: Int

    func run(in context: StepContext) throws(GroupFailure) -> Excerpt {
        try context.raiseVersion(to: leastVersion)
        var open: [Table] = []
        switch (change, try context.value(for: name.key) as StoredDraft?) {
        case (.begin(var table), nil):
            guard try context.rows.count(in: RowKeys.all(.draft)) < Table.countLimit else { break }
            context.addsData = true
            try FindSharding.settle(for: &table, in: context)
            try store(table, in: context)
            open = [table]
        case (.renew, .open(let table, let time)):
            if context.isOverdue(time, by: context.limits.draftAge / 16) { try store(table, in: context) }
            open = [table]
        case (.discard, .open(let table, _)):
            try StoredDraft.close(name.key, dropping: table.spaces, in: context)
        default: break
        }
        return Excerpt(version: context.state.version, tables: open)
    }

    private func store(_ table: Table, in context: StepContext) throws(GroupFailure) {
        try context.rows.set(name.key, to: StoredDraft.open(table, time: context.time.wall).packed)
    }
}

extension ChangeDraft {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        name = try buffer.unpack()
        leastVersion = try buffer.unpack()
        switch try Int(decoding: &buffer) {
        case 0: change = try .begin(buffer.unpack())
        case 1: change = .renew
        case 2: change = .discard
        default: throw .invalid("change")
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(name, leastVersion)
        switch change {
        case .begin(let table): buffer.pack(0, table)
        case .renew: buffer.pack(1)
        case .discard: buffer.pack(2)
        }
    }
}
