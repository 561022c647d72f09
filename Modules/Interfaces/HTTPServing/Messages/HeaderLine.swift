import NIOHTTP1

/// A header field of a request, for reading all fields in one pass. The names to compare with must be in lower case.
package struct HeaderLine {
    package let name: String
    package let value: String

    package func hasName(_ expected: StaticString) -> Bool {
        name.utf8.count == expected.utf8CodeUnitCount && hasPrefix(expected)
    }

    /// Returns whether the name begins with `expected`.
    package func hasPrefix(_ expected: StaticString) -> Bool {
        var bytes: String.UTF8View.Iterator = name.utf8.makeIterator()
        var place: Int = 0
        while place < expected.utf8CodeUnitCount {
            // The cases of a letter differ only in this bit. It is set in "-" and in digits already, and turns no other
            // character of a name into one of these.
            guard let byte = bytes.next(), byte | 0x20 == expected.utf8Start[place] else { return false }
            place += 1
        }
        return true
    }

    /// Adds the value to `field` if the line has this name. The values of a repeated field are joined by commas, and
    /// blanks after a value are not part of it (RFC 9110, sections 5.2 and 5.5).
    package func read(_ expected: StaticString, into field: inout String?, keepingBlanks: Bool = false) {
        guard hasName(expected) else { return }
        let hasBlanks: Bool = value.utf8.last == UInt8(ascii: " ") || value.utf8.last == UInt8(ascii: "\t")
        let value: String = hasBlanks && !keepingBlanks ? String(value[...].trimmed) : value
        field = field.map { "\($0), \(value)" } ?? value
    }
}

extension HTTPHeaders {
    /// Calls `read` for each field. Without optimization, a `for` loop would allocate for each.
    package func forEachLine(_ read: (HeaderLine) -> Void) {
        var place: Index = startIndex
        while place < endIndex {
            let (name, value): (String, String) = self[place]
            read(HeaderLine(name: name, value: value))
            place = index(after: place)
        }
    }
}

extension Substring {
    /// The text without the blanks that HTTP allows around values.
    package var trimmed: Substring {
        var rest: UTF8View = utf8
        while rest.first == UInt8(ascii: " ") || rest.first == UInt8(ascii: "\t") { rest = rest.dropFirst() }
        while rest.last == UInt8(ascii: " ") || rest.last == UInt8(ascii: "\t") { rest = rest.dropLast() }
        return Substring(rest)
    }
}

extension String {
    /// Returns the trimmed parts of a field's value.
    package func parts(separatedBy mark: Unicode.Scalar) -> [Substring] {
        utf8.split(separator: UInt8(ascii: mark)).map { Substring($0).trimmed }
    }
}
