import AccessControl
import ClusterBackup
import CommandSupport
import Glibc
import ReplicaSync
import Ring
import StateMachines

/// A backup as the source of a restore.
package final class BackupSource: RestoreSource {
    package let parts: [BackupPart]
    private let backup: CheckedBackup
    private let path: String
    private let console: Console
    /// The reader before its first batch; `nil` if only tables and databases are wanted.
    private let keys: BackupReader?
    private var readKeys: BackupReader?
    private var restoredInPlace: Set<String> = []

    package init(at path: String, for selection: PartSelection, acceptsDamage: Bool, on console: Console) throws {
        let backup = try CheckedBackup(at: path, on: console)
        let manifest = backup.manifest
        let all = BackupPart.all(in: manifest)
        try selection.checkPresence(in: manifest)
        for part in selection.parts(among: all)
        where part.isAmong(databases: manifest.omittedDatabases, tables: manifest.tables.omitted) {
            console.remark(part.incompleteness + "\n")
        }
        keys = selection.isEmpty ? try Self.openKeys(of: backup, acceptsDamage: acceptsDamage) : nil
        parts = all
        self.backup = backup
        self.path = path
        self.console = console
    }

    package var report: RestoreReport { RestoreReport(backup, read: readKeys) }

    package func isOf(_ cluster: ClusterDescription) -> Bool { backup.manifest.isOf(cluster) }

    package func isDamaged(_ part: BackupPart) -> Bool { backup.isDamaged(part.file) }

    package func plan(into cluster: ClusterDescription, with contents: RestorePlan.Contents, choice: RestorePlan.Choice)
        throws(RestoreRefusal) -> RestorePlan
    {
        try RestorePlan(
            for: backup.manifest, damaged: backup.damagedMembers, into: cluster, with: contents, choice: choice)
    }

    package func begin(by rule: OverwriteRule, through links: MemberLinks) async throws {
        guard rule.isRecovery else { return }
        restoredInPlace = try await RestoredTablesV05.names(among: backup.manifest.tables.files, through: links)
    }

    package func tokens() throws -> AccessLedger? { try BackedUpTokens(in: path).read() }

    package func forEachKeyBatch(_ activity: String, at rate: ByteRate?, _ body: ([TransferEntry]) async throws -> Void)
        async throws
    {
        guard var reader = keys else { return }
        let progress = BackupProgress(activity, byteCount: reader.byteCount, on: console)
        defer { progress.end() }
        var began = ContinuousClock.now
        var shown = 0
        while let entries = try reader.nextBatch() {
            try await body(entries)
            progress.advance(by: reader.bytesRead - shown)
            try await rate?.pause(after: entries.storedByteCount, since: began)
            began = .now
            shown = reader.bytesRead
        }
        readKeys = reader
    }

    package func forEachChunk(of file: DatabaseFile, at pace: RestorePace, _ body: (ByteBuffer) async throws -> Void)
        async throws
    {
        try await ChunkReader(of: file, in: backup.directory).forEachChunk(at: pace, body)
    }

    package func target(for file: TableFile, as name: String?, through links: MemberLinks) async throws
        -> any RestoreTarget
    {
        let table = RemoteTable(name ?? file.table, through: links)
        let current = try await table.definition()
        let chunks = ChunkReader(of: file, in: backup.directory)
        if (try? ChunkReader(of: file, in: backup.directory).definition())?.encryption != nil {
            console.remark(onEncryptionOf: table.name, through: links)
        }
        return TableRestore(
            file: file, chunks: chunks, table: table, current: current,
            wasRestoredInPlace: restoredInPlace.contains(file.table), keepsExpiry: name == nil, console: console)
    }

    private static func openKeys(of backup: CheckedBackup, acceptsDamage: Bool) throws -> BackupReader {
        if let file = backup.damagedFiles.first, !acceptsDamage {
            throw CommandFailure(
                .no,
                """
                the backup is damaged, and nothing was restored: \(file.name): \(file.problem). toystore backup \
                --verify shows what is left, and --accept-damage restores that.
                """)
        }
        raiseDescriptorLimit()
        return try BackupReader(backup.manifest, in: backup.directory, damaged: backup.damagedMembers)
    }

    /// Raises the limit of open files as far as possible, because all segments of the backup are open at once.
    private static func raiseDescriptorLimit() {
        var limit = rlimit()
        let resource = Int32(RLIMIT_NOFILE.rawValue)
        guard getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        _ = setrlimit(resource, &limit)
    }
}
