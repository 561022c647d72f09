import Glibc

/// A file with a secret, a token or certificates, as it was when it was read.
package struct SmallFile: Equatable, Sendable {
    private static let byteLimit: Int = 1 << 20

    package let path: String
    package let bytes: [UInt8]
    /// Whether every user of the host may read it.
    package let isPublic: Bool

    package init(path: String, bytes: [UInt8]) {
        (self.path, self.bytes, isPublic) = (path, bytes, false)
    }

    /// Reads a file, through its symbolic links. A pipe is only allowed for one who reads it once, and can wait.
    package init(reading path: String, allowsPipe: Bool = false) throws(SecretFailure) {
        func failure() -> SecretFailure {
            // A user may have given a secret or a token in place of its file.
            let name = ClusterSecret(line: Array(path.utf8)[...]) != nil || path.hasPrefix(TokenText.prefix)
            return SecretFailure(
                "cannot read \(name ? "the file (give its path, not its content)" : path): "
                    + String(cString: strerror(errno)))
        }
        let file = open(path, O_RDONLY | O_CLOEXEC | (allowsPipe ? 0 : O_NONBLOCK))
        guard file >= 0 else { throw failure() }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw failure() }
        guard allowsPipe || status.st_mode & S_IFMT == S_IFREG else {
            throw SecretFailure("\(path) is not a regular file")
        }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 4096)
        while case let count = read(file, &piece, piece.count), count != 0 {
            guard count > 0 || errno == EINTR else { throw failure() }
            bytes += piece.prefix(max(count, 0))
            guard bytes.count <= Self.byteLimit else { throw SecretFailure("\(path) is larger than 1 MiB") }
        }
        // As the redirections of Windows PowerShell write it.
        guard !bytes.starts(with: [0xFF, 0xFE]), !bytes.starts(with: [0xFE, 0xFF]) else {
            throw SecretFailure("\(path) is in UTF-16: save it as UTF-8")
        }
        (self.path, self.bytes, isPublic) = (path, bytes, status.st_mode & S_IROTH != 0)
    }

    /// The lines that are not blank, without the blanks around them, and their numbers. Each may begin with a byte
    /// order mark, since the file may have been concatenated from several.
    package var lines: [(number: Int, text: ArraySlice<UInt8>)] {
        bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated()
            .map { (number: $0 + 1, text: $1.withoutPadding) }.filter { !$0.text.isEmpty }
    }
}

extension BidirectionalCollection<UInt8> {
    /// The bytes without what editors and shells put around a line: a byte order mark, blanks and line ends.
    var withoutPadding: SubSequence {
        func isBlank(_ byte: UInt8) -> Bool { " \t\r\n".utf8.contains(byte) }
        let byteOrderMark = "\u{FEFF}".utf8
        var text: SubSequence = dropFirst(starts(with: byteOrderMark) ? byteOrderMark.count : 0).drop(while: isBlank)
        while let last = text.last, isBlank(last) { text.removeLast() }
        return text
    }
}
