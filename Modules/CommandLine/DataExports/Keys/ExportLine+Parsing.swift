import FoundationEssentials

extension ExportLine {
    /// A line as it was read. It may also be what `toystore get --json` prints, whose values have `expires`.
    struct Parsed: Decodable {
        private static let example = #"A line looks like {"key":"cart","values":[{"value":"bWlsaw=="}]}."#
        /// The fields of a line and of a value. An import makes new writes, so it has no use for `context` and for the
        /// times at which values were written.
        private static let lineFields: Set = [
            "export", "checkpoint", "key", "keyBase64", "values", "hidden", "context",
        ]
        private static let valueFields: Set = [
            "value", "contentType", "written", "writtenMilliseconds", "expires", "expiresMilliseconds",
        ]

        private(set) var line = ExportLine()
        /// The names of the fields that mean nothing here.
        private(set) var unknownFields: Set<String> = []

        /// Parses a line that is not blank.
        init(_ bytes: [UInt8]) throws(LineFlaw) {
            let text = ExportLine.text(of: bytes)
            guard String(validating: text, as: UTF8.self) != nil else {
                throw LineFlaw("is not UTF-8. Convert the file with iconv, or give such a key as “keyBase64”.")
            }
            // The decoder would take zero bytes for UTF-16.
            guard text.first == UInt8(ascii: "{"), !text.contains(0) else {
                throw LineFlaw("is not a JSON object. \(Self.example)")
            }
            do {
                self = try JSONDecoder().decode(Parsed.self, from: Data(text))
            } catch let flaw as LineFlaw {
                throw flaw
            } catch {
                let isCut = text.last != UInt8(ascii: "}") && text.last != UInt8(ascii: ",")
                throw LineFlaw("is not \(isCut ? "a complete" : "one valid") JSON object. \(Self.example)")
            }
        }

        init(from decoder: any Decoder) throws {
            let fields = try JSONFields(from: decoder)
            guard !fields.names.contains("atomicExport") else {
                throw LineFlaw(format: "begins the export of an atomic database. Import it with --atomic-db.")
            }
            guard fields.names.isDisjoint(with: ["Item", "Items"]) || !fields.names.isDisjoint(with: Self.lineFields)
            else {
                throw LineFlaw.items
            }
            unknownFields = fields.names.subtracting(Self.lineFields)
            line.export = try fields.value("export", "the header of an export")
            line.checkpoint = try fields.value("checkpoint", "the checkpoint of an export")
            line.key = try fields.value("key", "a string")
            line.keyBase64 = try fields.value("keyBase64", "Base64")
            line.hidden = try fields.value("hidden", "true or false")
            if let values: [JSONFields] = try fields.value("values", "a list of objects") {
                line.values = try values.map(Self.value)
                for value in values { unknownFields.formUnion(value.names.subtracting(Self.valueFields)) }
            }
            let keyCount = [line.key != nil, line.keyBase64 != nil].count { $0 }
            let kinds = [keyCount > 0 || line.values != nil, line.export != nil, line.checkpoint != nil]
            guard kinds.count(where: { $0 }) <= 1 else { throw LineFlaw("mixes a key, a header or a checkpoint.") }
            guard line.export == nil, line.checkpoint == nil else { return }
            guard keyCount < 2 else { throw LineFlaw("has both “key” and “keyBase64”.") }
            guard keyCount == 1, line.values != nil else {
                throw LineFlaw("lacks “\(keyCount == 0 ? "key" : "values")”. \(Self.example)")
            }
        }

        private static func value(of fields: JSONFields) throws -> Value {
            guard let bytes: Data = try fields.value("value", "Base64 with padding") else {
                throw LineFlaw("has an element of “values” that lacks “value”. \(example)")
            }
            var expiry: UInt64? = try fields.value("expiresMilliseconds", "a whole number of milliseconds since 1970")
            if let text: String = try fields.value("expires", "a string") {
                guard let time = milliseconds(in: text) else {
                    throw LineFlaw("has an “expires” that is not a time such as 2030-01-31T12:00:00.000Z.")
                }
                guard expiry ?? time == time else {
                    throw LineFlaw("has an “expires” and an “expiresMilliseconds” that differ.")
                }
                expiry = time
            }
            return Value(
                value: bytes, contentType: try fields.value("contentType", "a string"), expiresMilliseconds: expiry)
        }

        /// Returns the milliseconds since 1970 of a time in RFC 3339.
        private static func milliseconds(in text: String) -> UInt64? {
            // The pattern is there because the parser ignores what follows a time.
            guard text.wholeMatch(of: #/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)/#) != nil,
                let date = try? Date.ISO8601FormatStyle(includingFractionalSeconds: text.contains(".")).parse(text)
            else { return nil }
            return UInt64(exactly: (date.timeIntervalSince1970 * 1000).rounded())
        }
    }

    /// Returns a line without a byte order mark, and without the white space around it. Any line can have a mark,
    /// because files can be concatenated.
    package static func text(of line: [UInt8]) -> ArraySlice<UInt8> {
        var text = line.dropFirst(line.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0).drop(while: isSpace)
        while let last = text.last, isSpace(last) { text = text.dropLast() }
        return text
    }

    static func isBlank(_ line: [UInt8]) -> Bool { text(of: line).isEmpty }

    static func isSpace(_ byte: UInt8) -> Bool { byte == 32 || (9...13).contains(byte) }
}

/// The fields of a JSON object, whatever their names are.
struct JSONFields: Decodable {
    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) {
            self.stringValue = stringValue
        }

        init?(intValue: Int) { nil }
    }

    private let container: KeyedDecodingContainer<Name>

    init(from decoder: any Decoder) throws {
        container = try decoder.container(keyedBy: Name.self)
    }

    var names: Set<String> { Set(container.allKeys.map(\.stringValue)) }

    /// Returns a field, or `nil` if it is absent or null. `expected` completes “… is not”.
    func value<Value: Decodable>(_ name: String, _ expected: String) throws(LineFlaw) -> Value? {
        do {
            return try container.decodeIfPresent(Value.self, forKey: Name(stringValue: name))
        } catch {
            throw LineFlaw("has a field “\(name)” that is not \(expected).")
        }
    }
}
