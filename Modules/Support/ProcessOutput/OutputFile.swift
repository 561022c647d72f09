import Glibc

/// An output file that is either written completely or left as it was.
package struct OutputFile: Sendable {
    /// The path of the file.
    package let path: String

    /// Creates an output file with a path.
    package init(path: String) {
        self.path = path
    }

    /// Writes the file, and returns the failure if there is one. The text replaces an older file only once it is
    /// complete. A device, a pipe, or a file in a directory that is not writable is written in place instead.
    package func write(_ text: String) -> OutputFailure? {
        guard !path.isEmpty else { return OutputFailure(code: ENOENT) }
        guard let partial else { return Self.write(text, to: path, flags: O_WRONLY | O_TRUNC) }
        if let failure = Self.write(text, to: partial, flags: O_WRONLY | O_CREAT | O_TRUNC) {
            unlink(partial)
            return failure
        }
        return rename(partial, resolvedPath) == 0 ? nil : OutputFailure(code: errno)
    }

    /// Returns the failure that ``write(_:)`` would have, as far as it can be known, so that a run of hours does not
    /// end with it. Leaves nothing behind.
    package func check() -> OutputFailure? {
        guard !path.isEmpty else { return OutputFailure(code: ENOENT) }
        let isDirect = partial == nil
        let file = open(partial ?? path, O_WRONLY | O_CLOEXEC | O_NONBLOCK | (isDirect ? 0 : O_CREAT), 0o666)
        // With ENXIO, it is a pipe without a reader yet.
        guard file >= 0 || (isDirect && errno == ENXIO) else { return OutputFailure(code: errno) }
        close(file)
        if let partial {
            unlink(partial)
        }
        return nil
    }

    /// The path with symbolic links resolved, so that they are kept.
    private var resolvedPath: String {
        guard let resolved = realpath(path, nil) else { return path }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    /// The temporary name of the file until it is complete; `nil` if it is written in place.
    private var partial: String? {
        let resolvedPath = resolvedPath
        var status = stat()
        if stat(resolvedPath, &status) == 0 {
            let folder = resolvedPath.lastIndex(of: "/").map { String(resolvedPath[...$0]) } ?? "."
            guard status.st_mode & S_IFMT == S_IFREG, access(folder, W_OK) == 0 else { return nil }
        }
        return "\(resolvedPath).\(getpid()).partial"
    }

    private static func write(_ text: String, to path: String, flags: Int32) -> OutputFailure? {
        let file = open(path, flags | O_CLOEXEC, 0o666)
        guard file >= 0 else { return OutputFailure(code: errno) }
        let failure = OutputDescriptor(number: file).write(text)
        let isClosed = close(file) == 0
        return failure ?? (isClosed ? nil : OutputFailure(code: errno))
    }
}
