import StateMachines
import Storage
import Synchronization

/// A file system that notes the reads of another one, and the zeros that it writes ahead.
final class MeteredDisk: FileSystem {
    struct Read {
        let path: String
        let byteCount: Int
    }

    private final class File: StorageFile {
        let file: any StorageFile
        let path: String
        let disk: MeteredDisk

        init(_ file: any StorageFile, path: String, disk: MeteredDisk) {
            (self.file, self.path, self.disk) = (file, path, disk)
            disk.files.withLock { $0 = ($0.open + 1, max($0.most, $0.open + 1)) }
        }

        deinit { disk.files.withLock { $0.open -= 1 } }

        func read(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer {
            disk.log.withLock { $0.append(Read(path: path, byteCount: byteCount)) }
            return try file.read(byteCount, at: offset)
        }

        func readIfCached(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer? {
            try read(byteCount, at: offset)
        }

        func preallocate(_ byteCount: Int) throws(StorageFailure) {
            let added = max(byteCount - (try file.byteCount()), 0)
            disk.zeros.withLock { $0 += added }
            try file.preallocate(byteCount)
        }

        func byteCount() throws(StorageFailure) -> Int { try file.byteCount() }
        func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) {
            disk.written.withLock { $0 += pieces.reduce(0) { $0 + $1.readableBytes } }
            try file.write(pieces, at: offset)
        }

        func dataSync() throws(StorageFailure) {
            disk.syncs.withLock { $0 += 1 }
            try file.dataSync()
        }
    }

    private let disk: any FileSystem
    private let log = Mutex<[Read]>([])
    private let zeros: Mutex<Int> = Mutex(0)
    private let written: Mutex<Int> = Mutex(0)
    private let syncs: Mutex<Int> = Mutex(0)
    private let refusals: Mutex<Int> = Mutex(0)
    private let files: Mutex<(open: Int, most: Int)> = Mutex((0, 0))

    init(_ disk: any FileSystem) {
        self.disk = disk
    }

    var zeroCount: Int { zeros.withLock { $0 } }
    var writtenBytes: Int { written.withLock { $0 } }
    var syncCount: Int { syncs.withLock { $0 } }
    var mostOpenFiles: Int { files.withLock { $0.most } }

    func refuseListings(_ count: Int) { refusals.withLock { $0 = count } }

    /// Returns the reads that `body` causes.
    func reads(during body: () throws -> Void) rethrows -> [Read] {
        log.withLock { $0 = [] }
        try body()
        return log.withLock { $0 }
    }

    func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        File(try disk.openFile(path), path: path, disk: self)
    }

    func createFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        File(try disk.createFile(path), path: path, disk: self)
    }

    func list(_ directory: String) throws(StorageFailure) -> [String] {
        guard refusals.withLock({ exchange(&$0, with: max($0 - 1, 0)) }) == 0 else { throw .busy }
        return try disk.list(directory)
    }

    func createDirectory(_ path: String) throws(StorageFailure) { try disk.createDirectory(path) }
    func rename(_ path: String, to newPath: String) throws(StorageFailure) { try disk.rename(path, to: newPath) }
    func link(_ path: String, to newPath: String) throws(StorageFailure) { try disk.link(path, to: newPath) }
    func unlink(_ path: String) throws(StorageFailure) { try disk.unlink(path) }
    func syncDirectory(_ path: String) throws(StorageFailure) { try disk.syncDirectory(path) }
    func lock(_ directory: String) throws(StorageFailure) -> any DirectoryLock { try disk.lock(directory) }
    func space(_ directory: String) throws(StorageFailure) -> DiskSpace { try disk.space(directory) }
}

extension [MeteredDisk.Read] {
    var byteCount: Int { reduce(0) { $0 + $1.byteCount } }

    var ofSegments: Self { filter { $0.path.hasSuffix(".log") } }
}
