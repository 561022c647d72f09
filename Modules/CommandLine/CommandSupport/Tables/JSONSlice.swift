import JSONText

/// The text of a JSON value. Items pass through as they are, so their numbers and strings keep every byte.
///
/// It only finds where values end. The node checks what is within them.
package struct JSONSlice: Hashable, Sendable, CustomStringConvertible {
    package let bytes: ArraySlice<UInt8>

    package init(bytes: ArraySlice<UInt8>) { self.bytes = bytes }

    /// Takes a text that is JSON.
    package init(_ json: String) { bytes = ArraySlice(json.utf8) }

    package init(string: String) {
        var content: ArraySlice<UInt8> = []
        JSONEscaping.numbers.escape(string.utf8) { content.append($0) }
        self.init(joining: [content], in: "\"", "\"")
    }

    package init(elements: [JSONSlice]) { self.init(joining: elements.map(\.bytes), in: "[", "]") }

    /// Creates an object, without the members that are `nil`.
    package init(members: [(String, JSONSlice?)]) {
        let parts: [ArraySlice<UInt8>] = members.compactMap { name, value in
            value.map { JSONSlice(string: name).bytes + [UInt8(ascii: ":")] + $0.bytes }
        }
        self.init(joining: parts, in: "{", "}")
    }

    private init(joining parts: [ArraySlice<UInt8>], in opening: Unicode.Scalar, _ closing: Unicode.Scalar) {
        var all: [UInt8] = [UInt8(ascii: opening)]
        for (index, part) in parts.enumerated() {
            if index > 0 { all.append(UInt8(ascii: ",")) }
            all += part
        }
        all.append(UInt8(ascii: closing))
        bytes = all[...]
    }

    package var description: String { String(decoding: bytes, as: UTF8.self) }

    /// The content, if it is a string.
    package var string: String? {
        guard bytes.count >= 2, bytes.first == UInt8(ascii: "\"") else { return nil }
        return bytes.dropFirst().dropLast().withUnsafeBytes(JSONEscaping.unescape).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// The value, if it is a whole number.
    package var wholeNumber: Int? { Double(description).flatMap { Int(exactly: $0) } }

    /// Empty unless it is an array.
    package var elements: [JSONSlice] { parts(in: "[", "]") { value(from: &$0) } ?? [] }

    /// `nil` unless it is one complete object.
    package var members: [(name: String, value: JSONSlice)]? {
        parts(in: "{", "}") { scanner in
            guard let name = value(from: &scanner)?.string, scanner.skip(":") else { return nil }
            return value(from: &scanner).map { (name, $0) }
        }
    }

    /// Compares the bytes of names, as DynamoDB does.
    package subscript(name: String) -> JSONSlice? { members?.first { $0.name.utf8.elementsEqual(name.utf8) }?.value }

    package func picking(_ names: [String]) -> [(String, JSONSlice?)] { names.map { ($0, self[$0]) } }

    private func parts<Part>(
        in opening: Unicode.Scalar, _ closing: Unicode.Scalar, _ read: (inout JSONScanner) -> Part?
    ) -> [Part]? {
        bytes.withUnsafeBytes { text in
            var (scanner, parts): (JSONScanner, [Part]) = (JSONScanner(text), [])
            guard scanner.skip(opening) else { return nil }
            while !scanner.skip(closing) {
                guard parts.isEmpty || scanner.skip(","), let part = read(&scanner) else { return nil }
                parts.append(part)
            }
            return scanner.peek() == nil ? parts : nil
        }
    }

    private func value(from scanner: inout JSONScanner) -> JSONSlice? {
        _ = scanner.peek()
        let start: Int = scanner.offset
        var depth: Int = 0
        repeat {
            guard let byte = scanner.peek() else { return nil }
            scanner.offset += 1
            switch Unicode.Scalar(byte) {
            case "\"": guard scanner.restOfString() != nil else { return nil }
            case "{", "[": depth += 1
            case "}", "]": depth -= 1
            default: if depth == 0 { _ = scanner.word { $0 > " " && !",:\"[]{}".unicodeScalars.contains($0) } }
            }
        } while depth > 0
        return depth == 0 ? JSONSlice(bytes: bytes.prefix(scanner.offset).dropFirst(start)) : nil
    }
}
