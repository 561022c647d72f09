import StateMachines

/// A string that holds several others, which are read one at a time. Numbers become their decimal text.
struct PackedNode {
    enum Encoding: String {
        case zipmap, ziplist, listpack, intset
    }

    private let encoding: Encoding
    /// Where the string begins in the input. Positions within it would mean nothing if it is compressed.
    private let offset: Int
    private var rest: ByteBuffer
    /// The number of strings by the header, unless there are too many for that.
    private var announced: Int?
    private var count: Int = 0
    /// The size of each number of an intset.
    private var width: Int = 0

    /// Reads the string. Returns `nil` if it is too large.
    init?(_ encoding: Encoding, from input: RDBInput) throws {
        (self.encoding, offset) = (encoding, input.offset)
        guard let bytes = try input.string() else { return nil }
        rest = bytes
        switch encoding {
        case .zipmap:
            let pairs: Int = try unsigned(1)
            announced = pairs < 254 ? 2 * pairs : nil
        case .ziplist, .listpack:
            guard try unsigned(4) == bytes.readableBytes else { throw malformed }
            if encoding == .ziplist { _ = try slice(4) }
            let length: Int = try unsigned(2)
            announced = length < 0xFFFF ? length : nil
        case .intset:
            (width, announced) = try (unsigned(4), unsigned(4))
            guard [2, 4, 8].contains(width) else { throw malformed }
        }
    }

    var malformed: RDBFailure { RDBFailure(kind: .damaged, offset: offset, reason: "the \(encoding) is malformed") }

    func isAtEnd() throws -> Bool {
        guard rest.getInteger(at: rest.readerIndex, as: UInt8.self) == (encoding == .intset ? nil : 0xFF) else {
            return false
        }
        guard rest.readableBytes <= 1, announced ?? count == count else { throw malformed }
        return true
    }

    mutating func string() throws -> ByteBuffer {
        guard try !isAtEnd() else { throw malformed }
        count += 1
        switch encoding {
        case .intset:
            return try signed(width)
        case .zipmap:
            let (length, unused): (Int, Int) = try (shortOrLong(), count.isMultiple(of: 2) ? unsigned(1) : 0)
            return try (slice(length), slice(unused)).0
        case .ziplist:
            _ = try shortOrLong()
            return try ziplistEntry()
        case .listpack:
            let start: Int = rest.readerIndex
            let entry: ByteBuffer = try listpackEntry()
            let length: Int = rest.readerIndex - start
            let isUnpadded: Bool =
                Self.hasTwoSpellings(length) && rest.getInteger(at: rest.readerIndex) != UInt8(0)
            _ = try slice(Self.backLengthBytes(for: length) - (isUnpadded ? 1 : 0))
            return entry
        }
    }

    mutating func integer() throws -> Int {
        guard let number = Int(try string().numeral) else { throw malformed }
        return number
    }

    /// Returns whether Redis 7 pads this length of an entry with a zero, and Valkey 9 does not.
    static func hasTwoSpellings(_ length: Int) -> Bool { length == 16_383 || length == 2_097_151 }

    /// Returns the size of the length that follows an entry of a listpack in Redis 7.
    static func backLengthBytes(for length: Int) -> Int {
        length < 128 ? 1 : length < 16_383 ? 2 : length < 2_097_151 ? 3 : 4
    }

    private mutating func ziplistEntry() throws -> ByteBuffer {
        let first: Int = try unsigned(1)
        return switch first {
        case ..<0x40: try slice(first)
        case ..<0x80: try slice((first & 0x3F) << 8 | unsigned(1))
        case 0x80: try slice(Int(UInt32(unsigned(4)).byteSwapped))
        case 0xC0: try signed(2)
        case 0xD0: try signed(4)
        case 0xE0: try signed(8)
        case 0xF0: try signed(3)
        case 0xF1...0xFD: ByteBuffer(decimal: first - 0xF1)
        case 0xFE: try signed(1)
        default: throw malformed
        }
    }

    private mutating func listpackEntry() throws -> ByteBuffer {
        let first: Int = try unsigned(1)
        return switch first {
        case ..<0x80: ByteBuffer(decimal: first)
        case ..<0xC0: try slice(first & 0x3F)
        case ..<0xE0: ByteBuffer(decimal: Self.extend(try first << 8 | unsigned(1), fromBits: 13))
        case ..<0xF0: try slice((first & 0x0F) << 8 | unsigned(1))
        case 0xF0: try slice(unsigned(4))
        case 0xF1...0xF3: try signed(first - 0xF1 + 2)
        case 0xF4: try signed(8)
        default: throw malformed
        }
    }

    private mutating func shortOrLong() throws -> Int {
        let first: Int = try unsigned(1)
        return first < 254 ? first : try unsigned(4)
    }

    private mutating func slice(_ length: Int) throws -> ByteBuffer {
        guard let bytes = rest.readSlice(length: length) else { throw malformed }
        return bytes
    }

    private mutating func unsigned(_ byteCount: Int) throws -> Int {
        try slice(byteCount).withUnsafeReadableBytes { $0.reversed().reduce(0) { $0 << 8 | Int($1) } }
    }

    private mutating func signed(_ byteCount: Int) throws -> ByteBuffer {
        ByteBuffer(decimal: Self.extend(try unsigned(byteCount), fromBits: 8 * byteCount))
    }

    private static func extend(_ number: Int, fromBits bits: Int) -> Int { (number << (64 - bits)) >> (64 - bits) }
}
