import CommandSupport
import Glibc
import StateMachines

/// Where an export goes. Only a regular file can be continued, and it is locked meanwhile.
package final class ExportTarget {
    package enum Kind {
        case standardOutput
        /// A pipe or a device.
        case stream
        case file

        package init(of path: String, resuming: Bool) throws(CommandFailure) {
            var (named, output) = (stat(), stat())
            guard path != "-", stat(path, &named) == 0 else {
                self = path == "-" ? .standardOutput : .file
                return
            }
            guard named.st_mode & S_IFMT != S_IFDIR else {
                throw CommandFailure(.usage, "\(path) is a directory. Give the name of a file, or use toystore backup.")
            }
            // Such as /dev/stdout. The report must not end up in the export.
            let isOutput =
                fstat(STDOUT_FILENO, &output) == 0 && (named.st_dev, named.st_ino) == (output.st_dev, output.st_ino)
            self = isOutput ? .standardOutput : named.st_mode & S_IFMT == S_IFREG ? .file : .stream
            guard self == .file || !resuming else {
                throw CommandFailure(.usage, "--resume needs a file, and \(path) is a pipe, a device or the output.")
            }
        }
    }

    /// Where the export begins or continues.
    struct Start {
        var checkpoint = ExportLine.Checkpoint(keys: 0, next: "0")
        /// Whether keys are kept from a file whose header does not have the ID of its cluster.
        var isClusterUnchecked = false
    }

    private let kind: Kind
    private let file: LineFile?
    private let console: Console
    private var gzip: Gzip?

    init(_ path: String, _ kind: Kind, resuming: Bool, on console: Console) throws(CommandFailure) {
        self.kind = kind
        self.console = console
        gzip = path.hasSuffix(".gz") ? Gzip() : nil
        switch kind {
        case .standardOutput: file = nil
        case .stream: file = try LineFile(path, flags: O_WRONLY | O_NOCTTY)
        case .file:
            file = try LineFile(path, flags: O_RDWR | O_CREAT | (resuming ? 0 : O_EXCL), gunzip: Gunzip())
            try file?.lock()
        }
    }

    /// Writes the header, unless the file has one. Fails without a change if the file has something else.
    func begin(with header: ExportLine.Header) throws(CommandFailure) -> Start {
        let line = ExportLine(export: header).jsonLine
        if kind == .file, let file, let first = try file.nextLine() {
            // An export can be interrupted within its header.
            let isCut = first.count < line.utf8.count && line.utf8.starts(with: first)
            if !isCut, let start = try Self.rewind(file, after: first, expecting: header) {
                // The file is finished, or is not compressed in spite of its name.
                gzip = nil
                return start
            }
            try file.truncate(at: 0)
            if file.isCompressed { gzip = Gzip() }
        }
        // As a member of its own, the header is in the file at once, where --resume looks for it.
        try emit(gzip == nil ? Array(line.utf8) : Gzip().compress(Array(line.utf8), isLast: true))
        return Start()
    }

    func write(_ text: String) throws(CommandFailure) {
        try emit(gzip?.compress(Array(text.utf8), isLast: false) ?? Array(text.utf8))
    }

    /// Writes what is left, and waits until a file is on the disk.
    func finish() throws(CommandFailure) {
        if let gzip { try emit(gzip.compress([], isLast: true)) }
        if kind == .file { try file?.sync() }
    }

    private func emit(_ bytes: [UInt8]) throws(CommandFailure) {
        if let file { try file.write(bytes: bytes) } else { try console.write(ByteBuffer(bytes: bytes)) }
    }

    /// Truncates an unfinished export after its last checkpoint up to which all lines are intact. Returns `nil` if it
    /// is compressed, and so has to begin again.
    private static func rewind(
        _ file: LineFile, after first: [UInt8], expecting header: ExportLine.Header
    ) throws(CommandFailure) -> Start? {
        if let flaw = LineFlaw(ofFileBeginningWith: first) {
            throw CommandFailure(.usage, "cannot continue \(file.name), because it \(flaw.predicate)")
        }
        let found = (try? ExportLine.Parsed(first))?.line.export
        var expected = header
        if found?.clusterID == nil { expected.clusterID = nil }
        guard found == expected, first.last == UInt8(ascii: "\n") else {
            throw CommandFailure(
                .usage,
                "\(file.name) is not an export of this cluster with this prefix. Check --node, or use another file.")
        }
        var (start, end, keys) = (Start(), file.offset, 0)
        while let bytes = try nextLine(of: file) {
            if ExportLine.isBlank(bytes) { continue }
            guard let line = try? ExportLine.Parsed(bytes).line else { break }
            guard let checkpoint = line.checkpoint else {
                keys += 1
                continue
            }
            guard checkpoint.keys == keys else { break }
            guard let next = checkpoint.next else {
                // The checksum of gzip follows the last line.
                guard (try? file.peek()) != nil else { break }
                return Start(checkpoint: checkpoint)
            }
            guard UInt64(next) != nil, bytes.last == UInt8(ascii: "\n") else { break }
            (start, end) = (Start(checkpoint: checkpoint, isClusterUnchecked: expected.clusterID == nil), file.offset)
        }
        while try nextLine(of: file) != nil {}
        guard !file.isCompressed else { return nil }
        try file.truncate(at: end)
        return start
    }

    /// Returns the next line, unless another export begins in it. That may be after a line that was cut off.
    private static func nextLine(of file: LineFile) throws(CommandFailure) -> [UInt8]? {
        // Gzip data that was interrupted ends with an error.
        guard let bytes = file.isCompressed ? try? file.nextLine() : try file.nextLine() else { return nil }
        // Within a string, the quotes would be escaped.
        guard bytes.firstRange(of: Array(#""export":"#.utf8)) == nil else {
            throw CommandFailure(
                .usage,
                "another export begins in line \(file.lineCount) of \(file.name), and would be lost. Split the file.")
        }
        return bytes
    }
}
