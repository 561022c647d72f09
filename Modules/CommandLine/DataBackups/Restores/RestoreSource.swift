import AccessControl
import ClusterBackup
import CommandSupport
import ReplicaSync
import StateMachines

/// What a restore reads: a backup, or a point of an archive. The files that it needs are checked.
package protocol RestoreSource: AnyObject {
    /// Its tables, and its databases that have keys.
    var parts: [BackupPart] { get }
    /// The part of the report that is about the source, as far as that has been read.
    var report: RestoreReport { get }

    func isOf(_ cluster: ClusterDescription) -> Bool
    func isDamaged(_ part: BackupPart) -> Bool
    func plan(into cluster: ClusterDescription, with contents: RestorePlan.Contents, choice: RestorePlan.Choice)
        throws(RestoreRefusal) -> RestorePlan
    /// Does what has to precede the first write of a whole restore.
    func begin(by rule: OverwriteRule, through links: MemberLinks) async throws

    func tokens() async throws -> AccessLedger?
    /// Passes the plain keys in batches, each time from the first, and shows the progress.
    func forEachKeyBatch(_ activity: String, at rate: ByteRate?, _ body: ([TransferEntry]) async throws -> Void)
        async throws
    /// Passes the rows of a database, as `CopyRequest.Action.writeRows` takes them.
    func forEachChunk(of file: DatabaseFile, at pace: RestorePace, _ body: (ByteBuffer) async throws -> Void)
        async throws
    func target(for file: TableFile, as name: String?, through links: MemberLinks) async throws -> any RestoreTarget
}

/// The rate and the progress of a part of a restore.
package struct RestorePace {
    let rate: ByteRate?
    let progress: BackupProgress

    func send(_ byteCount: Int, by body: () async throws -> Void) async throws {
        let began: ContinuousClock.Instant = .now
        try await body()
        progress.advance(by: byteCount)
        try await rate?.pause(after: byteCount, since: began)
    }
}
