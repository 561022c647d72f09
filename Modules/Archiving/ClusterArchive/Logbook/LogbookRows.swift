import GroupSnapshots
import StateMachines
import TableItems

/// The first byte of a key in the logbook. <doc:Archiving> has the rows.
package enum LogbookTag: UInt8, Sendable {
    case version = 0
    case checkpoint = 1
    case manifest = 2
    case status = 3
    case problem = 4
    case windows = 5
    case verdicts = 6
    case baseOrder = 7
    case adoptionOrder = 8
    case backupsVersion = 9
    case backup = 10
    case backupDetails = 11
    case pointOrder = 12
    case pointAnswer = 13
    case restoresVersion = 14
    case restore = 15
    case receipt = 16
    case restoreLease = 17
    case confirmation = 18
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
