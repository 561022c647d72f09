import ClusterArchive
import Glibc
import StateMachines
import Storage

/// A folder, with the thread that makes its calls.
struct FolderStore: FileStore {
    /// The errors that a repetition does not mend.
    private static let lasting: Set<Int32> = [EACCES, EPERM, EROFS, ENOTDIR, EISDIR, ELOOP, ENAMETOOLONG, EXDEV]

    let folder: Folder
    let thread: BlockingThread = BlockingThread()

    init(_ folder: Folder) {
        self.folder = folder
    }

    func put(_ bytes: ByteBuffer, as name: String) async throws {
        try await perform { try $0.put(bytes, as: name) }
    }

    func get(_ name: String, range: Range<Int>?) async throws -> ByteBuffer? {
        try await perform { try $0.get(name, range: range) }
    }

    func list(_ folder: String, after name: String?) async throws -> [BucketFile] {
        try await perform { try $0.list(folder, after: name) }
    }

    func delete(_ name: String) async throws {
        try await perform { try $0.delete(name) }
    }

    func perform<Value: Sendable>(_ work: @escaping @Sendable (Folder) throws -> Value) async throws -> Value {
        do {
            return try await thread.perform { try work(folder) }
        } catch StorageFailure.full {
            throw ArchiveFailure(
                .unavailable,
                "the disk of \(folder.root.path) is full: free some MiB there or enlarge it, and shorten --archive-keep"
            )
        } catch StorageFailure.notFound(let path) {
            throw ArchiveFailure(.absent, "\(path) does not exist: check the path, and that its disk is mounted")
        } catch StorageFailure.inputOutput(let code, let sentence) {
            throw ArchiveFailure(Self.lasting.contains(code) ? .inaccessible : .unavailable, sentence)
        }
    }
}
