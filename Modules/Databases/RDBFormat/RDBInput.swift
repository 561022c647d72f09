import StateMachines

/// Reads the numbers and strings of the format from pieces of bytes.
package final class RDBInput {
    /// Returns the next bytes, and none at the end. It is called only if more are needed.
    package typealias Source = () throws -> ByteBuffer

    /// The size beyond which a string or a packed node is skipped.
    package static let stringByteLimit: Int = 48 << 20

    /// Is told of work that may give no item, and can end it by throwing. It gets the number of bytes that are about to
    /// be expanded, or 0 for a small step.
    package var willWork: (Int) throws -> Void = { _ in }
    /// The number of strings and entries that were too large.
    var skippedCount: Int = 0
    private let source: Source
    private var piece: ByteBuffer = ByteBuffer()
    /// The size and the checksum of the earlier pieces.
    private var earlier: (count: Int, checksum: UInt64) = (0, 0)

    package init(_ source: @escaping Source) {
        self.source = source
    }

    package convenience init(bytes: ByteBuffer) {
        self.init { ByteBuffer() }
        piece = bytes.slice()
    }

    /// The number of bytes that have been read.
    package var offset: Int { earlier.count + piece.readerIndex }

    /// The checksum of these bytes.
    var checksum: UInt64 {
        var read: ByteBuffer = piece
        read.moveReaderIndex(to: 0)
        read.moveWriterIndex(to: piece.readerIndex)
        return CRC64.of(read, after: earlier.checksum)
    }

    package func isAtEnd() throws -> Bool {
        if piece.readableBytes == 0 { (earlier, piece) = ((offset, checksum), try source().slice()) }
        return piece.readableBytes == 0
    }

    func failure(_ reason: String, as kind: RDBFailure.Kind = .damaged) -> RDBFailure {
        RDBFailure(kind: kind, offset: offset, reason: reason)
    }

    func bytes(_ count: Int) throws -> ByteBuffer {
        if let slice = piece.readSlice(length: count) { return slice }
        var all: ByteBuffer = ByteBuffer()
        try pass(count) { all.writeImmutableBuffer($0) }
        return all
    }

    func skip(_ count: Int) throws { try pass(count) { _ in } }

    /// Reads a number whose lowest byte is the first.
    func integer<Value: FixedWidthInteger>(_ type: Value.Type) throws -> Value {
        try piece.readInteger(endianness: .little)
            ?? bytes(Value.bitWidth / 8).getInteger(at: 0, endianness: .little) ?? 0
    }

    /// Reads a number in the encoding of lengths.
    func number() throws -> UInt64 { try number(after: integer(UInt8.self)) }

    func count() throws -> Int { try count(number()) }

    /// Reads a string in any encoding. Returns `nil` if it is too large.
    func string() throws -> ByteBuffer? {
        switch try integer(UInt8.self) {
        case 0xC0: return ByteBuffer(decimal: try integer(Int8.self))
        case 0xC1: return ByteBuffer(decimal: try integer(Int16.self))
        case 0xC2: return ByteBuffer(decimal: try integer(Int32.self))
        case 0xC3:
            let (stored, length): (Int, Int) = try (count(), count())
            guard let packed = try bytes(stored, standingFor: length) else { return nil }
            try willWork(length)
            guard let string = LZF.expand(packed, to: length) else { throw failure("a compressed string is malformed") }
            return string
        case let first:
            let length: Int = try count(number(after: first))
            return try bytes(length, standingFor: length)
        }
    }

    /// Skips what a module has saved, and returns the name of its type.
    func skipModuleData() throws -> String {
        let letters: [Character] = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
        let id: UInt64 = try number()
        while true {
            try willWork(0)
            switch try number() {
            case 0: return String(stride(from: 58, through: 10, by: -6).map { letters[Int(id >> $0 & 63)] })
            case 1, 2: _ = try number()
            case 3: try skip(4)
            case 4: try skip(8)
            case 5: _ = try string()
            default: throw failure("the data of a module is malformed")
            }
        }
    }

    private func bytes(_ count: Int, standingFor length: Int) throws -> ByteBuffer? {
        guard max(count, length) > Self.stringByteLimit else { return try bytes(count) }
        skippedCount += 1
        try skip(count)
        return nil
    }

    private func number(after first: UInt8) throws -> UInt64 {
        switch first {
        case ..<0x40: UInt64(first)
        case ..<0x80: try UInt64(first & 0x3F) << 8 | UInt64(integer(UInt8.self))
        case 0x80: try UInt64(integer(UInt32.self).byteSwapped)
        case 0x81: try integer(UInt64.self).byteSwapped
        default: throw failure("a length is malformed")
        }
    }

    private func count(_ number: UInt64) throws -> Int {
        guard let count = Int(exactly: number) else { throw failure("a length is too large") }
        return count
    }

    private func pass(_ count: Int, to receive: (ByteBuffer) -> Void) throws {
        var left: Int = count
        while left > 0 {
            guard try !isAtEnd(), let part = piece.readSlice(length: min(left, piece.readableBytes)) else {
                throw failure("the data ends too early", as: .cut)
            }
            left -= part.readableBytes
            receive(part)
        }
    }
}

extension ByteBuffer {
    init(decimal number: some FixedWidthInteger) {
        self.init(string: String(number))
    }

    /// The bytes as the text of a number; empty if they are too many for one.
    var numeral: String { readableBytes > 400 ? "" : String(decoding: readableBytesView, as: UTF8.self) }
}
