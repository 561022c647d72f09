import Glibc
import PosixDisk
import Storage

/// The system calls on a directory that `PosixFileSystem` lacks.
struct Directory: Hashable, Sendable {
    let path: String

    subscript(name: some StringProtocol) -> String { "\(path)/\(name)" }

    var parent: Directory {
        guard let slash = path.lastIndex(of: "/") else { return Directory(path: ".") }
        return Directory(path: slash == path.startIndex ? "/" : String(path[..<slash]))
    }

    /// The names on the way from the root, without links. The directory need not exist.
    var realNames: [Substring] {
        if let real = realpath(path, nil) {
            defer { free(real) }
            return String(cString: real).split(separator: "/")
        }
        guard parent != self else { return [path[...]] }
        switch path.split(separator: "/", omittingEmptySubsequences: false).last ?? "" {
        case "", ".": return parent.realNames
        case "..": return parent.realNames.dropLast()
        case let name: return parent.realNames + [name]
        }
    }

    /// Opens the directory, which makes a client of NFS notice the files that other hosts have added.
    func exists() throws(StorageFailure) -> Bool {
        guard let stream = opendir(path) else {
            guard errno == ENOENT else { throw PosixFileSystem.failure(errno, "open", path) }
            return false
        }
        closedir(stream)
        return true
    }

    /// Creates the directory, but not its parent, for this user alone.
    func create() throws(StorageFailure) {
        guard mkdir(path, 0o700) != 0, errno != EEXIST else { return }
        throw errno == ENOENT ? .notFound(parent.path) : PosixFileSystem.failure(errno, "create", path)
    }

    /// Returns the plain names, in any order. It does not look at the files, which on NFS may cost a round trip each.
    func names() throws(StorageFailure) -> [String] { try names(after: "").names }

    /// Returns those after a name, and the number of all entries. It makes no string of the others.
    func names(after last: String) throws(StorageFailure) -> (names: [String], entryCount: Int) {
        guard let stream = opendir(path) else { throw PosixFileSystem.failure(errno, "list", path) }
        defer { closedir(stream) }
        var names: [String] = []
        var entryCount = 0
        while true {
            errno = 0
            guard let entry = readdir(stream) else { break }
            entryCount += 1
            let name: String? = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                guard let text = bytes.assumingMemoryBound(to: CChar.self).baseAddress, strcmp(text, last) > 0 else {
                    return nil
                }
                return String(cString: text)
            }
            if let name, FileRules.isPlain(name) { names.append(name) }
        }
        guard errno == 0 else { throw PosixFileSystem.failure(errno, "list", path) }
        return (names, entryCount)
    }

    /// Returns the size of a regular file, and `nil` for anything else.
    func byteCount(of name: String) throws(StorageFailure) -> Int? {
        let path = self[name]
        var status = stat()
        if stat(path, &status) == 0 { return status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : nil }
        guard errno == ENOENT else { throw PosixFileSystem.failure(errno, "examine", path) }
        return nil
    }

    /// Returns whether an entry has not changed for some seconds. With an owner, it must also belong to that user.
    func has(_ name: String, olderThan seconds: Int, ownedBy owner: uid_t? = nil) -> Bool {
        var status = stat()
        guard lstat(self[name], &status) == 0, owner == nil || owner == status.st_uid else { return false }
        return status.st_mtim.tv_sec < time(nil) - seconds
    }
}
