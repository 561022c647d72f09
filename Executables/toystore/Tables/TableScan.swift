/// The place of a scan in one segment of a table.
///
/// A page has the items of a partition key as they were at one instant. So the last partition key of a page that is
/// cut is read again with the next page, unless it fills the page alone.
struct ScanCursor: Sendable {
    let keyNames: [String]
    /// The key after which the next page begins; `nil` at the beginning, and after the last page.
    private(set) var start: JSONSlice?
    /// The partition key of `start`, if all of its items were returned. Further ones are of a later instant.
    private var finished: JSONSlice?
    /// The shards in which the last page has passed lost data.
    private(set) var damagedShards: [Int] = []

    init(keyNames: [String]) { self.keyNames = keyNames }

    /// Moves past a reply to `Scan`, and returns the items to keep.
    mutating func advance(over page: JSONSlice) -> [JSONSlice] {
        var items: [JSONSlice] = page["Items"]?.elements ?? []
        let (partition, earlier): (String, JSONSlice?) = (keyNames.first ?? "", finished)
        start = page["LastEvaluatedKey"]
        damagedShards = (page["Gaps"]?.elements ?? []).compactMap { Int($0["Shard"]?.description ?? "") }
        if let open = start?[partition], let last = items.lastIndex(where: { $0[partition] != open }) {
            items.removeSubrange((last + 1)...)
            (start, finished) = (JSONSlice(members: items[last].picking(keyNames)), items[last][partition])
        }
        return Array(items.drop { $0[partition] == earlier })
    }
}

/// Reads all items of a table, in several segments at once.
struct TableScan {
    private static let segmentCount: Int = 4

    let table: RemoteTable
    let definition: TableDefinition
    /// Whether lost items are left out. Otherwise they end the scan.
    let skipsLoss: Bool

    /// Passes the items to `body`, one page at a time. Returns their number, and a sentence for each gap.
    func run(on console: Console, _ body: ([JSONSlice]) async throws -> Void) async throws -> (
        count: Int, gaps: [String]
    ) {
        guard !definition.isIncomplete else {
            throw CommandFailure(
                .no, "the restore of the table \(table.name) is incomplete. Repeat it, or delete the table.")
        }
        let total: Double? = definition.table["ItemCount"].flatMap { Double($0.description) }
        var (progress, count): (BulkProgress, Int) = (BulkProgress(on: console), 0)
        var damagedShards: Set<Int> = []
        defer { progress.clear() }
        try await withThrowingTaskGroup(of: (Int, ScanCursor, [JSONSlice]).self) { group in
            for segment in 0..<Self.segmentCount {
                group.addTask { try await read(segment, from: ScanCursor(keyNames: definition.keyNames)) }
            }
            while let (segment, cursor, items) = try await group.next() {
                if cursor.start != nil { group.addTask { try await read(segment, from: cursor) } }
                try await body(items)
                count += items.count
                damagedShards.formUnion(cursor.damagedShards)
                progress.show(
                    "\(Quantity.items(count)) of \(table.name) read", part: total.map { Double(count) / max($0, 1) })
            }
        }
        guard try await table.describe()?["TableId"] == definition.table["TableId"] else {
            throw CommandFailure(.no, "the table \(table.name) was deleted while it was read.")
        }
        return (count, damagedShards.sorted().map { "table \(table.name) may have lost items in shard \($0)" })
    }

    private func read(_ segment: Int, from cursor: ScanCursor) async throws -> (Int, ScanCursor, [JSONSlice]) {
        var cursor: ScanCursor = cursor
        let page: JSONSlice = try await table.call(
            "Scan",
            [
                ("Segment", JSONSlice("\(segment)")), ("TotalSegments", JSONSlice("\(Self.segmentCount)")),
                ("ConsistentRead", JSONSlice("true")), ("ExclusiveStartKey", cursor.start),
                ("SkipLoss", skipsLoss ? JSONSlice("true") : nil),
            ])
        let items: [JSONSlice] = cursor.advance(over: page)
        return (segment, cursor, items)
    }
}
