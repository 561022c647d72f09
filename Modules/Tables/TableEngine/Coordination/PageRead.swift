import StateMachines
import TableItems

/// Fills a page from the shard of a partition key, or from those of a segment in their order.
final class PageRead {
    /// The most shards that are read at once.
    private static let widthLimit: Int = 16

    private let errand: Errand
    private let completion: Completion<OperationResult>
    private let isReversed: Bool
    private let isScan: Bool
    private let fetched: TableSchema?
    private var range: KeyRange
    private var shards: Range<Int>
    private var room: Read.Limit
    private var items: [StoredItem] = []
    /// The shards in which it has met loss; `nil` if that is a failure.
    private var damagedShards: [Int]?

    init(
        _ request: PageRequest, of schema: TableSchema, for errand: Errand,
        then next: @escaping Completion<OperationResult>
    ) {
        (self.errand, completion) = (errand, next)
        let index: IndexSchema? = request.index.map { schema.indexes[$0] }
        let space: UInt64 = index?.id ?? schema.id
        fetched = request.fetchesItems && index?.isGlobal == false ? schema : nil
        room = (itemCount: request.limit, byteCount: TableLimits.pageBytes)
        damagedShards = request.skipsLoss ? [] : nil
        let lastHash: Int
        switch request.extent {
        case .partition(let key, let sortKeys, let isReversed):
            (range, self.isReversed) = (RowKeys.rows(of: key, in: space, sortKeys: sortKeys), isReversed)
            (lastHash, isScan) = (RowKeys.hash(of: key), false)
        case .segment(let number, let count):
            lastHash = RowKeys.firstHash(ofPart: number + 1, among: count) - 1
            range = RowKeys.rows(withHashes: RowKeys.firstHash(ofPart: number, among: count)..<lastHash + 1, in: space)
            (isReversed, isScan) = (false, true)
        }
        if let (item, entry) = request.after {
            range = range.after(
                RowKeys.row(entry ?? item, in: space, of: entry == nil ? nil : item), isReversed: isReversed)
        }
        // At least one shard is asked, since only a shard can tell that the table is gone.
        let last: Int = schema.sharding.shard(ofHash: lastHash)
        shards = min(schema.sharding.shard(ofRow: range.start), last)..<last + 1
    }

    func run(width: Int = 1) {
        let step: Read = .range(range, isReversed: isReversed, limit: room, itemsOf: fetched)
        var byteCount = 0
        gather(Array(shards.prefix(width))) { (shard, next: @escaping Completion<Errand.Rows>) in
            var errand = errand
            errand.width = width
            // The further shards are read on a guess, which is given up once the page is likely to be full.
            if shard != shards.first { errand.veto = { byteCount >= TableLimits.pageBytes ? .noRoom : nil } }
            read(step, in: shard, for: errand) { result in
                for case let item? in (try? result.get().items) ?? [] { byteCount += item.byteCount }
                next(result)
            }
        } then: { [self] results in
            let before: Read.Limit = room
            for (place, result) in results.enumerated() {
                if case .failure = result, place > 0, byteCount >= TableLimits.pageBytes { return run() }
                guard let rows = result.value(else: completion) else { return }
                for case let item? in rows.items {
                    items.append(item)
                    (room.itemCount, room.byteCount) = (room.itemCount - 1, room.byteCount - item.byteCount)
                    guard room.itemCount > 0, room.byteCount > 0 else {
                        return end(isCut: true)
                    }
                }
                if let last = rows.last {
                    // Intents have counted towards the limit. Backups rely on one read of a shard for each page.
                    if isScan, !items.isEmpty { return end(isCut: true) }
                    range = range.after(last, isReversed: isReversed)
                    return run()
                }
                shards = shards.dropFirst()
            }
            guard !shards.isEmpty else { return end(isCut: false) }
            // As many shards as would fill the page if they are like the last ones.
            let factor: Int = min(
                room.itemCount / max(before.itemCount - room.itemCount, 1),
                room.byteCount / max(before.byteCount - room.byteCount, 1))
            run(width: min(width * min(factor, 3) + 1, Self.widthLimit))
        }
    }

    private func read(_ step: Read, in shard: Int, for errand: Errand, then next: @escaping Completion<Errand.Rows>) {
        errand.read(step, in: shard) { [self] result in
            guard result.isLoss, damagedShards != nil else { return next(result) }
            damagedShards?.append(shard)
            ReadRest(read: step).send(to: shard, for: errand, then: next)
        }
    }

    private func end(isCut: Bool) {
        guard let damagedShards, !damagedShards.isEmpty else { return completion(.success(.page(items, isCut: isCut))) }
        completion(.success(.partialPage(items, isCut: isCut, shards: damagedShards.distinct)))
    }
}
