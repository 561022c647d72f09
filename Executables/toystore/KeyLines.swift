import ClusterClient
import CommandSupport
import FoundationEssentials
import KeyQueries
import StateMachines

/// Prints keys and their values, one key on each line.
struct KeyLines {
    /// A key as JSON, as in `/v1/keys` of the HTTP API.
    private struct ListedKey: Encodable {
        let key: String?
        let keyBase64: String?
    }

    /// What the help says about the lines.
    static let discussion: String = """
        A key that is not printable text is percent-encoded. A tab comes before each value, the newest sibling first. \
        In values, backslashes, control characters and bytes that are not UTF-8 are escaped, as in \\n or \\xFF. For \
        scripts, choose a --key-encoding, or --json, which prints one object on each line.
        """

    let encoding: KeyEncoding
    let isJSON: Bool
    /// Whether a key has only the value of its last write.
    let isLatest: Bool
    /// Whether people read the lines, who could not see some characters.
    let isForTerminal: Bool

    /// Returns the values that are printed.
    func values(of read: ReadResult) -> [StoredValue] {
        isLatest ? read.latest.map { [$0] } ?? [] : read.values
    }

    /// Returns whether a key of a listing has a line.
    func lists(_ entry: RangePage.Entry) -> Bool { !isLatest || entry.read?.latest != nil }

    /// Returns the line of a listed key, with its values if they were read.
    func line(of key: Key, _ read: ReadResult?) -> String {
        guard !isJSON else {
            return read.map { ValueReport(key: key, $0, values: values(of: $0)).jsonLine }
                ?? ListedKey(key: key.text, keyBase64: key.base64).jsonLine
        }
        let name: String =
            switch encoding {
            case .text: (isForTerminal ? key.legibleText : key.printableText) ?? key.percentEncoded
            case .percent: key.percentEncoded
            case .base64: Data(key.bytes.readableBytesView).base64EncodedString()
            }
        let texts: [String] = (read.map(values) ?? []).map { Self.escaped($0.bytes, isForTerminal: isForTerminal) }
        return ([name] + texts).joined(separator: "\t") + "\n"
    }

    /// Returns the line of a watched key. Only JSON has the cursor.
    func line(ofWatched key: Key, _ read: ReadResult, cursor: ChangeCursor?) -> String {
        guard isJSON else { return (values(of: read).isEmpty ? "absent\t" : "value\t") + line(of: key, read) }
        var report: ValueReport = ValueReport(key: key, read, values: values(of: read))
        report.cursor = cursor?.text
        return report.jsonLine
    }

    /// Returns a value as text that can break neither a line nor a terminal.
    static func escaped(_ value: ByteBuffer, isForTerminal: Bool = false) -> String {
        var text: String = ""
        func escape(_ bytes: some Sequence<UInt8>) {
            for byte in bytes { text += (byte < 16 ? "\\x0" : "\\x") + String(byte, radix: 16, uppercase: true) }
        }
        let bytes: [UInt8] = Array(value.readableBytesView)
        var (parser, input, offset): (UTF8.ForwardParser, IndexingIterator<[UInt8]>, Int) = (
            UTF8.ForwardParser(), bytes.makeIterator(), 0
        )
        while true {
            switch parser.parseScalar(from: &input) {
            case .emptyInput:
                return text
            case .error(let length):
                escape(bytes[offset..<offset + length])
                offset += length
            case .valid(let encoded):
                offset += encoded.count
                switch UTF8.decode(encoded) {
                case "\\": text += "\\\\"
                case "\n": text += "\\n"
                case "\r": text += "\\r"
                case "\t": text += "\\t"
                case let scalar where scalar.properties.generalCategory == .control: escape(encoded)
                case let scalar where isForTerminal && scalar.isInvisible: escape(encoded)
                case let scalar: text.unicodeScalars.append(scalar)
                }
            }
        }
    }
}
