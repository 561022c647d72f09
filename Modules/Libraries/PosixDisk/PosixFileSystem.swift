import CPlatformCalls
import Storage
import Synchronization

/// The system's file system, for ``LogEngine``.
///
/// While it has locked a directory, that path and those below it stay with the directory, even if that is moved, or if
/// the process changes its current one.
///
/// Thread-safe. Reads are positional, so readers can share a descriptor without sharing a file offset.
public final class PosixFileSystem: FileSystem {
    private struct Locked {
        let path: String
        weak var lock: PosixLock?
    }

    /// A path, as the system is asked for it.
    private struct Place {
        /// The descriptor of the directory in which the name begins.
        let folder: Int32
        let name: String
        /// Keeps that descriptor open.
        let lock: PosixLock?
    }

    /// The directories that it has locked, the longest path first.
    private let locked: Mutex<[Locked]> = Mutex([])
    private let opensReadOnly: Bool

    /// Creates the file system. With `opensReadOnly`, existing files need not be writable, and writes to them fail.
    public init(opensReadOnly: Bool = false) {
        self.opensReadOnly = opensReadOnly
    }

    /// Opens an existing file.
    public func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        PosixFile(try open(path, opensReadOnly ? toystore_to_read : toystore_to_write), path: path)
    }

    /// Creates an empty file.
    public func createFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        PosixFile(try open(path, toystore_to_create, attempt: "create"), path: path)
    }

    /// Creates a directory and its missing parents, which only the user can access. Syncs the directory that contains
    /// each.
    public func createDirectory(_ path: String) throws(StorageFailure) {
        if isDirectory(path) { return }
        let parent = Self.parent(of: path)
        if parent != path, !isDirectory(parent) {
            try createDirectory(parent)
        }
        let result: Int32 = at(path) { toystore_create_folder($0.folder, $0.name) }
        if result != -EEXIST { try Self.check(result, "create the directory", path) }
        guard isDirectory(path) else { throw Self.failure(ENOTDIR, "use as a directory", path) }
        try syncDirectory(parent)
    }

    /// Returns the names of the files in a directory, sorted, without that of its lock.
    public func list(_ directory: String) throws(StorageFailure) -> [String] {
        var names: [String] = []
        let result: Int32 = withUnsafeMutablePointer(to: &names) { names in
            at(directory) {
                toystore_list_files($0.folder, $0.name, names) { names, name in
                    if let name { names?.assumingMemoryBound(to: [String].self).pointee.append(String(cString: name)) }
                }
            }
        }
        try Self.check(result, "list", directory)
        return names.filter { ![".", "..", PosixLock.fileName].contains($0) }.sorted()
    }

    /// Renames a file atomically.
    public func rename(_ path: String, to newPath: String) throws(StorageFailure) {
        let result: Int32 = at(path) { old in at(newPath) { toystore_rename(old.folder, old.name, $0.folder, $0.name) }
        }
        try Self.check(result, "rename", path, to: newPath)
    }

    /// Gives a file a second name (a hard link).
    public func link(_ path: String, to newPath: String) throws(StorageFailure) {
        let result: Int32 = at(path) { old in at(newPath) { toystore_link(old.folder, old.name, $0.folder, $0.name) } }
        try Self.check(result, "link", path, to: newPath)
    }

    /// Removes a name of a file.
    public func unlink(_ path: String) throws(StorageFailure) {
        try Self.check(at(path) { toystore_unlink($0.folder, $0.name) }, "remove", path)
    }

    /// Makes the names in a directory durable.
    public func syncDirectory(_ path: String) throws(StorageFailure) {
        // A process may have too many open files for another one. After a rename it could then not know which file is
        // on disk.
        if let result = at(path, { $0.lock != nil && $0.name == "." ? toystore_sync_folder($0.folder) : nil }) {
            try Self.check(result, "sync the directory", path)
            return
        }
        let descriptor: Int32 = try open(path, toystore_as_folder)
        defer { toystore_close(descriptor) }
        try Self.check(toystore_sync_folder(descriptor), "sync the directory", path)
    }

    /// Locks a directory with `flock`, on NFS also against other hosts. The lock ends with the process.
    public func lock(_ directory: String) throws(StorageFailure) -> any DirectoryLock {
        let lock = try PosixLock(try open(directory, toystore_as_folder), path: directory, isReadOnly: opensReadOnly)
        locked.withLock { locked in
            locked = locked.filter { $0.lock != nil } + [Locked(path: directory, lock: lock)]
            locked.sort { $0.path.utf8.count > $1.path.utf8.count }
        }
        return lock
    }

    /// Returns the number of bytes that this user can still write, and the size of the file system.
    public func space(_ directory: String) throws(StorageFailure) -> DiskSpace {
        var (free, total, blockSize): (UInt64, UInt64, UInt64) = (0, 0, 0)
        let result: Int32 = at(directory) { toystore_measure_space($0.folder, $0.name, &free, &total, &blockSize) }
        try Self.check(result, "determine the free space of", directory)
        func bytes(_ blocks: UInt64) -> Int {
            let (bytes, overflow) = blocks.multipliedReportingOverflow(by: blockSize)
            return overflow ? .max : Int(clamping: bytes)
        }
        return DiskSpace(free: bytes(free), total: bytes(total))
    }

    /// Calls `body` with a path's place in the innermost locked directory, or else in the current one.
    private func at<Value>(_ path: String, _ body: (Place) -> Value) -> Value {
        let slash: UInt8 = UInt8(ascii: "/")
        let place: Place = locked.withLock { locked in
            for each in locked where path.utf8.starts(with: each.path.utf8) {
                let rest: Substring.UTF8View = path.utf8.dropFirst(each.path.utf8.count)
                guard rest.first ?? slash == slash || each.path.utf8.last == slash, let lock = each.lock else {
                    continue
                }
                let name: String = String(decoding: rest.drop { $0 == slash }, as: UTF8.self)
                return Place(folder: lock.descriptor, name: name.isEmpty ? "." : name, lock: lock)
            }
            return Place(folder: toystore_current_folder(), name: path, lock: nil)
        }
        return withExtendedLifetime(place.lock) { body(place) }
    }

    private func isDirectory(_ path: String) -> Bool {
        var status = toystore_status()
        return at(path) { toystore_examine($0.folder, $0.name, &status) } == 0 && status.is_folder
    }

    private static func parent(of path: String) -> String {
        let trimmed = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        guard let slash = trimmed.lastIndex(of: "/") else { return "." }
        return slash == trimmed.startIndex ? "/" : String(trimmed[..<slash])
    }

    private func open(_ path: String, _ opening: toystore_opening, attempt: String = "open") throws(StorageFailure)
        -> Int32
    {
        try Self.check(at(path) { toystore_open($0.folder, $0.name, opening) }, attempt, path)
    }

    /// Returns the result of a call of `CPlatformCalls`, unless it is an error.
    @discardableResult
    static func check<Number: SignedInteger>(
        _ result: Number, _ attempt: String, _ path: String, to newPath: String? = nil
    ) throws(StorageFailure) -> Number {
        guard result >= 0 else { throw failure(Int32(-result), attempt, path, to: newPath) }
        return result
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
            let text: String = String(cString: toystore_error_text(code))
            return .inputOutput(code: code, "cannot \(attempt) \(path)\(target): \(text) (\(name))")
        }
    }
}
