import StateMachines
import TableItems

/// One atomic access to items, or one page of them. It names a table by its place in the request.
package enum TableOperation: Sendable {
    /// Reads different items at one instant. Gives `items`.
    case get([ItemAddress])
    /// Changes different items, all or none. Gives `written` or `rejected`.
    case write([(item: ItemAddress, change: ItemChange)], name: RequestName?)
    /// Gives `page`.
    case page(PageRequest)
    /// Fails with `refused`. Like the error of a plan, it counts only if the tables were not taken from a cache.
    case refuse(TableError)

    var isGet: Bool { if case .get = self { true } else { false } }
    var isRefusal: Bool { if case .refuse = self { true } else { false } }
}

package enum OperationResult: Equatable, Sendable {
    case items([StoredItem?])
    /// The report of each change. A repetition gets those of the request that was applied.
    case written(reports: [ByteBuffer], isRepetition: Bool)
    /// The error of each change that has one. Nothing was written.
    case rejected([TableError?])
    /// A page that is cut is not empty, and has usually reached a limit. Any other is the last.
    case page([StoredItem], isCut: Bool)
    /// The same for a request that skips loss, if it has met any in some shards.
    case partialPage([StoredItem], isCut: Bool, shards: [Int])

    /// The size of the items and reports that it has.
    package var byteCount: Int {
        switch self {
        case .items(let items): items.reduce(0) { $0 + ($1?.bytes.readableBytes ?? 0) }
        case .written(let reports, _): reports.reduce(0) { $0 + $1.readableBytes }
        case .rejected(let errors): errors.reduce(0) { $0 + ($1?.packedItem?.readableBytes ?? 0) }
        case .page(let items, _), .partialPage(let items, _, _): items.reduce(0) { $0 + $1.bytes.readableBytes }
        }
    }
}

package struct ItemAddress: Hashable, Sendable {
    package let table: Int
    package let key: ItemKey

    package init(table: Int, key: ItemKey) {
        (self.table, self.key) = (table, key)
    }
}

/// A page of a query or a scan, before any filter. It ends with the item that reaches the limit, or 1 MiB.
package struct PageRequest: Sendable {
    package enum Extent: Sendable {
        /// The items of a partition key whose ``ItemKey/sort`` is in a range.
        case partition(ByteBuffer, sortKeys: KeyRange, isReversed: Bool)
        /// One or more such ranges, one after the other. ``PageRequest/after`` is in the first.
        case partitions([PartitionRange], isReversed: Bool)
        case segment(Int, of: Int)
    }

    package let table: Int
    /// The place of an index among those of the table. It must not be in ``Table/building``.
    package var index: Int?
    package let extent: Extent
    /// The last item of the previous page: its key in the table, and in the index if there is one.
    package var after: (table: ItemKey, index: ItemKey?)?
    /// At least 1.
    package var limit: Int = .max
    /// Whether a local index gives whole items in place of its entries.
    package var fetchesItems: Bool = false
    /// Whether lost items are left out.
    package var skipsLoss: Bool = false

    package init(table: Int, _ extent: Extent) {
        (self.table, self.extent) = (table, extent)
    }

    /// Returns the segment that has a partition key.
    package static func segment(of partition: ByteBuffer, among count: Int) -> Int {
        (RowKeys.hash(of: partition) * count) >> 32
    }
}
