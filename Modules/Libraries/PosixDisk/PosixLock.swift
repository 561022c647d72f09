import CPlatformCalls
import Storage

/// The lock of a directory: `flock` on the directory itself, and on a file in it. It ends with this object, or with the
/// process.
///
/// NFS passes the locks of regular files on to its server, but keeps those of directories within one host. The
/// directory's lock is for the cases in which the file cannot be created, such as a disk that is full or read-only.
final class PosixLock: DirectoryLock {
    /// The name of the file. It is removed at the end, because a copy by `cp -al` would share its lock.
    static let fileName = ".lock"

    /// The descriptor of the directory.
    let descriptor: Int32
    private let file: Int32?
    private let isReadOnly: Bool

    /// Locks a directory, and takes over its descriptor. With `isReadOnly`, the file is only locked if it exists.
    init(_ descriptor: Int32, path: String, isReadOnly: Bool) throws(StorageFailure) {
        do throws(StorageFailure) {
            if case let result = toystore_lock(descriptor, false), result < 0 { throw Self.failure(-result, path) }
            file = try Self.lockFile(in: descriptor, path: path, isReadOnly: isReadOnly)
        } catch {
            toystore_close(descriptor)
            throw error
        }
        self.descriptor = descriptor
        self.isReadOnly = isReadOnly
    }

    deinit {
        if let file {
            // One with content is a file of the user's.
            var status = toystore_status()
            if !isReadOnly, toystore_examine(file, nil, &status) == 0, status.byte_count == 0 {
                toystore_unlink(descriptor, Self.fileName)
            }
            toystore_close(file)
        }
        toystore_close(descriptor)
    }

    /// Returns the descriptor of the locked file, or `nil` if the file system does not provide one.
    private static func lockFile(in directory: Int32, path: String, isReadOnly: Bool) throws(StorageFailure) -> Int32? {
        for _ in 0..<3 {
            let file = toystore_open(
                directory, fileName, isReadOnly ? toystore_as_shared_lock : toystore_as_exclusive_lock)
            guard file >= 0 else { return nil }
            if case let code = -toystore_lock(file, isReadOnly), code != 0 {
                toystore_close(file)
                // An NFS server without a lock service answers ENOLCK.
                guard code == ENOLCK else { throw failure(code, path) }
                return nil
            }
            // The last owner may have removed the file between the two calls.
            var (opened, named) = (toystore_status(), toystore_status())
            if toystore_examine(file, nil, &opened) == 0, toystore_examine(directory, fileName, &named) == 0,
                opened.inode == named.inode
            {
                return file
            }
            toystore_close(file)
        }
        throw .locked(path)
    }

    private static func failure(_ code: Int32, _ path: String) -> StorageFailure {
        code == EWOULDBLOCK ? .locked(path) : PosixFileSystem.failure(code, "lock", path)
    }
}
