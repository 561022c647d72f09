import RowGroups
import StateMachines
import TableItems

/// What a client asks of the tables. Its functions may be called several times, and must have no effect.
package enum TableRequest: Sendable {
    /// Returns independent operations on some tables, which come in the order of their names in the request. It has to
    /// return the same number at each call. Its error counts only if the tables were not taken from a cache.
    package typealias Plan = @Sendable ([Table]) throws(TableError) -> [TableOperation]
    /// Returns what a table is to become. Its name and its key cannot change, nor can an index that has an ID.
    package typealias Edit = @Sendable (Table?) throws(TableError) -> Table

    /// Answered by `performed`. A table that is being deleted is not found.
    case perform(tables: [String], Plan)
    /// The same, but the plan and the answer leave out the tables that are not found.
    case performOnExisting(tables: [String], Plan)
    /// Answered by `table`, with sizes if they are asked for and all shards answer.
    case describe(String, withSizes: Bool)
    /// Adds the sizes to the `table` that answers another request, if all shards answer.
    indirect case measuring(TableRequest)
    /// Creates, changes or deletes a table. Answered by `table`, with what the edit has returned, its IDs and its time.
    case edit(String, request: RequestName? = nil, Edit)
    /// Answered by `names`, which are all, in their order.
    case list
    /// Answered by `draft`.
    case draft(DraftRequest)
    /// Answered by `recovery`.
    case recover(RecoveryRequest)
    /// Answered by `standby`, or by `draft` or `names` if it is about those.
    indirect case standby(StandbyRequest)
    /// Answered by `stream`.
    indirect case stream(StreamRequest)

    /// Whether any plane of a node may serve it. The other requests go to the plane that makes the visits, because they
    /// can begin a backfill, which a visit must not begin again.
    package var suitsAnyPlane: Bool {
        switch self {
        case .perform, .performOnExisting, .stream: true
        default: false
        }
    }
}

package enum TableAnswer: Sendable {
    case performed([Table], [Result<OperationResult, TableFailure>])
    /// The sizes are those of the table, and then of each index.
    case table(Table, sizes: [TableSize]?)
    case names([String])
    case draft(DraftAnswer)
    case recovery(RecoveryReport)
    case standby(StandbyAnswer)
    indirect case stream(StreamAnswer)
}

package typealias TableOutcome = Result<TableAnswer, TableFailure>

/// Why a request or one of its operations has no result. Only after `unknown` may it have had an effect.
package enum TableFailure: Error, Equatable, Sendable {
    /// The error of a plan or an edit.
    case refused(TableError)
    case notFound(table: String)
    /// Other transactions have held the items at these places of the operation for all of its time.
    case conflict([Int])
    /// The items of a transaction have more than 4 MB, before or after it.
    case transactionIsTooLarge
    /// A request with the same token and another content was applied.
    case tokenIsUsed
    /// An earlier try was applied or rejected, and the items that it has returned are no longer kept.
    case replyIsDropped(wasApplied: Bool)
    case notApplied(GroupFailure)
    case unknown(GroupFailure)

    package static let noRoom: TableFailure = .notApplied(
        GroupFailure(.busy, "the node does not have the memory for the reply now: try again later"))
}

package struct TableSize: Equatable, Sendable {
    package var itemCount: Int = 0
    /// An estimate from a sample, which is exact for a small table.
    package var byteCount: Int = 0
    /// The rows that transactions hold.
    package var intentCount: Int = 0
    /// The receipts of a table, with the replies that they keep.
    package var receiptBytes: Int?

    func adding(_ other: TableSize) -> TableSize {
        TableSize(
            itemCount: itemCount + other.itemCount, byteCount: byteCount + other.byteCount,
            intentCount: intentCount + other.intentCount,
            receiptBytes: other.receiptBytes.map { $0 + (receiptBytes ?? 0) })
    }
}

extension TableSize {
    package init(items: Int, bytes: Int) { self.init(itemCount: items, byteCount: bytes) }
}
