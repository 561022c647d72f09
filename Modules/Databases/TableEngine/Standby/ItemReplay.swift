import PlantedBugs
import StateMachines
import TableItems

/// Applies the changes of items to a table of a standby, without transactions.
///
/// Each round reads some old items, then changes their entries, and only then the items. So a repetition either finds
/// the old item, which names the entries to remove, or the new one, whose entries are complete.
final class ItemReplay {
    /// The changes that one shard still needs, with the whole keys of their rows.
    private struct Share {
        let shard: Int
        var changes: ArraySlice<StandbyRequest.Change> = []
    }

    /// The shards of a round. Each returns at least one item, however large.
    private static let shardLimit: Int = 32
    private static let itemLimit: Int = 4096

    private let schema: TableSchema
    private let version: Int
    private let pass: UInt64
    private let calls: Calls
    private let completion: Completion<StandbyAnswer>
    private var shares: [Share]

    init(
        of changes: [StandbyRequest.Change], in schema: TableSchema, version: Int, pass: UInt64, through calls: Calls,
        then next: @escaping Completion<StandbyAnswer>
    ) {
        self.schema = schema
        self.version = version
        self.pass = pass
        self.calls = calls
        completion = next
        shares = schema.sharding.shards.map { Share(shard: $0) }
        for change in changes {
            let row = RowKeys.key(.item, schema.id, rest: change.key)
            shares[schema.sharding.shard(ofRow: row)].changes.append((key: row, value: change.value))
        }
    }

    func run() {
        shares.removeAll { $0.changes.isEmpty }
        guard !shares.isEmpty else { return completion(.success(.done)) }
        let round = Array(shares.prefix(Self.shardLimit))
        gatherAll(round) {
            readOldItems(of: $0, among: round.count, then: $1)
        } then: { [self] (result: Result<[[ByteBuffer?]], Setback>) in
            guard let found = result.value(else: completion) else { return }
            guard found.allSatisfy({ !$0.isEmpty }) else { return completion(.failure(.malformed)) }
            do throws(TableError) {
                try replace(found)
            } catch {
                completion(.failure(.failed(.refused(error))))
            }
        }
    }

    private func readOldItems(of share: Share, among count: Int, then next: @escaping Completion<[ByteBuffer?]>) {
        guard !schema.indexes.isEmpty || schema.expiry != nil else {
            return next(.success(Array(repeating: nil, count: share.changes.count)))
        }
        let keys: [ByteBuffer] = share.changes.prefix(Self.itemLimit / count).map { $0.key }
        let step = ReadValues(keys: keys, byteLimit: TableLimits.pageBytes / count)
        calls.send(step, to: .shard(share.shard), version: version, then: next)
    }

    /// Replaces as many of the stored items as the batches have room for.
    private func replace(_ found: [[ByteBuffer?]]) throws(TableError) {
        var entries = RowBatch(for: schema)
        var items = RowBatch(for: schema)
        for (place, values) in found.enumerated() {
            for stored in values where entries.hasRoom && items.hasRoom {
                guard let change = shares[place].changes.popFirst() else { break }
                let new = try newItem(of: change)
                entries.changeEntries(of: change.key, from: try oldItem(in: stored), to: new)
                items.change(change.key, to: new)
            }
        }
        write(PlantedBug.standbyLeavesEntries.isPlanted ? [items, entries] : [entries, items])
    }

    private func write(_ batches: ArraySlice<RowBatch>) {
        guard let batch = batches.first else { return run() }
        batch.write(through: calls, version: version, pass: pass) { [self] result in
            if result.value(else: completion) != nil { write(batches.dropFirst()) }
        }
    }

    private func newItem(of change: StandbyRequest.Change) throws(TableError) -> LoadedItem? {
        guard let bytes = change.value else { return nil }
        let item = try LoadedItem(bytes, in: schema)
        guard item.row == change.key else { throw .validation("An item of \(schema.name) does not have its row's key") }
        return item
    }

    private func oldItem(in stored: ByteBuffer?) throws(TableError) -> Item? {
        guard let stored else { return nil }
        guard let item = try? Item(packed: StoredItem(packed: stored).bytes) else {
            throw TableError(.damaged, "An item of the table \(schema.name) cannot be read")
        }
        return item
    }
}
