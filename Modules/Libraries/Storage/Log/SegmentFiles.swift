import StateMachines
import Synchronization

/// Bounds the open files of a log. The newest segments keep theirs, and the others share the rest of the limit.
final class SegmentFiles: Sendable {
    /// A sealed segment that is opened when it is read.
    final class Shared: StorageFile {
        private let path: String
        private let owner: SegmentFiles
        fileprivate let handle: Mutex<(any StorageFile)?> = Mutex(nil)

        fileprivate init(at path: String, of owner: SegmentFiles) {
            self.path = path
            self.owner = owner
        }

        /// Keeps the file open from now on, for the readers that have found a record in it before its deletion.
        func pin() {
            guard let file = try? open() else { return }
            owner.open.withLock { open in
                open.removeAll { $0 === self }
                handle.withLock { $0 = file }
            }
        }

        private func open() throws(StorageFailure) -> any StorageFile {
            if let file = handle.withLock({ $0 }) { return file }
            do throws(StorageFailure) {
                let file: any StorageFile = try owner.openFile(path)
                owner.adopt(file, for: self)
                return file
            } catch {
                // It may have been pinned and deleted meanwhile.
                guard let file = handle.withLock({ $0 }) else { throw error }
                return file
            }
        }

        func byteCount() throws(StorageFailure) -> Int { try open().byteCount() }
        func read(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer {
            try open().read(byteCount, at: offset)
        }

        /// Opening a file may wait for the disk.
        func readIfCached(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer? {
            try handle.withLock { $0 }?.readIfCached(byteCount, at: offset)
        }

        func prefetch(_ byteCount: Int, at offset: Int) { handle.withLock { $0 }?.prefetch(byteCount, at: offset) }
        func evict(_ byteCount: Int, at offset: Int) { handle.withLock { $0 }?.evict(byteCount, at: offset) }
        func preallocate(_ byteCount: Int) throws(StorageFailure) { throw .readOnly }
        func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) { throw .readOnly }
        func dataSync() throws(StorageFailure) { try open().dataSync() }
    }

    /// `ENFILE` and `EMFILE`.
    private static let shortages: [Int32] = [23, 24]

    /// The number of the newest segments that keep their files.
    let keptCount: Int
    private let fileSystem: any FileSystem
    private let directory: String
    /// Those with an open file, the one that was opened first at the front.
    private let open: Mutex<[Shared]> = Mutex([])

    init(on fileSystem: any FileSystem, in directory: String, limit: Int) {
        self.fileSystem = fileSystem
        self.directory = directory
        keptCount = max(limit / 2, 1)
    }

    /// Lets a segment give up its own file, if there is one at this index. Returns that file.
    @discardableResult
    func shareFile(of segments: inout [SegmentState], at index: Int) -> (any StorageFile)? {
        guard index >= 0, case let own = segments[index].file,
            !(own is Shared || own is MissingFile || own is UnopenedFile)
        else { return nil }
        segments[index].file = Shared(at: directory + "/" + FileName.segment(segments[index].number), of: self)
        return own
    }

    func closeAll() {
        for shared in open.withLock({ exchange(&$0, with: []) }) { shared.handle.withLock { $0 = nil } }
    }

    /// Opens a file. A lack of descriptors says nothing about the disk, so it gives ``StorageFailure/busy``.
    private func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        for _ in 0..<2 {
            do throws(StorageFailure) {
                return try fileSystem.openFile(path)
            } catch {
                guard case .inputOutput(let code, _) = error, Self.shortages.contains(code) else { throw error }
                closeAll()
            }
        }
        throw .busy
    }

    private func adopt(_ file: any StorageFile, for shared: Shared) {
        // The oldest file is closed after the end of the lock.
        _ = open.withLock { open -> (any StorageFile)? in
            guard shared.handle.withLock({ $0 == nil }) else { return nil }
            shared.handle.withLock { $0 = file }
            open.append(shared)
            return open.count > keptCount ? open.removeFirst().handle.withLock { $0.take() } : nil
        }
    }
}
