import Glibc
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
            guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { throw Self.failure(errno, path) }
            file = try Self.lockFile(in: descriptor, path: path, isReadOnly: isReadOnly)
        } catch {
            close(descriptor)
            throw error
        }
        self.descriptor = descriptor
        self.isReadOnly = isReadOnly
    }

    deinit {
        if let file {
            if !isReadOnly { unlinkat(descriptor, Self.fileName, 0) }
            close(file)
        }
        close(descriptor)
    }

    /// Returns the descriptor of the locked file, or `nil` if the file system does not provide one.
    private static func lockFile(in directory: Int32, path: String, isReadOnly: Bool) throws(StorageFailure) -> Int32? {
        for _ in 0..<3 {
            let flags = (isReadOnly ? O_RDONLY : O_RDWR | O_CREAT) | O_CLOEXEC | O_NOFOLLOW
            let file = openat(directory, fileName, flags, 0o600)
            guard file >= 0 else { return nil }
            guard flock(file, (isReadOnly ? LOCK_SH : LOCK_EX) | LOCK_NB) == 0 else {
                let code = errno
                close(file)
                // An NFS server without a lock service answers ENOLCK.
                guard code == ENOLCK else { throw failure(code, path) }
                return nil
            }
            // The last owner may have removed the file between the two calls.
            var (opened, named) = (stat(), stat())
            if fstat(file, &opened) == 0, fstatat(directory, fileName, &named, 0) == 0, opened.st_ino == named.st_ino {
                return file
            }
            close(file)
        }
        throw .locked(path)
    }

    private static func failure(_ code: Int32, _ path: String) -> StorageFailure {
        code == EWOULDBLOCK ? .locked(path) : PosixFileSystem.failure(code, "lock", path)
    }
}
