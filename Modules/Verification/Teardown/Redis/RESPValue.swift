import NIOCore

/// A reply of Redis, in version 2 of its protocol.
package enum RESPValue: Equatable, Sendable {
    case text(String)
    case error(String)
    case number(Int)
    case bytes(ByteBuffer)
    case null
    case array([RESPValue])

    /// Returns a command as it is sent: an array of its words.
    static func encoded(_ command: [ByteBuffer]) -> ByteBuffer {
        var buffer = ByteBuffer(string: "*\(command.count)\r\n")
        for word in command {
            buffer.writeString("$\(word.readableBytes)\r\n")
            buffer.writeImmutableBuffer(word)
            buffer.writeString("\r\n")
        }
        return buffer
    }

    /// The text of a string of either kind.
    package var string: String? {
        switch self {
        case .text(let text): text
        case .bytes(let bytes): String(buffer: bytes)
        default: nil
        }
    }
}

/// Bytes that are not a reply.
struct InvalidReply: Error {}

/// Splits what a server sends into replies.
struct RESPDecoder: NIOSingleStepByteToMessageDecoder {
    /// The longest string, in bytes.
    static let byteLimit = 64 << 20
    private static let countLimit = 1 << 16
    private static let depthLimit = 8

    func decode(buffer: inout ByteBuffer) throws -> RESPValue? {
        let begin = buffer.readerIndex
        guard let value = try decode(&buffer, depth: 0) else {
            buffer.moveReaderIndex(to: begin)
            return nil
        }
        return value
    }

    func decodeLast(buffer: inout ByteBuffer, seenEOF: Bool) throws -> RESPValue? { try decode(buffer: &buffer) }

    private func decode(_ buffer: inout ByteBuffer, depth: Int) throws -> RESPValue? {
        guard let end = buffer.readableBytesView.firstIndex(of: UInt8(ascii: "\n")) else {
            // Even an error message is shorter.
            guard buffer.readableBytes < 1 << 16 else { throw InvalidReply() }
            return nil
        }
        guard let line = buffer.readString(length: end + 1 - buffer.readerIndex), line.utf8.count >= 3,
            line.hasSuffix("\r\n")
        else { throw InvalidReply() }
        let text = String(line.dropFirst().dropLast())
        switch line.utf8.first {
        case UInt8(ascii: "+"): return .text(text)
        case UInt8(ascii: "-"): return .error(text)
        case UInt8(ascii: ":"): return .number(try number(text, in: Int.min...Int.max))
        case UInt8(ascii: "$"):
            let length = try number(text, in: -1...Self.byteLimit)
            guard length >= 0 else { return .null }
            guard buffer.readableBytes >= length + 2, let bytes = buffer.readSlice(length: length) else { return nil }
            guard buffer.readString(length: 2) == "\r\n" else { throw InvalidReply() }
            return .bytes(bytes)
        case UInt8(ascii: "*"):
            let count = try number(text, in: -1...Self.countLimit)
            guard count >= 0 else { return .null }
            guard depth < Self.depthLimit else { throw InvalidReply() }
            var values: [RESPValue] = []
            for _ in 0..<count {
                guard let value = try decode(&buffer, depth: depth + 1) else { return nil }
                values.append(value)
            }
            return .array(values)
        default: throw InvalidReply()
        }
    }

    private func number(_ text: String, in range: ClosedRange<Int>) throws -> Int {
        guard let number = Int(text), range.contains(number) else { throw InvalidReply() }
        return number
    }
}
