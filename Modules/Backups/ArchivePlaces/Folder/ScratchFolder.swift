import ClusterArchive
import FoundationEssentials
import Glibc
import PosixDisk
import StateMachines
import Storage
import Synchronization

/// A private folder for temporary files, which are not synced. It exists from the first put until the object and its
/// buckets are gone. If the process dies before, a later scratch folder with the same parent removes it.
package final class ScratchFolder: FileStore {
    private enum State {
        case unused
        case locked(any DirectoryLock)
        case removed
    }

    private static let prefix: String = "toystore-scratch-"
    /// A younger folder may not have its lock yet.
    private static let abandonedSeconds: Int = 60

    private let store: FolderStore
    /// Only the store's thread uses it.
    private let state: Mutex<State> = Mutex(.unused)

    package init(in parent: String) {
        let name = Self.prefix + String(UInt64.random(in: .min ... .max), radix: 16)
        store = FolderStore(Folder(Directory(path: parent)[name], mayCreate: true, isDurable: false))
    }

    /// Uses `TMPDIR`, or else `/var/tmp`, because `/tmp` is often in memory.
    package convenience init(environment: [String: String]) {
        self.init(in: environment.setting("TMPDIR") ?? "/var/tmp")
    }

    deinit {
        let path = store.folder.root.path
        // Unlocking may block too, so the lock ends on the thread. It removes its file, and so must not do that
        // meanwhile.
        let last = state.withLock { $0 }
        store.thread.execute { withExtendedLifetime(last) { try? FileManager.default.removeItem(atPath: path) } }
    }

    package func bucket(on loop: JobLoop) -> PlaceBucket {
        PlaceBucket(self, at: store.folder.root.path, for: .writing, on: loop, timeout: PlaceBucket.timeout)
    }

    /// Removes the folder now, for a process that is about to end. It waits a few seconds at most, even if cancelled.
    package func remove() async {
        let removal = Task {
            try await Timeout(duration: .seconds(5)).limit {
                try await self.store.perform { folder in
                    self.state.withLock { $0 = .removed }
                    try FileManager.default.removeItem(atPath: folder.root.path)
                }
            }
        }
        _ = await removal.result
    }

    func put(_ bytes: ByteBuffer, as name: String) async throws {
        try await store.perform { folder in
            try self.claim(folder.root)
            try folder.put(bytes, as: name)
        }
    }

    func get(_ name: String, range: Range<Int>?) async throws -> ByteBuffer? { try await store.get(name, range: range) }

    func list(_ folder: String, after name: String?) async throws -> [BucketFile] {
        try await store.list(folder, after: name)
    }

    func delete(_ name: String) async throws { try await store.delete(name) }

    private func claim(_ root: Directory) throws(StorageFailure) {
        switch state.withLock({ $0 }) {
        case .locked: return
        case .removed: throw .notFound(root.path)
        case .unused:
            Self.removeAbandoned(in: root.parent)
            try root.create()
            let lock = try PosixFileSystem().lock(root.path)
            state.withLock { $0 = .locked(lock) }
        }
    }

    private static func removeAbandoned(in parent: Directory) {
        for name in (try? parent.names()) ?? [] where name.hasPrefix(prefix) {
            guard parent.has(name, olderThan: abandonedSeconds, ownedBy: geteuid()),
                (try? PosixFileSystem().lock(parent[name])) != nil
            else { continue }
            try? FileManager.default.removeItem(atPath: parent[name])
        }
    }
}
