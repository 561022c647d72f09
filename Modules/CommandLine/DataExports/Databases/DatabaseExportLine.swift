import CommandSupport
import FoundationEssentials
import RedisCommands
import StateMachines

/// A line in the export of a database of the atomic Redis port: the header, a part of a key, or the end.
///
///     {"atomicExport":{"database":0,"version":1}}
///     {"key":"jobs","type":"list","items":["a",{"base64":"/w=="}]}
///     {"end":{"lines":1}}
package enum DatabaseExportLine {
    case header(Header)
    case part(KeyPart)
    case end(End)

    package struct Header: Codable {
        static let currentVersion: Int = 1

        package let database: Int
        var version: Int = currentVersion
    }

    package struct End: Codable {
        /// The number of lines with a key.
        let lines: Int
        /// The number of places at which lost data was left out; `nil` if there are none.
        var gaps: Int?
    }

    /// A string, or an object with Base64 if the bytes are not printable text.
    private struct Bytes: Codable {
        let bytes: ByteBuffer

        init(_ bytes: ByteBuffer) { self.bytes = bytes }

        init(from decoder: any Decoder) throws {
            let value: any SingleValueDecodingContainer = try decoder.singleValueContainer()
            if let text = try? value.decode(String.self) {
                bytes = ByteBuffer(string: text)
            } else {
                guard let data = try value.decode([String: Data].self)["base64"] else {
                    throw LineFlaw("lacks “base64”.")
                }
                bytes = ByteBuffer(bytes: data)
            }
        }

        func encode(to encoder: any Encoder) throws {
            // Decoders drop a byte order mark.
            guard let text = Key(bytes: bytes).printableText, text.unicodeScalars.first != "\u{FEFF}" else {
                return try ["base64": Data(bytes.readableBytesView).base64EncodedString()].encode(to: encoder)
            }
            try text.encode(to: encoder)
        }
    }

    /// An array of strings, or the only one by itself.
    private struct Item: Codable {
        let strings: [Bytes]

        init(_ strings: [ByteBuffer]) { self.strings = strings.map { Bytes($0) } }

        init(from decoder: any Decoder) throws { strings = try (try? [Bytes](from: decoder)) ?? [Bytes(from: decoder)] }

        func encode(to encoder: any Encoder) throws {
            try strings.count == 1 ? strings[0].encode(to: encoder) : strings.encode(to: encoder)
        }
    }

    private static let example: String = #"A line looks like {"key":"jobs","type":"list","items":["a","b"]}."#
    private static let keyFields: Set<String> = ["key", "type", "expiresMilliseconds", "continues", "items"]

    /// Parses a line that is not blank.
    package init(_ bytes: [UInt8]) throws(LineFlaw) {
        let text: ArraySlice<UInt8> = ExportLine.text(of: bytes)
        guard String(validating: text, as: UTF8.self) != nil, !text.contains(0),
            let fields = try? JSONDecoder().decode(JSONFields.self, from: Data(text))
        else {
            throw LineFlaw("is not a complete JSON object in UTF-8. \(Self.example)")
        }
        if fields.names.count == 1, let header: Header = try fields.value("atomicExport", "the header of an export") {
            guard header.version == Header.currentVersion else { throw LineFlaw("is from a later release. Use that.") }
            self = .header(header)
        } else if fields.names.count == 1, let end: End = try fields.value("end", "the end of an export") {
            self = .end(end)
        } else {
            self = .part(try Self.part(in: fields))
        }
    }

    /// The line with its newline. The key comes first, for people.
    var text: String {
        switch self {
        case .header(let header): return ["atomicExport": header].jsonLine
        case .end(let end): return ["end": end].jsonLine
        case .part(let part):
            let detail: String =
                part.continues
                ? #""continues":true,"# : part.expiry == 0 ? "" : #""expiresMilliseconds":\#(part.expiry),"#
            let (key, items): (Substring, Substring) = (
                Bytes(part.name).jsonLine.dropLast(), part.items.map { Item($0) }.jsonLine.dropLast()
            )
            return #"{"key":\#(key),"type":"\#(part.kind.rawValue)",\#(detail)"items":\#(items)}"# + "\n"
        }
    }

    private static func part(in fields: JSONFields) throws(LineFlaw) -> KeyPart {
        guard fields.names.isDisjoint(with: ["export", "values"]) else {
            throw LineFlaw("is not from an atomic database. Import it without --atomic-db.")
        }
        if let unknown = fields.names.subtracting(keyFields).min() {
            throw LineFlaw("has the unknown field \(Key(bytes: ByteBuffer(string: unknown)).quoted). \(example)")
        }
        guard let key: Bytes = try fields.value("key", "a string"),
            let type: String = try fields.value("type", "a string"),
            let items: [Item] = try fields.value("items", "a list of strings, or of lists of strings")
        else { throw LineFlaw("lacks “key”, “type” or “items”. \(example)") }
        guard let kind = ValueKind(rawValue: type), kind != .unknown else {
            throw LineFlaw("has a “type” that is not string, list, hash, set, zset or stream.")
        }
        let expiry: Int? = try fields.value("expiresMilliseconds", "a whole number of milliseconds since 1970")
        guard expiry ?? 1 > 0 else { throw LineFlaw("has an “expiresMilliseconds” that is not positive.") }
        let continues: Bool? = try fields.value("continues", "true or false")
        var part: KeyPart = KeyPart(
            name: key.bytes, kind: kind, expiry: UInt64(expiry ?? 0), continues: continues == true)
        part.items = items.map { $0.strings.map(\.bytes) }
        return part
    }
}
