import Backup
import ReplicaHandoff

/// Reads the keys of a backup in batches, and shows the progress.
struct BackupBatches {
    private(set) var reader: BackupReader
    private let console: Console

    init(of backup: CheckedBackup, on console: Console) throws(BackupFailure) {
        reader = try BackupReader(backup.manifest, in: backup.directory, damaged: backup.damagedMembers)
        self.console = console
    }

    /// Passes each batch that is left to `body`, and leaves them to be read again.
    func lookAhead(_ activity: String, _ body: ([TransferEntry]) async throws -> Void) async throws {
        var copy: BackupBatches = self
        try await copy.forEach(activity, at: nil, body)
    }

    /// Passes each batch that is left to `body`.
    mutating func forEach(
        _ activity: String, at rate: ByteRate?, _ body: ([TransferEntry]) async throws -> Void
    ) async throws {
        let progress: BackupProgress = BackupProgress(activity, byteCount: reader.byteCount, on: console)
        defer { progress.end() }
        var (began, shown): (ContinuousClock.Instant, Int) = (.now, 0)
        while let entries = try reader.nextBatch() {
            try await body(entries)
            progress.advance(by: reader.bytesRead - shown)
            try await rate?.pause(after: entries.storedByteCount, since: began)
            (began, shown) = (.now, reader.bytesRead)
        }
    }
}
