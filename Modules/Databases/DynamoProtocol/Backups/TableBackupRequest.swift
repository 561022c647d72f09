import TableEngine
import TableItems

/// What a client asks of the cluster's archive. Times are milliseconds since 1970.
package struct TableBackupRequest: Sendable {
    /// Returns the definition of a new table, given that of its source.
    package typealias Target = @Sendable (Table) throws(TableError) -> Table

    package enum Source: Sendable {
        case backup(BackupARN)
        /// Without a time, it is the latest state.
        case table(String, time: UInt64?)
    }

    package indirect enum Work: Sendable {
        /// These are answered by `recovery`.
        case describeRecovery(table: String)
        case updateRecovery(table: String, days: Int?, TableRequest.Edit)
        /// These are answered by `backup`.
        case createBackup(table: String, name: String)
        case describeBackup(BackupARN)
        case deleteBackup(BackupARN)
        /// Answered by `backups`.
        case listBackups
        /// These are answered by `table`.
        case restore(Source, as: String, Target)
        case deleteTable(String, TableRequest.Edit)
    }

    package let work: Work
    package internal(set) var name: RequestName?
}

package enum TableBackupAnswer: Sendable {
    /// The days are the whole ones for which the archive keeps its points.
    case recovery(Table, window: ClosedRange<UInt64>?, keptDays: Int)
    case backup(BackupDescription)
    case backups([BackupDescription])
    case table(Table, sizes: [TableSize]?)
}

package typealias TableBackupOutcome = Result<TableBackupAnswer, DynamoReply>
