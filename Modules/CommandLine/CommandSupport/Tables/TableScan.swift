import GroupSnapshots
import StateMachines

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
            move(past: items[last], endingPartition: true)
        }
        return Array(items.drop { $0[partition] == earlier })
    }

    mutating func move(past item: JSONSlice, endingPartition: Bool) {
        start = JSONSlice(members: item.picking(keyNames))
        finished = endingPartition ? item[keyNames.first ?? ""] : nil
    }
}

/// Reads all items of a table: from a snapshot, and if that fails and tolerates it, the rest from the live table.
package struct TableScan {
    /// What a scan has read.
    package struct Outcome {
        package var count: Int = 0
        /// A sentence for each gap.
        package var gaps: [String] = []
        /// Why it has left its snapshot.
        package var lack: String?
    }

    private typealias Receiver = ([JSONSlice], _ part: Double?) async throws -> Void

    private static let segmentCount: Int = 4

    package let table: RemoteTable
    package let definition: TableDefinition
    /// The snapshot that the definition is from.
    package let snapshot: RemoteSnapshot?
    /// Whether lost items are left out. Otherwise they end the scan.
    package let skipsLoss: Bool

    package init(table: RemoteTable, definition: TableDefinition, snapshot: RemoteSnapshot?, skipsLoss: Bool) {
        self.table = table
        self.definition = definition
        self.snapshot = snapshot
        self.skipsLoss = skipsLoss
    }

    /// Passes the items to `body`, one page at a time.
    package func run(on console: Console, _ body: ([JSONSlice]) async throws -> Void) async throws -> Outcome {
        guard !definition.isIncomplete else {
            throw CommandFailure(
                .no, "the restore of the table \(table.name) is incomplete. Repeat it, or delete the table.")
        }
        let total: Double? = definition.table["ItemCount"].flatMap { Double($0.description) }
        var progress = BulkProgress(on: console)
        var outcome = Outcome()
        defer { progress.clear() }
        func pass(_ items: [JSONSlice], part: Double?) async throws {
            if !items.isEmpty { try await body(items) }
            outcome.count += items.count
            let counted = total.map { Double(outcome.count) / max($0, 1) }
            progress.show("\(Quantity.items(outcome.count)) of \(table.name) read", part: part ?? counted)
        }
        var buffer = PartitionBuffer(keyNames: definition.keyNames)
        if let snapshot {
            do {
                try await read(snapshot, through: &buffer, pass)
                return outcome
            } catch let lack as RemoteSnapshot.Lack {
                outcome.lack = try snapshot.tolerate(lack)
            }
        }
        let damagedShards = try await scan(from: buffer.cursor, pass)
        outcome.gaps = damagedShards.sorted().map { "table \(table.name) may have lost items in shard \($0)" }
        return outcome
    }

    private func read(_ snapshot: RemoteSnapshot, through buffer: inout PartitionBuffer, _ pass: Receiver) async throws
    {
        var batch = try await snapshot.items(of: table.name, from: ByteBuffer())
        while let cursor = batch.next {
            async let following = snapshot.items(of: table.name, from: cursor)
            let items = try buffer.advance(over: batch.rows, to: cursor)
            try await pass(items, Double(PartitionBuffer.hash(in: cursor)) / 0x1p32)
            batch = try await following
        }
        try await pass(buffer.advance(over: batch.rows, to: nil), 1)
    }

    /// Reads the live table, whose items have the same order as in a snapshot. Returns the shards with lost data.
    private func scan(from first: ScanCursor, _ pass: Receiver) async throws -> Set<Int> {
        let count = first.start == nil ? Self.segmentCount : 1
        var damagedShards: Set<Int> = []
        try await withThrowingTaskGroup(of: (Int, ScanCursor, [JSONSlice]).self) { group in
            for segment in 0..<count { group.addTask { try await read(segment, of: count, from: first) } }
            while let (segment, cursor, items) = try await group.next() {
                if cursor.start != nil { group.addTask { try await read(segment, of: count, from: cursor) } }
                try await pass(items, nil)
                damagedShards.formUnion(cursor.damagedShards)
            }
        }
        guard try await table.describe()?["TableId"] == definition.table["TableId"] else {
            throw CommandFailure(.no, "the table \(table.name) was deleted while it was read.")
        }
        return damagedShards
    }

    private func read(_ segment: Int, of count: Int, from cursor: ScanCursor) async throws -> (
        Int, ScanCursor, [JSONSlice]
    ) {
        var cursor: ScanCursor = cursor
        let page: JSONSlice = try await table.call(
            "Scan",
            [
                ("Segment", JSONSlice("\(segment)")), ("TotalSegments", JSONSlice("\(count)")),
                ("ConsistentRead", JSONSlice("true")), ("ExclusiveStartKey", cursor.start),
                ("SkipLoss", skipsLoss ? JSONSlice("true") : nil),
            ])
        let items: [JSONSlice] = cursor.advance(over: page)
        return (segment, cursor, items)
    }
}
