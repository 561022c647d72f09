import CommandSupport
import Glibc
import ProcessOutput

/// A file of lines, which is read and written piece by piece. It is closed when the last reference ends.
package final class LineFile {
    let path: String
    /// The file as messages name it.
    package let name: String
    /// The number of bytes in the lines that were returned, with their newlines.
    private(set) var offset = 0
    /// The number of lines that were returned.
    private(set) var lineCount = 0

    /// The number of bytes that were read, before any decompression.
    package private(set) var readByteCount: Int = 0
    /// The command that imports the standard input in the way in which this file is imported.
    package var pipedImport: PrintedCommand?

    private let descriptor: Int32
    private var gunzip: Gunzip?
    private var chunk = [UInt8](repeating: 0, count: 1 << 16)
    /// The part of the chunk that was read and not yet returned.
    private var unread = 0..<0

    /// Opens a file with the flags of `open`, or the standard input for `-`. Only its owner can read a new file.
    package init(_ path: String, flags: Int32, gunzip: Gunzip? = nil) throws(CommandFailure) {
        self.path = path
        self.gunzip = gunzip
        name = path == "-" ? "the standard input" : CommandFailure.hidingLogins(of: [path], in: "“\(path)”")
        descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, flags | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let code = errno
            let advice = code == EEXIST ? " Continue its export with --resume, or remove it." : ""
            throw CommandFailure(.usage, "cannot open \(name): \(OutputFailure(code: code)).\(advice)")
        }
    }

    deinit {
        if descriptor >= 0 { close(descriptor) }
    }

    /// The size in bytes; `nil` for a pipe or a terminal.
    package var size: Int? {
        var status = stat()
        return fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : nil
    }

    /// The part of the file that was read, from 0 to 1; `nil` for a pipe or a terminal.
    var readPart: Double? { size.map { Double(readByteCount) / Double(max($0, 1)) } }

    /// Whether the bytes that were read came through gzip.
    var isCompressed: Bool { gunzip?.isCompressed == true }

    /// Returns the failure for a file in another format, with the command that converts and imports it.
    package func failure(_ flaw: LineFlaw) -> CommandFailure {
        var failure = CommandFailure(.usage, "\(name) \(flaw.predicate)")
        guard let converter = flaw.converter, let pipedImport else { return failure }
        var steps = (isCompressed ? ["gzip -dc"] : []) + [converter, pipedImport.description]
        let canBeReopened = path != "-" && size != nil
        if canBeReopened { steps[0] += " <\(PrintedCommand.quoted(path))" }
        failure.remedy = (canBeReopened ? "Convert it: " : "Pipe it into: ") + steps.joined(separator: " | ")
        return failure
    }

    /// Returns the next line with its newline, which only the last one can lack; `nil` at the end.
    package func nextLine() throws(CommandFailure) -> [UInt8]? {
        var line: [UInt8] = []
        while line.last != UInt8(ascii: "\n"), try fill() {
            let end = chunk[unread].firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? unread.upperBound
            line += chunk[unread.lowerBound..<end]
            unread = end..<unread.upperBound
            guard line.count <= ExportLine.byteLimit else {
                throw LineFlaw(ofFileBeginningWith: line).map(failure)
                    ?? CommandFailure(.usage, "line \(lineCount + 1) of \(name) is too long for an export.")
            }
        }
        guard !line.isEmpty else { return nil }
        offset += line.count
        lineCount += 1
        return line
    }

    /// Returns some of the next bytes, which stay unread; none at the end.
    package func peek() throws(CommandFailure) -> ArraySlice<UInt8> { try fill() ? chunk[unread] : [] }

    /// Reads the same bytes.
    package func nextBytes() throws(CommandFailure) -> ArraySlice<UInt8> {
        defer { unread = 0..<0 }
        return try peek()
    }

    /// Lets ``nextBytes()`` begin again, in a file that has a ``size``.
    package func rewind() {
        lseek(descriptor, -readByteCount, SEEK_CUR)
        (readByteCount, unread) = (0, 0..<0)
        if gunzip != nil { gunzip = Gunzip() }
    }

    /// Locks the file until it is closed, so that a second export cannot write to it.
    func lock() throws(CommandFailure) {
        // Other failures mean that the file system has no locks.
        guard flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
        throw CommandFailure(.usage, "another export writes to \(name). Wait until it has ended.")
    }

    /// Removes everything from an offset on, and writes there next.
    func truncate(at offset: Int) throws(CommandFailure) {
        guard ftruncate(descriptor, offset) == 0, lseek(descriptor, offset, SEEK_SET) >= 0 else {
            throw notWritten(OutputFailure(code: errno))
        }
    }

    func write(bytes: [UInt8]) throws(CommandFailure) {
        let failure: OutputFailure? = bytes.withUnsafeBytes { OutputDescriptor(number: descriptor).write($0).failure }
        if let failure { throw notWritten(failure) }
    }

    /// Waits until everything is on the disk.
    func sync() throws(CommandFailure) {
        guard fsync(descriptor) == 0 else { throw notWritten(OutputFailure(code: errno)) }
    }

    /// Reads more if nothing is left. Returns `false` at the end of the file.
    private func fill() throws(CommandFailure) -> Bool {
        guard unread.isEmpty else { return true }
        if let gunzip {
            unread = 0..<(try gunzip.fill(&chunk, of: name, from: readBytes))
        } else {
            unread = 0..<(try readBytes(into: &chunk))
        }
        return !unread.isEmpty
    }

    /// Returns the number of bytes that it has read, which is 0 at the end of the file.
    private func readBytes(into bytes: inout [UInt8]) throws(CommandFailure) -> Int {
        while true {
            let count = bytes.withUnsafeMutableBytes { [descriptor] in read(descriptor, $0.baseAddress, $0.count) }
            let code = errno
            readByteCount += max(count, 0)
            guard count < 0 else { return count }
            guard code == EINTR else {
                throw CommandFailure(.usage, "cannot read \(name): \(OutputFailure(code: code)).")
            }
        }
    }

    private func notWritten(_ failure: OutputFailure) -> CommandFailure {
        CommandFailure(.notWritten, "cannot write to \(name): \(failure).")
    }
}
