import StateMachines

/// Writes the stored form of a collection: JSON without white space. The module's page has the format.
struct CollectionWriter {
    /// The beginning of a string that stands for other bytes, which follow in base64url.
    static var binaryPrefix: UnsafeBufferPointer<UInt8> {
        let prefix: StaticString = "base64url:"
        return UnsafeBufferPointer(start: prefix.utf8Start, count: prefix.utf8CodeUnitCount)
    }

    private let kind: ValueKind
    /// An array takes many small pieces faster than a `ByteBuffer`.
    private var json: [UInt8] = []

    init(of kind: ValueKind, capacity: Int) {
        self.kind = kind
        json.reserveCapacity(capacity)
        put(kind.isObject ? "{" : "[")
    }

    /// Adds an element to a list.
    mutating func write(_ element: ByteBuffer) {
        if json.count > 1 { put(",") }
        put(string: element)
    }

    /// Adds a member to a hash, a set or a sorted set.
    mutating func write(_ member: Member) {
        write(member.name)
        if kind.isObject { put(":") }
        if let value = member.value { put(string: value) }
        if kind == .sortedSet { put(score: member.score) }
    }

    mutating func finish() -> ByteBuffer {
        put(kind.isObject ? "}" : "]")
        return ByteBuffer(bytes: json)
    }

    private mutating func put(_ mark: Unicode.Scalar) { json.append(UInt8(ascii: mark)) }

    private mutating func put(score: Double) {
        // A description has the fewest digits that give the same number. JSON has no infinite numbers.
        json += (Int(exactly: score)?.description ?? (score.isFinite ? score.description : "\"\(score)\"")).utf8
    }

    private mutating func put(string: ByteBuffer) {
        put("\"")
        if !string.withUnsafeReadableBytes({ put(text: $0.assumingMemoryBound(to: UInt8.self)) }) {
            json += Self.binaryPrefix
            json += Base64URL.encode(string).utf8
        }
        put("\"")
    }

    /// Adds bytes as themselves if the format allows that, and returns whether it does.
    private mutating func put(text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard !text.starts(with: Self.binaryPrefix) else { return false }
        if text.allSatisfy({ (0x20..<0x80).contains($0) && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) {
            json += text
            return true
        }
        guard text.allSatisfy({ $0 >= 0x20 || Self.escape(of: $0) != nil }),
            String(validating: text, as: UTF8.self) != nil
        else { return false }
        for byte in text {
            if let letter = Self.escape(of: byte) {
                put("\\")
                put(letter)
            } else {
                json.append(byte)
            }
        }
        return true
    }

    private static func escape(of byte: UInt8) -> Unicode.Scalar? {
        switch Unicode.Scalar(byte) {
        case "\"": "\""
        case "\\": "\\"
        case "\n": "n"
        case "\r": "r"
        case "\t": "t"
        default: nil
        }
    }
}
