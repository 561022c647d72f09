import JSONText
import StateMachines
import TableEngine
import TableItems

/// Where the items of a restored table come from. It is stored in the settings of the table and of its placeholder.
package struct RestoreOrigin: Equatable, Sendable {
    package let archive: UInt64
    package let point: Int
    package let tableID: UInt64
    private let tableName: String
    /// A time at which the source had these items, in milliseconds since 1970.
    package let time: UInt64
    package var backup: BackupARN?
    /// The digest by which the retries of the request are known.
    package var request: ByteBuffer?
    /// Why the restore has ended without a table.
    package var failure: String?

    package init(archive: UInt64, point: Int, tableID: UInt64, tableName: String, time: UInt64) {
        self.archive = archive
        self.point = point
        self.tableID = tableID
        self.tableName = tableName
        self.time = time
    }

    func write(isInProgress: Bool, in region: String, to json: inout JSONWriter) {
        json.object("RestoreSummary") { json in
            json.write("SourceBackupArn", backup?.text(in: region))
            json.write("SourceTableArn", TableDescription.arn(of: tableName, in: region))
            json.write("RestoreDateTime", time: time)
            json.write("RestoreInProgress", literal: isInProgress)
        }
        guard let failure else { return }
        json.object("ArchivalSummary") { $0.write("ArchivalReason", "The restore has failed: \(failure)") }
    }
}

extension RestoreOrigin: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            archive: buffer.unpack(), point: buffer.unpack(), tableID: buffer.unpack(), tableName: buffer.unpack(),
            time: buffer.unpack())
        backup = try buffer.unpack()
        request = try buffer.unpack()
        failure = try buffer.unpack()
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(archive, point, tableID, tableName, time, backup, request, failure)
    }
}

extension Table {
    package var origin: RestoreOrigin? { (try? TableSettings(of: self))?.origin }

    /// The origin, if this is a placeholder whose restore is neither cancelled nor failed.
    package var pendingOrigin: RestoreOrigin? { isPlaceholder && !isDeleting && origin?.failure == nil ? origin : nil }

    /// Why its name is taken, as the predicate of a sentence.
    package var occupation: String {
        if isDeleting { return "is being deleted" }
        guard isPlaceholder else { return "already exists" }
        return pendingOrigin == nil ? "could not be restored, and has to be deleted" : "is being restored"
    }

    package func with(origin: RestoreOrigin?) throws(TableError) -> Table {
        var changed = try TableSettings(of: self)
        changed.origin = origin
        var table = self
        table.settings = changed.packed
        return table
    }
}
