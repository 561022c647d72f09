import Glibc

/// What a node writes to its standard output and error: a file, and the last lines in memory.
///
/// The file has the output of all processes of the node, one after another. It is complete up to a limit.
struct OutputLog: ~Copyable {
    private let descriptor: Int32
    private var byteCount: Int
    private var tail: [UInt8] = []

    private static let fileLimit = 256 << 20
    private static let tailLimit = 8 << 10

    /// Opens the file, or creates it. If that fails, only the last lines are kept.
    init(_ path: String) {
        descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        byteCount = descriptor < 0 ? 0 : Int(lseek(descriptor, 0, SEEK_END))
    }

    deinit {
        close(descriptor)
    }

    /// Appends output.
    mutating func append(_ bytes: [UInt8]) {
        tail += bytes
        if tail.count > 2 * Self.tailLimit {
            tail.removeFirst(tail.count - Self.tailLimit)
        }
        guard byteCount < Self.fileLimit else { return }
        byteCount += bytes.count
        var written = 0
        while written < bytes.count {
            let count = bytes[written...].withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { return }
            written += max(count, 0)
        }
    }

    /// The last lines of this process, up to `count`.
    func lastLines(_ count: Int = 12) -> String {
        String(decoding: tail, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(count)
            .joined(separator: "\n")
    }
}
