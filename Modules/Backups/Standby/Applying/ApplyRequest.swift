import ClusterArchive
import ClusterBackup
import GroupSnapshots
import KeyQueries
import StateMachines
import TableEngine
import TableItems

/// A request with which a restore or a follower applies an archive to a cluster. Each can be repeated after any
/// failure. The answer is `done`, unless another one is named.
package enum ApplyRequest: Equatable, Sendable {
    /// A part of the restore of a table. The IDs are those of `begun`.
    package enum TableDraft: Equatable, Sendable {
        /// Answered by `source`.
        case findSource(table: String)
        /// Answered by `table`.
        case lookUp(table: String)
        /// Begins a draft with the definition of a table. Answered by `begun`.
        case begin(Table)
        /// Adds packed items with different keys.
        case load(DraftName, [ByteBuffer])
        /// Installs the draft if it has this number of items. An existing table must have the given ID, and must not be
        /// protected, unless a follower replaces it.
        case install(DraftName, itemCount: Int, source: UInt64, replacing: UInt64?)
        case discard(DraftName)

        package var table: String {
            switch self {
            case .findSource(let table), .lookUp(let table): table
            case .begin(let table): table.schema.name
            case .load(let name, _), .install(let name, _, _, _), .discard(let name): name.table
            }
        }
    }

    /// What a follower does to a database.
    package enum DatabaseWork: Equatable, Sendable {
        /// Sets and removes the live rows, or those of a draft.
        case write([ChangedRow], draft: UInt64?)
        /// Begins a draft. Answered by `begun`, or by `done` if one was installed for this pass.
        case begin
        case install(draft: UInt64)
        case discard(draft: UInt64)
    }

    /// What a follower does while it applies a point.
    package enum Work: Equatable, Sendable {
        /// Answered by `names`.
        case listTables
        case draft(TableDraft)
        /// Gives a table the settings of a definition, and applies changes in the order of their keys. Fails as
        /// `needsLoad` if the table is missing, or has another schema.
        case changeTable(Table, [ChangedRow])
        case removeTable(String)
        case database(Int, DatabaseWork)
        /// Answered by `keys`, with the deleted ones too.
        case listKeys(RangeRequest)
        /// Replaces the state of keys at one member, by a merge with the objects of the archive. An empty object
        /// removes its key. Answered by `merged`.
        case mergeKeys(BackupRequest)
        /// Fails as `unavailable` while this member may still store keys for an earlier pass.
        case awaitMerges
    }

    /// The most rows or items of a request, and their size.
    package static let rowLimit: Int = 1 << 16
    package static let byteLimit: Int = 8 << 20

    /// Restores a table in a cluster that is not a standby.
    case draft(TableDraft)
    /// Stores a claim, if one is given and the cluster has none for the archive. Answered by `claim`, with the first.
    case claim(archive: UInt64, RestoreClaim?)
    /// Answered by `role`, with the one that this node has on its disk.
    case readRole
    /// Answered by `limit`, with the size of the largest plain value that a follower may merge.
    case readValueLimit
    /// Answered by `names`, with the words for some data that the cluster has. There are none if it is empty.
    case findData
    /// Answered like `readRole`, usually before the role has changed. Repeat it until it has.
    case becomeStandby
    /// Answered by `record`.
    case readRecord
    /// Reads it in format 1 if that can express it. Release 0.8 asks so while the ring has a record of 0.6.
    case readEarlierRecord
    /// Answered by `record`, which is the new one if the swap has succeeded.
    case swapRecord(old: StandbyRecord?, new: StandbyRecord)
    /// Fails as `overtaken` unless the record is in this ``StandbyRecord/pass``.
    case follow(Work, pass: Int)
    /// Closes all groups, and then changes the role like `becomeStandby`. The record has to be promoted first.
    case promote
    /// A request about the archive that the cluster itself keeps.
    case logbook(LogbookRequest)
}
