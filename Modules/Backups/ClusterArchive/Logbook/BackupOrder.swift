import StateMachines
import TableItems

/// A request to keep a table beyond the window.
package struct BackupOrder: ArchiveRecord {
    /// A random number.
    package let id: UInt64
    package let name: String
    package let tableID: UInt64
    package let tableName: String
    /// When it was made, in milliseconds since 1970.
    package let time: UInt64
    /// What listings show of the table: when it was created, and its size. The archive does not keep them.
    package var tableTime: UInt64?
    package var itemCount: Int?
    package var byteCount: Int?

    package init(id: UInt64, name: String, tableID: UInt64, tableName: String, time: UInt64) {
        self.id = id
        self.name = name
        self.tableID = tableID
        self.tableName = tableName
        self.time = time
    }

    init(of backup: NamedBackup) {
        self.init(
            id: backup.id, name: backup.name, tableID: backup.tableID, tableName: backup.tableName, time: backup.time)
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            id: fields.unpack(), name: fields.unpack(), tableID: fields.unpack(), tableName: fields.unpack(),
            time: fields.unpack())
        tableTime = try fields.unpack()
        itemCount = try fields.unpack()
        byteCount = try fields.unpack()
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(id, name, tableID, tableName, time, tableTime, itemCount, byteCount)
    }

    /// Returns the backup at a point, if the table is restorable there.
    func backup(at manifest: PointManifest) -> NamedBackup? {
        guard let part = manifest[.table(tableID)], part.isRestorable, let base = part.base else { return nil }
        return NamedBackup(
            id: id, name: name, tableID: tableID, tableName: tableName, time: time, point: manifest.point.number,
            firstNeededPoint: base.firstPoint)
    }
}

/// The archiver's answer to a ``BackupOrder``.
struct BackupVerdict {
    let id: UInt64
    /// `nil` if the backup has failed.
    let point: Int?
}

extension BackupVerdict: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(id: buffer.unpack(), point: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(id, point) }
}
