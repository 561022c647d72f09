import GroupSnapshots
import StateMachines
import TableEngine
import TableItems
import TableTriggers

/// A table with a stream and one checkpoint, on ideal groups, for tests.
package final class IdealStreams {
    static let table: String = "watched"

    package let clock: IdealScheduler
    package let tables: IdealTables
    /// The records of all writes.
    package private(set) var written: [TriggerPosition] = []
    /// Sees the checkpoint after each swap.
    package var observe: (TriggerCheckpoint) -> Void = { _ in }

    package init(seed: UInt64 = 1) {
        var limits: TableLimits = TableLimits()
        limits.shardCount = 2
        (clock, tables) = (IdealScheduler(seed: seed), IdealTables(limits: limits))
    }

    package var labels: [UInt64] {
        guard case .streams(let all) = try? ask(.list(table: Self.table)) else { return [] }
        return all.map(\.name.label)
    }

    package var checkpoint: String? {
        guard case .checkpoints(let all) = try? ask(.listCheckpoints(table: Self.table)) else { return nil }
        return all.first.map { String(buffer: $0.value) }
    }

    /// Begins a new stream, or ends the present one.
    package func setStream(isEnabled: Bool) {
        let edit: TableRequest.Edit = { old in
            var table =
                old ?? Table(TableSchema(name: Self.table, key: KeySchema(partition: KeyAttribute("k", .string))))
            if isEnabled {
                table.schema.stream = StreamSchema(.keysOnly)
            } else {
                table.schema.stream?.isEnabled = false
            }
            return table
        }
        _ = tables.perform(.edit(Self.table, edit))
        tables.wait(.zero)
    }

    package func write(_ count: Int) {
        for _ in 0..<count {
            let key: ByteBuffer = ByteBuffer(string: "\(written.count)")
            let address: ItemAddress = ItemAddress(table: 0, key: ItemKey(partition: key, sort: ByteBuffer()))
            let put: TableOperation = .write(
                [(address, ItemChange(.put, Item([Item.Attribute(ByteBuffer(string: "k"), .string(key))])))], name: nil)
            let outcome: TableOutcome = tables.perform(.perform(tables: [Self.table]) { _ in [put] })
            guard let stream = labels.last, let end = try? seek(.latest, in: stream).position else {
                preconditionFailure("the stream has no end after \(outcome)")
            }
            written.append(TriggerPosition(stream: stream, record: end))
        }
    }

    package func purge() { _ = try? ask(.purge(table: Self.table)) }

    @discardableResult
    package func swap(_ old: String?, for new: String?) -> String? {
        let values: [ByteBuffer?] = [old, new].map { $0.map { ByteBuffer(string: $0) } }
        let request: StreamRequest = .swapCheckpoint(table: Self.table, name: "name", old: values[0], new: values[1])
        guard case .checkpoint(let value?) = try? ask(request) else { return nil }
        TriggerCheckpoint(String(buffer: value)).map(observe)
        return String(buffer: value)
    }

    func seek(_ start: StreamRequest.Start, in stream: UInt64) throws(StreamFailure) -> StreamIterator {
        guard case .iterator(let iterator) = try ask(.seek(StreamName(table: Self.table, label: stream), start)) else {
            throw .trimmed
        }
        return iterator
    }

    func ask(_ request: StreamRequest) throws(StreamFailure) -> StreamAnswer {
        switch tables.perform(.stream(request)) {
        case .success(.stream(.expired)): throw .expiredIterator
        case .success(.stream(let answer)): return answer
        case .failure(.refused(let error)) where error.kind == .notFound: throw .forgotten
        case let other: throw .refused("\(other)")
        }
    }
}
