import ClusterArchive
import StateMachines
import TableItems

/// The row of the logbook that leads a runner to a placeholder. That says what is to be restored.
struct RestoreJob: ArchiveRecord {
    /// A random number.
    let id: UInt64
    let table: String
    /// The named backup that it keeps from being deleted.
    let backup: UInt64?
    /// Whether its call may still create the placeholder.
    var awaitsPlaceholder: Bool = true

    var key: ByteBuffer { LogbookTag.restore.key(of: id) }
}

extension RestoreJob {
    init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            id: fields.unpack(), table: fields.unpack(), backup: fields.unpack(), awaitsPlaceholder: fields.unpack())
    }

    func encode(fields: inout ByteBuffer) { fields.pack(id, table, backup, awaitsPlaceholder) }
}

struct RestoreJobs {
    let all: [RestoreJob]
    /// It changes with each new job.
    let version: ByteBuffer?
    let lease: ByteBuffer?

    static func read(from logbook: Logbook, then next: @escaping ArchiveCompletion<RestoreJobs>) {
        let ranges = [LogbookTag.restoresVersion.range, LogbookTag.restore.range, LogbookTag.restoreLease.range]
        logbook.read(ranges, then: next) { (rows) throws(ArchiveFailure) in
            RestoreJobs(
                all: try rows.records(.restore, as: RestoreJob.self), version: rows[.restoresVersion],
                lease: rows[.restoreLease])
        }
    }
}
