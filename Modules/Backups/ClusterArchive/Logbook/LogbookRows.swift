import GroupSnapshots
import StateMachines
import TableItems

/// The first byte of a key in the logbook. It is the whole key, unless a case says otherwise. Each case describes the
/// value, which is packed like the archive's files. A record begins with its length.
package enum LogbookTag: UInt8, Sendable {
    /// A random number.
    case version = 0
    /// The record `ArchiveCheckpoint`: term, label, note, pins, cursor, the last deleted tables.
    case checkpoint = 1
    /// Up to 1 MiB of the newest manifest's name and bytes. The key ends with the number of the piece.
    case manifest = 2
    /// The record `ArchiveStatus`.
    case status = 3
    /// The text of a problem.
    case problem = 4
    /// For each table: ID · first restorable time · last restorable time, optional.
    case windows = 5
    /// For each answered backup: ID · point, optional.
    case verdicts = 6
    /// The order of a new base.
    case baseOrder = 7
    /// The order of an adoption, with the place.
    case adoptionOrder = 8
    /// A random number that changes with the set of backups.
    case backupsVersion = 9
    /// The record `BackupOrder`. The key ends with the backup's ID.
    case backup = 10
    /// The bytes of a backup's caller. The key ends with the backup's ID.
    case backupDetails = 11
    /// The number of the last order of a point.
    case pointOrder = 12
    /// The number of the last order of a point that was answered.
    case pointAnswer = 13
    /// The ID of the last restore.
    case restoresVersion = 14
    /// The record `RestoreJob`. The key ends with its ID.
    case restore = 15
    /// The record `BackupReceipt`. The key ends with the request's digest.
    case receipt = 16
    /// The lease of the restores: the holder's random ID · a random number.
    case restoreLease = 17
    /// The time of the last confirmation, if there was one since the checkpoint.
    case confirmation = 18
    /// The record `ArchiverCandidate`: node · boot ID · position in the queue · place, and from 0.7 on interval ·
    /// retention. The key ends with the node's ID.
    case candidate = 20

    package var key: ByteBuffer { ByteBuffer(integer: rawValue) }
    package var range: KeyRange { KeyRange(prefix: key) }

    package func key(of id: UInt64) -> ByteBuffer {
        var bytes = key
        bytes.writeInteger(id)
        return bytes
    }
}

/// Some rows of the logbook, from one linearizable read.
package struct LogbookRows: Sendable {
    let rows: [ChangedRow]

    /// The value of the first row with a tag.
    package subscript(tag: LogbookTag) -> ByteBuffer? { values(of: tag).first }

    package func records<Record: Packable>(_ tag: LogbookTag, as _: Record.Type) throws(ArchiveFailure) -> [Record] {
        var records: [Record] = []
        for value in values(of: tag) {
            guard let record = try? Record(packed: value) else { throw .laterLogbook }
            records.append(record)
        }
        return records
    }

    func values(of tag: LogbookTag) -> [ByteBuffer] {
        rows.filter { $0.key.readableBytesView.first == tag.rawValue }.compactMap(\.value)
    }
}
