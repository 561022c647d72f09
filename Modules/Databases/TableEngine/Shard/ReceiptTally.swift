import RowGroups
import StateMachines
import TableItems

/// The bytes of a table's receipts and kept replies in a shard. Each generation has its own sum, which goes with it.
struct ReceiptTally {
    let space: UInt64
    let context: StepContext

    func byteCount() throws(GroupFailure) -> Int {
        var sum = 0
        for generation in context.generations { sum += try byteCount(in: generation) }
        return sum
    }

    func add(_ row: GroupRows.Row) throws(GroupFailure) { try count(row, times: 1) }
    func subtract(_ row: GroupRows.Row) throws(GroupFailure) { try count(row, times: -1) }

    private func byteCount(in generation: UInt64) throws(GroupFailure) -> Int {
        let stored: Int? = try context.value(for: RowKeys.key(.tally, generation, space))
        return stored ?? 0
    }

    private func count(_ row: GroupRows.Row, times factor: Int) throws(GroupFailure) {
        let generation = RowKeys.number(0, in: row.key)
        let sum = try byteCount(in: generation) + factor * (row.key.readableBytes + row.value.readableBytes)
        // A tally may have been lost without its rows.
        try context.rows.set(RowKeys.key(.tally, generation, space), to: max(sum, 0).packed)
    }
}
