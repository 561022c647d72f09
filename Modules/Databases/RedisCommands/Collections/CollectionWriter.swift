import JSONText
import StateMachines

/// Writes the stored form of a collection: JSON without white space. The module's page has the format.
struct CollectionWriter {
    /// The beginning of a string that stands for other bytes, which follow in base64url.
    static var binaryPrefix: UnsafeBufferPointer<UInt8> {
        let prefix: StaticString = "base64url:"
        return UnsafeBufferPointer(start: prefix.utf8Start, count: prefix.utf8CodeUnitCount)
    }

    private enum Spelling {
        case plain, escaped, binary
    }

    private let kind: ValueKind
    private var json: JSONWriter

    init(of kind: ValueKind, capacity: Int) {
        self.kind = kind
        json = JSONWriter(escaping: .letters, capacity: capacity)
        json.begin(kind.isObject ? "{" : "[")
    }

    /// Adds an element to a list.
    mutating func write(_ element: ByteBuffer) {
        element.withUnsafeReadableBytes { bytes in
            let text: UnsafeBufferPointer<UInt8> = bytes.assumingMemoryBound(to: UInt8.self)
            switch Self.spelling(of: text) {
            case .plain: json.writeString { $0 += text }
            case .escaped: json.write(string: text)
            case .binary:
                json.writeString {
                    $0 += Self.binaryPrefix
                    Base64.url.append(element, to: &$0)
                }
            }
        }
    }

    /// Adds a member to a hash, a set or a sorted set.
    mutating func write(_ member: Member) {
        write(member.name)
        if kind.isObject { json.endName() }
        if let value = member.value { write(value) }
        if kind == .sortedSet { json.write(json: Self.text(of: member.score)) }
    }

    mutating func finish() -> ByteBuffer {
        json.end(kind.isObject ? "}" : "]")
        return ByteBuffer(bytes: json.bytes)
    }

    /// Returns the number of bytes that an element adds, with the mark after it.
    static func byteCount(of element: ByteBuffer) -> Int {
        element.withUnsafeReadableBytes { bytes in
            switch spelling(of: bytes.assumingMemoryBound(to: UInt8.self)) {
            case .plain: 3 + bytes.count
            case .escaped: 3 + bytes.count + bytes.count { JSONEscaping.letters.shortEscape(of: $0) != nil }
            case .binary: 3 + binaryPrefix.count + (4 * bytes.count + 2) / 3
            }
        }
    }

    /// Returns the number of bytes that a member adds, with the mark after it.
    static func byteCount(of member: Member, in kind: ValueKind) -> Int {
        let rest = kind == .sortedSet ? text(of: member.score).utf8.count + 1 : member.value.map { byteCount(of: $0) }
        return byteCount(of: member.name) + (rest ?? 0)
    }

    /// A description has the fewest digits that give the same number. JSON has no infinite numbers.
    private static func text(of score: Double) -> String {
        Int(exactly: score)?.description ?? (score.isFinite ? score.description : "\"\(score)\"")
    }

    private static func spelling(of text: UnsafeBufferPointer<UInt8>) -> Spelling {
        guard !text.starts(with: binaryPrefix) else { return .binary }
        if text.allSatisfy({ $0 >= 0x20 && $0 < 0x80 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) {
            return .plain
        }
        let isText = text.allSatisfy { $0 >= 0x20 || JSONEscaping.letters.shortEscape(of: $0) != nil }
        return isText && String(validating: text, as: UTF8.self) != nil ? .escaped : .binary
    }
}
