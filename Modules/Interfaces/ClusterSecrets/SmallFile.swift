import CPlatformCalls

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
        func failure(_ result: some SignedInteger) -> SecretFailure {
            // A user may have given a secret or a token in place of its file.
            let name = ClusterSecret(line: Array(path.utf8)[...]) != nil || path.hasPrefix(TokenText.prefix)
            return SecretFailure(
                "cannot read \(name ? "the file (give its path, not its content)" : path): "
                    + String(cString: toystore_error_text(Int32(-result))))
        }
        let file = toystore_open(
            toystore_current_folder(), path, allowsPipe ? toystore_to_read : toystore_to_read_at_once)
        guard file >= 0 else { throw failure(file) }
        defer { toystore_close(file) }
        var status = toystore_status()
        if case let result = toystore_examine(file, nil, &status), result < 0 { throw failure(result) }
        guard allowsPipe || status.is_regular else {
            throw SecretFailure("\(path) is not a regular file")
        }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 4096)
        while case let count = toystore_read(file, &piece, piece.count), count != 0 {
            guard count > 0 else { throw failure(count) }
            bytes += piece.prefix(count)
            guard bytes.count <= Self.byteLimit else { throw SecretFailure("\(path) is larger than 1 MiB") }
        }
        // As the redirections of Windows PowerShell write it.
        guard !bytes.starts(with: [0xFF, 0xFE]), !bytes.starts(with: [0xFE, 0xFF]) else {
            throw SecretFailure("\(path) is in UTF-16: save it as UTF-8")
        }
        (self.path, self.bytes, isPublic) = (path, bytes, status.is_public)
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
