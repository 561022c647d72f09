import ClusterBackup
import CommandSupport
import StateMachines

/// Reads a file of a backup for a restore, at a rate, and shows the progress.
final class ChunkReader {
    private let file: any ChunkedFile
    private let directory: BackupDirectory
    private var offset: Int = 0

    init(of file: any ChunkedFile, in directory: BackupDirectory) {
        self.file = file
        self.directory = directory
    }

    /// Passes the rows of a database, chunk by chunk.
    func forEachChunk(at pace: RestorePace, _ body: (ByteBuffer) async throws -> Void) async throws {
        while let chunk = try file.chunk(at: &offset, in: directory) {
            try await pace.send(chunk.readableBytes) { try await body(chunk) }
        }
    }

    /// Returns the first chunk of a table.
    func definition() throws(BackupFailure) -> TableDefinition {
        guard let json = try nextJSON() else { throw .misread(file.name) }
        return TableDefinition(json)
    }

    /// Passes the items that follow the definition, in batches that fit into a request.
    func forEachBatch(at pace: RestorePace, _ body: ([JSONSlice]) async throws -> Void) async throws {
        while var rest = try nextJSON()?.elements[...] {
            while !rest.isEmpty {
                var batch: [JSONSlice] = []
                var byteCount: Int = 0
                while batch.count < 2048, byteCount < 512 << 10, let item = rest.popFirst() {
                    batch.append(item)
                    byteCount += item.bytes.count + 1
                }
                try await pace.send(byteCount) { try await body(batch) }
            }
        }
    }

    private func nextJSON() throws(BackupFailure) -> JSONSlice? {
        try file.chunk(at: &offset, in: directory).map { JSONSlice(bytes: Array($0.readableBytesView)[...]) }
    }
}
