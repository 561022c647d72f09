import ClusterArchive
import Glibc
import NIOCore
import PosixDisk
import Storage
import Synchronization

/// The files of a bucket in a folder. All calls block.
final class Folder: Sendable {
    /// The age at which an unfinished file counts as abandoned. If it is not, its put merely fails.
    private static let abandonedSeconds: Int = 3600
    private static let smallestPage: Int = 1000
    /// Each page of a listing reads the whole directory, so their number must not grow with it.
    private static let mostPages: Int = 4

    let root: Directory
    private let mayCreate: Bool
    private let isDurable: Bool
    private let files: PosixFileSystem = PosixFileSystem(opensReadOnly: true)
    /// The directories that have existed. Creating one again could put the archive below a mount that is missing.
    private let seen: Mutex<Set<Directory>> = Mutex([])

    init(_ path: String, mayCreate: Bool, isDurable: Bool) {
        root = Directory(path: path)
        self.mayCreate = mayCreate
        self.isDurable = isDurable
    }

    func put(_ bytes: ByteBuffer, as name: String) throws {
        let directory = directory(of: name)
        try prepare(root)
        try prepare(directory)
        let unfinished = Directory(path: root[".unfinished"])
        try unfinished.create()
        for old in try unfinished.names() where unfinished.has(old, olderThan: Self.abandonedSeconds) {
            try? files.unlink(unfinished[old])
        }
        let path = unfinished[String(UInt64.random(in: .min ... .max), radix: 16)]
        do {
            try write(bytes, to: path)
            try files.rename(path, to: root[name])
        } catch {
            try? files.unlink(path)
            throw error
        }
        try sync(directory)
    }

    func get(_ name: String, range: Range<Int>?) throws -> ByteBuffer? {
        guard try exists(root), try exists(directory(of: name)) else { return nil }
        do {
            let file = try files.openFile(root[name])
            let whole = try 0..<file.byteCount()
            let wanted = range?.clamped(to: whole) ?? whole
            guard wanted.count <= FileRules.byteLimit else { throw FileRules.tooLarge(root[name]) }
            return try file.read(wanted.count, at: wanted.lowerBound)
        } catch StorageFailure.notFound {
            return nil
        }
    }

    func list(_ folder: String, after last: String?) throws -> [BucketFile] {
        let directory = Directory(path: root[folder])
        guard try exists(root), try exists(directory) else { return [] }
        let prefix = folder + "/"
        let start: String? = last.flatMap { $0.hasPrefix(prefix) ? String($0.dropFirst(prefix.count)) : nil }
        let (names, entryCount) = try directory.names(after: start ?? "")
        let limit = max(Self.smallestPage, entryCount / Self.mostPages + 1)
        var page: [BucketFile] = []
        for name in names.map({ prefix + $0 }).sorted() where page.count < limit && name > last ?? "" {
            if let byteCount = try root.byteCount(of: name) {
                page.append(BucketFile(name: name, byteCount: byteCount))
            }
        }
        return page
    }

    func delete(_ name: String) throws {
        guard try exists(root), try exists(directory(of: name)) else { return }
        do throws(StorageFailure) {
            try files.unlink(root[name])
        } catch {
            guard case .notFound = error else { throw error }
        }
    }

    private func directory(of name: String) -> Directory { Directory(path: root[name]).parent }

    /// Returns `false` for a directory that a put is yet to create, and throws for one that should be there.
    private func exists(_ directory: Directory) throws -> Bool {
        if try directory.exists() {
            seen.withLock { _ = $0.insert(directory) }
            return true
        }
        if seen.withLock({ $0.contains(directory) }) {
            throw ArchiveFailure(
                .absent, "the folder \(directory.path) has vanished: mount it again, or put it back")
        }
        guard directory == root else { return false }
        guard mayCreate else { throw StorageFailure.notFound(root.path) }
        guard try root.parent.exists() else { throw StorageFailure.notFound(root.parent.path) }
        return false
    }

    private func prepare(_ directory: Directory) throws {
        guard try !exists(directory) else { return }
        try directory.create()
        seen.withLock { _ = $0.insert(directory) }
        try sync(directory.parent)
    }

    private func write(_ bytes: ByteBuffer, to path: String) throws(StorageFailure) {
        let file = try files.createFile(path)
        try file.write([bytes], at: 0)
        if isDurable { try file.dataSync() }
    }

    private func sync(_ directory: Directory) throws(StorageFailure) {
        do throws(StorageFailure) {
            if isDurable { try files.syncDirectory(directory.path) }
        } catch {
            // Some network file systems do not have this call.
            guard error.code == EINVAL else { throw error }
        }
    }
}
