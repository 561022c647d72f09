import RowGroups
import StateMachines
import TableItems

/// The latest results of a shard that return items, within a budget. The oldest go first, because retries come soon.
///
/// They form a queue. Each key has an *offset*, the bytes of all rows before it, so the two ends tell its size.
struct KeptReplies {
    let context: StepContext

    /// Keeps the results for the receipt with some key, and returns their offset; `nil` if the receipt can have them.
    func keepIfLarge(_ results: [ActionResult], in space: UInt64, of receipt: ByteBuffer) throws(GroupFailure)
        -> UInt64?
    {
        let value = results.packed
        guard value.readableBytes > context.limits.smallReplyBytes else { return nil }
        let offset = try context.rows.rows(in: RowKeys.all(.reply), isReversed: true, limit: 1).first.map(end) ?? 0
        let row: GroupRows.Row = (key(at: offset, in: space, of: receipt), value)
        try context.scan(RowKeys.all(.reply), expecting: 1) { key, value throws(GroupFailure) in
            guard end(of: row) &- RowKeys.number(1, in: key) > context.limits.keptReplyBytes else { return false }
            try remove((key, value))
            return true
        }
        try context.rows.set(row.key, to: row.value)
        try ReceiptTally(space: space, context: context).add(row)
        return offset
    }

    func results(at offset: UInt64, in space: UInt64, of receipt: ByteBuffer) throws(GroupFailure) -> [ActionResult]? {
        try context.value(for: key(at: offset, in: space, of: receipt))
    }

    /// Removes the replies of a table. It reads at most the budget.
    func drop(in space: UInt64) throws(GroupFailure) {
        guard try ReceiptTally(space: space, context: context).byteCount() > 0 else { return }
        try context.scan(RowKeys.all(.reply)) { key, value throws(GroupFailure) in
            if RowKeys.number(2, in: key) == space { try remove((key, value)) }
            return true
        }
    }

    private func key(at offset: UInt64, in space: UInt64, of receipt: ByteBuffer) -> ByteBuffer {
        RowKeys.key(
            .reply, RowKeys.number(0, in: receipt), offset, space, rest: RowKeys.rest(of: receipt, afterNumbers: 1))
    }

    private func end(of row: GroupRows.Row) -> UInt64 {
        RowKeys.number(1, in: row.key) &+ UInt64(row.key.readableBytes + row.value.readableBytes)
    }

    private func remove(_ row: GroupRows.Row) throws(GroupFailure) {
        try context.rows.remove(row.key)
        try ReceiptTally(space: RowKeys.number(2, in: row.key), context: context).subtract(row)
    }
}
