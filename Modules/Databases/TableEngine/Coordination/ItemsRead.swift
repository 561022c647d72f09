import PlantedBugs
import StateMachines
import TableItems

/// Reads items at one instant.
///
/// Two reads that find the same stamps show that nothing has changed between them. An absent item has no stamp, and may
/// have come and gone. So if one is absent or has changed, a transaction holds the items and reads them.
struct ItemsRead {
    let items: [ItemAddress]
    let tables: [Table]
    let errand: Errand

    func run(then next: @escaping Completion<[StoredItem?]>) {
        guard items.count > 1, !PlantedBug.itemsAreReadOnce.isPlanted else { return readEach(then: next) }
        readEach { result in
            guard let first = result.value(else: next) else { return }
            guard !first.contains(nil) || PlantedBug.absentItemIsUnchanged.isPlanted else { return hold(then: next) }
            readEach { result in
                guard let second = result.value(else: next) else { return }
                if first.map(\.?.stamp) == second.map(\.?.stamp) { next(.success(first)) } else { hold(then: next) }
            }
        }
    }

    private func readEach(then next: @escaping Completion<[StoredItem?]>) {
        var errand = errand
        let rows: [ByteBuffer] = items.map { $0.row(in: tables) }
        let shards: [(shard: Int, places: [Int])] = errand.shards(of: rows)
        if rows.count == 1 {
            return errand.read(.keys(rows), in: shards[0].shard) { result in
                guard let found = result.value(else: next)?.items else { return }
                next(found.count == 1 ? .success(found) : .failure(.failed(.transactionIsTooLarge)))
            }
        }
        var byteCount = 0
        if shards.count > 1 {
            errand.width = shards.count
            errand.veto = { byteCount > TableLimits.transactionBytes ? .failed(.transactionIsTooLarge) : nil }
        }
        gatherAll(shards) { (part, next: @escaping Completion<Errand.Rows>) in
            errand.read(.keys(part.places.map { rows[$0] }), in: part.shard) { result in
                for case let item? in (try? result.get().items) ?? [] { byteCount += item.byteCount }
                next(result)
            }
        } then: { result in
            guard let answers = result.value(else: next) else { return }
            let all: [StoredItem?] = answers.flatMap(\.items)
            guard all.count == rows.count, byteCount <= TableLimits.transactionBytes else {
                return next(.failure(.failed(.transactionIsTooLarge)))
            }
            var ordered: [StoredItem?] = all
            for (place, item) in zip(shards.lazy.flatMap(\.places), all) { ordered[place] = item }
            next(.success(ordered))
        }
    }

    private func hold(then next: @escaping Completion<[StoredItem?]>) {
        Transaction.run(WritePlan(items.map { ($0, nil) }, on: tables, name: nil, for: errand), for: errand) { result in
            guard let outcome = result.mapError(\.withoutEffect).value(else: next) else { return }
            let found: [StoredItem?]? = try? outcome.results.map { try StoredItem?(packed: $0.report ?? ByteBuffer()) }
            next(found.map { .success($0) } ?? .failure(.malformed.withoutEffect))
        }
    }
}
