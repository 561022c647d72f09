import Causality
import ClusterArchive
import GroupSnapshots
import StateMachines
import TableEngine
import TableItems

/// The row with which the logbook remembers that a call has created or deleted a backup.
struct BackupReceipt: ArchiveRecord {
    static let lifetime: Duration = .seconds(600)
    static let quota: LogbookWrite.Quota = LogbookWrite.Quota(LogbookTag.receipt.range, limit: 4096)

    private let digest: ByteBuffer
    private let isOfRetry: Bool
    private let time: UInt64
    let order: BackupOrder

    init(of name: RequestName, about order: BackupOrder, at time: UInt64) {
        digest = name.digest
        isOfRetry = name.isRetry
        self.time = time
        self.order = order
    }

    init(fields: inout ByteBuffer) throws(DecodingFailure) {
        digest = try fields.unpack()
        isOfRetry = try fields.unpack()
        time = try fields.unpack()
        order = try fields.unpack()
    }

    func encode(fields: inout ByteBuffer) { fields.pack(digest, isOfRetry, time, order) }

    var key: ByteBuffer { Self.key(of: digest) }

    /// Returns whether an attempt belongs to its call. Two first attempts are two calls whose IDs collide.
    func answers(_ attempt: RequestName?, at now: UInt64) -> Bool {
        (isOfRetry || attempt?.isRetry == true) && !hasExpired(at: now)
    }

    static func read(of name: RequestName, from logbook: Logbook, then next: @escaping ArchiveCompletion<Self?>) {
        logbook.read([KeyRange(prefix: key(of: name.digest))], then: next) { (rows) throws(ArchiveFailure) in
            try rows.records(.receipt, as: Self.self).first
        }
    }

    /// Tries to remove those that have expired.
    static func sweep(_ logbook: Logbook) {
        logbook.rows([.receipt]) { result in
            let all = (try? result.get().records(.receipt, as: Self.self)) ?? []
            let expired = all.filter { $0.hasExpired(at: logbook.scheduler.time.wall) }
            var write = LogbookWrite()
            for receipt in expired {
                write.expect(receipt.key, toBe: receipt.packed)
                write.set(receipt.key, to: nil)
            }
            if !expired.isEmpty { logbook.write(write) { _ in } }
        }
    }

    private func hasExpired(at now: UInt64) -> Bool { now - min(time, now) > Self.lifetime.wholeMilliseconds }

    private static func key(of digest: ByteBuffer) -> ByteBuffer {
        var bytes = LogbookTag.receipt.key
        bytes.pack(digest)
        return bytes
    }
}
