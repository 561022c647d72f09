import StateMachines
import TableItems

/// A request about a *draft*: a table that is filled out of sight, and then takes its name in one step. Each can be
/// repeated after any failure.
package enum DraftRequest: Sendable {
    /// Throws unless the draft may take the place of a table. One that is being deleted is not asked about.
    package typealias Consent = @Sendable (Table) throws(TableError) -> Void

    /// Answered by `source`.
    case findSource(table: String)
    /// Begins a draft of a table whose IDs are 0. Answered by `begun`.
    case begin(Table)
    /// Adds packed items, each to the indexes that it fits. Different items must have different keys. The order of
    /// their rows is the cheapest one.
    case loadPacked(DraftName, [ByteBuffer])
    /// Makes the draft the table, if it has this number of items. Each load must have succeeded.
    /// The source is any number that identifies the origin of the items.
    case install(DraftName, itemCount: Int, source: UInt64, Consent)
    /// Does the same only in place of the table with this ID, so the deletion of that table cancels the restore.
    case installOver(placeholder: UInt64, DraftName, itemCount: Int)
    /// Removes the draft, unless it is installed.
    case discard(DraftName)

    package static func load(_ name: DraftName, _ items: [Item]) -> Self { .loadPacked(name, items.map(\.packed)) }
}

package enum DraftAnswer: Equatable, Sendable {
    /// The source of the last draft that was installed under the name, even if that table is gone.
    case source(UInt64?)
    case begun(DraftName)
    case done
}

package struct DraftName: Equatable, Sendable {
    package let table: String
    /// The ID that the table will have.
    package let id: UInt64

    package init(table: String, id: UInt64) {
        self.table = table
        self.id = id
    }

    var key: ByteBuffer { RowKeys.key(.draft, id, rest: ByteBuffer(string: table)) }
}

extension DraftName: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), id: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(table, id) }
}
