import Glibc

/// Reads a small text file, in any encoding of Unicode that YAML allows.
enum TextFile {
    /// Why a file cannot be read.
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The maximum size of a file.
    static let byteLimit = 1 << 20

    /// The first bytes of files that are not plain text, with what to do.
    private static let signatures: [(bytes: [UInt8], advice: String)] = [
        ([0x1f, 0x8b], "it is compressed with gzip; unpack it first"),
        ([0x28, 0xb5, 0x2f, 0xfd], "it is compressed with zstd; unpack it first"),
        ([0xfd, 0x37, 0x7a, 0x58, 0x5a], "it is compressed with xz; unpack it first"),
        ([0x50, 0x4b, 3, 4], "it is a ZIP archive, or the document of a word processor; save it as plain text"),
        (Array(#"{\rtf"#.utf8), "it is in the Rich Text Format; save it as plain text"),
    ]

    /// Returns the text of a file or pipe. Blocks.
    static func read(_ path: String) throws(Failure) -> String {
        guard let file = fopen(path, "re") else { throw systemFailure() }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: byteLimit + 1)
        let count = fread(&bytes, 1, byteLimit + 1, file)
        guard ferror(file) == 0 else { throw systemFailure() }
        guard count <= byteLimit else { throw Failure(description: "it has more than \(byteLimit) bytes") }
        return try text(of: Array(bytes[..<count]))
    }

    /// Returns the text in a file's bytes. A byte order mark or the zeros of the first character tell the encoding
    /// (YAML 1.2, section 5.2).
    static func text(of bytes: [UInt8]) throws(Failure) -> String {
        if let signature = signatures.first(where: { bytes.starts(with: $0.bytes) }) {
            throw Failure(description: signature.advice)
        }
        if let text = try wideText(of: bytes, as: UTF32.self) { return text }
        if let text = try wideText(of: bytes, as: UTF16.self) { return text }
        if let text = String(validating: bytes, as: UTF8.self) { return text }
        let line = bytes.split(separator: 10, omittingEmptySubsequences: false)
            .prefix { String(validating: $0, as: UTF8.self) != nil }.count
        throw Failure(description: "line \(line + 1) is not UTF-8 text; save the file with the encoding UTF-8")
    }

    /// Returns the text, or `nil` if the bytes do not begin like text in this encoding, in either byte order.
    private static func wideText<Encoding: Unicode.Encoding>(
        of bytes: [UInt8], as encoding: Encoding.Type
    ) throws(Failure) -> String? {
        let width = MemoryLayout<Encoding.CodeUnit>.size
        let bigEndian = stride(from: 0, through: bytes.count - width, by: width).map { start in
            bytes[start..<start + width].reduce(0 as Encoding.CodeUnit) { $0 << 8 | Encoding.CodeUnit($1) }
        }
        for units in [bigEndian, bigEndian.map(\.byteSwapped)] {
            guard let first = units.first, first == 0xfeff || (1...127).contains(first) else { continue }
            guard bytes.count.isMultiple(of: width), let text = String(validating: units, as: encoding) else {
                throw Failure(description: "it is not valid UTF-\(8 * width); save the file with the encoding UTF-8")
            }
            return text
        }
        return nil
    }

    private static func systemFailure() -> Failure {
        Failure(description: String(cString: strerror(errno)))
    }
}
