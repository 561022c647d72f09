/// Why a line, or a whole file, is not part of an export.
package struct LineFlaw: Error, Equatable {
    /// The first bytes of files that have to be unpacked, with the format's name and the command that does so.
    private static let archives: [(start: [UInt8], name: String, command: String)] = [
        ([0x1F, 0x8B], "gzip", "gzip -dc"), ([0x28, 0xB5, 0x2F, 0xFD], "zstd", "zstd -dc"),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "xz", "xz -dc"), (Array("BZh".utf8), "bzip2", "bzip2 -dc"),
        ([0x50, 0x4B, 3, 4], "zip", "unzip -p /dev/stdin"),
    ]

    package static let items: LineFlaw = LineFlaw(format: "has items of DynamoDB. Import it with --table NAME.")

    /// Completes a sentence about the line or the file, and may add another one that says what to do.
    package let predicate: String
    /// Whether the whole file has another format, so that it would not help to correct or to skip a line.
    private(set) var isOfFormat: Bool = false
    /// A command that converts such a file from its standard input.
    private(set) var converter: String?

    init(_ predicate: String) {
        self.predicate = predicate
    }

    init(format predicate: String, converter: String? = nil) {
        self.predicate = predicate
        self.converter = converter
        isOfFormat = true
    }

    /// Recognizes a file in another format by its first line that is not blank. Returns `nil` if it may be an export.
    package init?(ofFileBeginningWith line: [UInt8]) {
        let text = ExportLine.text(of: line)
        let second = text.dropFirst().first { !ExportLine.isSpace($0) }
        if let archive = Self.archives.first(where: { line.starts(with: $0.start) }) {
            self.init(format: "is compressed with \(archive.name).", converter: archive.command)
        } else if let encoding = Self.wideEncoding(of: line) {
            self.init(format: "is in \(encoding), and not in UTF-8.", converter: "iconv -f \(encoding) -t UTF-8")
        } else if text.first == UInt8(ascii: "["), [nil, UInt8(ascii: "{"), UInt8(ascii: "]")].contains(second) {
            self.init(format: "is a JSON array, and not one object on each line.", converter: "jq -c '.[]'")
        } else if text.first == UInt8(ascii: "{"), second == nil {
            self.init(format: "has JSON objects that span several lines.", converter: "jq -c .")
        } else if zip(text, text.dropFirst()).contains(where: { $0 == 13 && $1 == UInt8(ascii: "{") }),
            text.first == UInt8(ascii: "{"), (try? ExportLine.Parsed(line)) == nil
        {
            self.init(format: "has lines that end with a carriage return alone.", converter: #"tr '\r' '\n'"#)
        } else {
            return nil
        }
    }

    /// Returns the name of an encoding that has several bytes for each character, by its mark or its zero bytes.
    private static func wideEncoding(of line: [UInt8]) -> String? {
        if line.starts(with: [0xFF, 0xFE, 0, 0]) || line.starts(with: [0, 0, 0xFE, 0xFF]) { return "UTF-32" }
        if line.starts(with: [0xFF, 0xFE]) || line.starts(with: [0xFE, 0xFF]) { return "UTF-16" }
        return switch line.prefix(4).map({ $0 == 0 }) {
        case [false, true, false, true]: "UTF-16LE"
        case [true, false, true, false]: "UTF-16BE"
        case [false, true, true, true]: "UTF-32LE"
        case [true, true, true, false]: "UTF-32BE"
        default: nil
        }
    }
}
