import CPosixDisk
import Glibc
import Storage
import Synchronization

/// The Linux file system, for ``LogEngine``.
///
/// Thread-safe. Reads are positional, so readers can share a descriptor without sharing a file offset.
public final class PosixFileSystem: FileSystem {
    private struct Locked {
        weak var lock: PosixLock?
    }

    /// The locks of directories by their paths. ``syncDirectory(_:)`` uses their descriptors, because a process may
    /// have too many open files for another one. After a rename it could then not know which file is on disk.
    private let locked = Mutex<[String: Locked]>([:])

    private let accessMode: Int32

    /// Creates the file system. With `opensReadOnly`, existing files need not be writable, and writes to them fail.
    public init(opensReadOnly: Bool = false) {
        accessMode = opensReadOnly ? O_RDONLY : O_RDWR
    }

    /// Opens an existing file.
    public func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        PosixFile(try Self.open(path, accessMode | O_CLOEXEC), path: path)
    }

    /// Creates an empty file.
    public func createFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        PosixFile(try Self.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, attempt: "create"), path: path)
    }

    /// Creates a directory and its missing parents, which only the user can access. Syncs the directory that contains
    /// each.
    public func createDirectory(_ path: String) throws(StorageFailure) {
        if isDirectory(path) { return }
        let parent = Self.parent(of: path)
        if parent != path, !isDirectory(parent) {
            try createDirectory(parent)
        }
        if mkdir(path, 0o700) != 0, errno != EEXIST {
            throw Self.failure(errno, "create the directory", path)
        }
        guard isDirectory(path) else { throw Self.failure(ENOTDIR, "use as a directory", path) }
        try syncDirectory(parent)
    }

    /// Returns the names of the files in a directory, sorted, without that of its lock.
    public func list(_ directory: String) throws(StorageFailure) -> [String] {
        guard let stream = opendir(directory) else { throw Self.failure(errno, "list", directory) }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                if errno != 0 { throw Self.failure(errno, "list", directory) }
                return names.sorted()
            }
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != ".", name != "..", name != PosixLock.fileName, !isDirectory(directory + "/" + name) {
                names.append(name)
            }
        }
    }

    /// Renames a file atomically.
    public func rename(_ path: String, to newPath: String) throws(StorageFailure) {
        if Glibc.rename(path, newPath) != 0 { throw Self.failure(errno, "rename", path, to: newPath) }
    }

    /// Gives a file a second name (a hard link).
    public func link(_ path: String, to newPath: String) throws(StorageFailure) {
        if Glibc.link(path, newPath) != 0 { throw Self.failure(errno, "link", path, to: newPath) }
    }

    /// Removes a name of a file.
    public func unlink(_ path: String) throws(StorageFailure) {
        if Glibc.unlink(path) != 0 { throw Self.failure(errno, "remove", path) }
    }

    /// Makes the names in a directory durable.
    public func syncDirectory(_ path: String) throws(StorageFailure) {
        if let lock = locked.withLock({ $0[path]?.lock }) {
            return try Self.syncDirectory(path, lock.descriptor)
        }
        let descriptor = try Self.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { close(descriptor) }
        try Self.syncDirectory(path, descriptor)
    }

    private static func syncDirectory(_ path: String, _ descriptor: Int32) throws(StorageFailure) {
        if fsync(descriptor) != 0 { throw failure(errno, "sync the directory", path) }
    }

    /// Locks a directory with `flock`, on NFS also against other hosts. The lock ends with the process.
    public func lock(_ directory: String) throws(StorageFailure) -> any DirectoryLock {
        let descriptor = try Self.open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let lock = try PosixLock(descriptor, path: directory, isReadOnly: accessMode == O_RDONLY)
        locked.withLock { locked in
            locked = locked.filter { $0.value.lock != nil }
            locked[directory] = Locked(lock: lock)
        }
        return lock
    }

    /// Returns the number of bytes that this user can still write, and the size of the file system.
    public func space(_ directory: String) throws(StorageFailure) -> DiskSpace {
        var information = statvfs()
        guard statvfs(directory, &information) == 0 else {
            throw Self.failure(errno, "determine the free space of", directory)
        }
        func bytes(_ blocks: fsblkcnt_t) -> Int {
            let (bytes, overflow) = UInt64(blocks).multipliedReportingOverflow(by: UInt64(information.f_frsize))
            return overflow ? .max : Int(clamping: bytes)
        }
        return DiskSpace(free: bytes(information.f_bavail), total: bytes(information.f_blocks))
    }

    private func isDirectory(_ path: String) -> Bool {
        var information = stat()
        return stat(path, &information) == 0 && information.st_mode & S_IFMT == S_IFDIR
    }

    private static func parent(of path: String) -> String {
        let trimmed = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        guard let slash = trimmed.lastIndex(of: "/") else { return "." }
        return slash == trimmed.startIndex ? "/" : String(trimmed[..<slash])
    }

    private static func open(
        _ path: String, _ flags: Int32, attempt: String = "open"
    ) throws(StorageFailure) -> Int32 {
        while true {
            let descriptor = Glibc.open(path, flags, 0o600)
            if descriptor >= 0 { return descriptor }
            guard errno == EINTR else { throw failure(errno, attempt, path) }
        }
    }

    /// Returns the failure for an error number, such as "cannot open /data/x: Permission denied (EACCES)".
    package static func failure(
        _ code: Int32, _ attempt: String, _ path: String, to newPath: String? = nil
    ) -> StorageFailure {
        switch code {
        case ENOENT: return .notFound(path)
        case EEXIST: return .alreadyExists(newPath ?? path)
        case ENOSPC, EDQUOT: return .full
        default:
            let target = newPath.map { " to \($0)" } ?? ""
            let name = toystore_error_name(code).map { String(cString: $0) } ?? "error \(code)"
            return .inputOutput(
                code: code, "cannot \(attempt) \(path)\(target): \(String(cString: strerror(code))) (\(name))")
        }
    }
}
