import Glibc

/// Small files that are changed in place.
enum FileContents {
    /// Writes bytes at the beginning of a file, which is created if there is none. Longer contents are not cut off, so
    /// a process that has the file in shared memory keeps it.
    static func write(_ bytes: [UInt8], to path: String) throws(HostFailure) {
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw HostFailure("\(path) cannot be opened", code: errno) }
        defer { close(file) }
        guard pwrite(file, bytes, bytes.count, 0) == bytes.count else {
            throw HostFailure("\(path) cannot be written", code: errno)
        }
    }
}
