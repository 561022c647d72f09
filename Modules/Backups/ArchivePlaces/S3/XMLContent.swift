/// The content of an element, for the little XML that S3 writes: no element is inside one of the same name, and there
/// are no comments, prefixes or CDATA. FoundationXML would make the programs need libxml2 and ICU.
struct XMLContent {
    private static let entities: [Substring: Unicode.Scalar] = [
        "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'",
    ]

    let bytes: ArraySlice<UInt8>

    /// Returns the contents of the complete elements with a name, at any depth.
    func all(_ name: String) -> [XMLContent] {
        let closing = "/\(name)".utf8
        var found: [XMLContent] = []
        var start: Int?
        var rest = bytes
        while let open = rest.firstIndex(of: UInt8(ascii: "<")),
            let close = rest[open...].firstIndex(of: UInt8(ascii: ">"))
        {
            let tag = rest[open..<close].dropFirst().prefix { $0 > UInt8(ascii: " ") }
            if tag.elementsEqual(name.utf8) {
                start = close + 1
            } else if tag.elementsEqual(closing), let first = start.take() {
                found.append(XMLContent(bytes: bytes[first..<open]))
            }
            rest = rest[close...]
        }
        return found
    }

    /// The text of the first element with a name; `nil` if there is none, or it has an invalid entity.
    subscript(name: String) -> String? {
        guard let content = all(name).first else { return nil }
        let pieces = content.bytes.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = String(decoding: pieces[0], as: UTF8.self)
        for piece in pieces.dropFirst() {
            guard let end = piece.firstIndex(of: UInt8(ascii: ";")),
                let scalar = Self.scalar(ofEntity: Substring(decoding: piece[..<end], as: UTF8.self))
            else { return nil }
            text.unicodeScalars.append(scalar)
            text += String(decoding: piece[end...].dropFirst(), as: UTF8.self)
        }
        return text
    }

    private static func scalar(ofEntity name: Substring) -> Unicode.Scalar? {
        guard name.hasPrefix("#") else { return entities[name] }
        let number: UInt32? = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
        return number.flatMap { Unicode.Scalar($0) }
    }
}
