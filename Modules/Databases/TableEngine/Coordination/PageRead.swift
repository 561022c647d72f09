import StateMachines
import TableItems

/// Fills a page from the ranges of some partition keys, or from the shards of a segment, in their order.
final class PageRead {
    private struct Part: Equatable {
        let shard: Int
        var range: KeyRange
    }

    /// The most parts that are read at once.
    private static let widthLimit: Int = 64

    private let errand: Errand
    private let completion: Completion<OperationResult>
    private let isReversed: Bool
    private let isScan: Bool
    private let fetched: TableSchema?
    private var parts: ArraySlice<Part>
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
        func part(_ keys: PartitionRange) -> Part {
            Part(
                shard: schema.sharding.shard(ofHash: RowKeys.hash(of: keys.partition)),
                range: RowKeys.rows(of: keys.partition, in: space, sortKeys: keys.sort))
        }
        let after = request.after.map { item, entry in
            RowKeys.row(entry ?? item, in: space, of: entry == nil ? nil : item)
        }
        switch request.extent {
        case .partition(let key, let sortKeys, let isReversed):
            (parts, self.isReversed, isScan) = ([part((key, sortKeys))][...], isReversed, false)
        case .partitions(let ranges, let isReversed):
            (parts, self.isReversed, isScan) = (ranges.map(part)[...], isReversed, false)
        case .segment(let number, let count):
            let end = RowKeys.firstHash(ofPart: number + 1, among: count)
            let range = RowKeys.rows(withHashes: RowKeys.firstHash(ofPart: number, among: count)..<end, in: space)
            // At least one shard is asked, since only a shard can tell that the table is gone.
            let last = schema.sharding.shard(ofHash: end - 1)
            let first = min(schema.sharding.shard(ofRow: (after.map(range.from) ?? range).start), last)
            (parts, isReversed, isScan) = ((first...last).map { Part(shard: $0, range: range) }[...], false, true)
        }
        if let after { advance(past: after) }
    }

    func run(width: Int = 1) {
        var byteCount = 0
        gather(Array(parts.prefix(width))) { (part, next: @escaping Completion<Errand.Rows>) in
            var errand = errand
            errand.width = width
            // The further parts are read on a guess, which is given up once the page is likely to be full.
            if part != parts.first { errand.veto = { byteCount >= TableLimits.pageBytes ? .noRoom : nil } }
            let step: Read = .range(part.range, isReversed: isReversed, limit: room, itemsOf: fetched)
            read(step, in: part.shard, for: errand) { result in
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
                    advance(past: last)
                    return run()
                }
                parts = parts.dropFirst()
            }
            guard !parts.isEmpty else { return end(isCut: false) }
            // As many parts as would fill the page if they are like the last ones: 64 empty ones take three rounds.
            let factor: Int = min(
                room.itemCount / max(before.itemCount - room.itemCount, 1),
                room.byteCount / max(before.byteCount - room.byteCount, 1))
            run(width: min(width * min(factor, 7) + 1, Self.widthLimit))
        }
    }

    private func advance(past row: ByteBuffer) {
        parts[parts.startIndex].range = parts[parts.startIndex].range.after(row, isReversed: isReversed)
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
