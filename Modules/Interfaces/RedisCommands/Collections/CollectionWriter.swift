import StateMachines

/// Writes the stored form of a collection: JSON without white space. The module's page has the format.
struct CollectionWriter {
    /// The beginning of a string that stands for other bytes, which follow in base64url.
    static let binaryPrefix = Array("base64url:".utf8)

    private let kind: ValueKind
    private var json: ByteBuffer

    init(of kind: ValueKind, capacity: Int) {
        self.kind = kind
        json = ByteBuffer(capacity: capacity)
        put(kind.isObject ? "{" : "[")
    }

    /// Adds an element to a list.
    mutating func write(_ element: ByteBuffer) {
        if json.readableBytes > 1 { put(",") }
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
        return json
    }

    private mutating func put(_ mark: Unicode.Scalar) { json.writeInteger(UInt8(ascii: mark)) }

    private mutating func put(score: Double) {
        // A description has the fewest digits that give the same number. JSON has no infinite numbers.
        json.writeString(Int(exactly: score)?.description ?? (score.isFinite ? score.description : "\"\(score)\""))
    }

    private mutating func put(string: ByteBuffer) {
        put("\"")
        if string.withUnsafeReadableBytes(Self.isText) {
            string.withUnsafeReadableBytes { put(text: $0) }
        } else {
            json.writeBytes(Self.binaryPrefix)
            json.writeString(Base64URL.encode(string))
        }
        put("\"")
    }

    private mutating func put(text: UnsafeRawBufferPointer) {
        var start = 0
        for index in text.indices {
            guard let letter = Self.escape(of: text[index]) else { continue }
            json.writeBytes(UnsafeRawBufferPointer(rebasing: text[start..<index]))
            json.writeMultipleIntegers(UInt8(ascii: "\\"), UInt8(ascii: letter))
            start = index + 1
        }
        json.writeBytes(UnsafeRawBufferPointer(rebasing: text[start...]))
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

    /// Returns whether bytes are stored as themselves: UTF-8 without other control characters than those of ``escape``.
    private static func isText(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard !bytes.starts(with: binaryPrefix), bytes.allSatisfy({ $0 >= 0x20 || escape(of: $0) != nil }) else {
            return false
        }
        return bytes.allSatisfy { $0 < 0x80 }
            || String(validating: bytes.assumingMemoryBound(to: UInt8.self), as: UTF8.self) != nil
    }
}
