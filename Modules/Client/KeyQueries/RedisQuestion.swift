import StateMachines

/// What one node asks the Redis ports of all members. Each answers with a ``RedisAnswer``.
package enum RedisQuestion: Equatable, Sendable {
    /// The channels with a prefix that have subscribers.
    case channels(prefix: ByteBuffer)
    /// Those of some channels that have subscribers.
    case subscribers(of: [ByteBuffer])
    /// The patterns that have subscribers.
    case patterns
    /// The host name that the member advertises, if that is not an address.
    case host
    /// The source of the script that has a SHA-1, in lower-case hexadecimal digits.
    case script(digest: ByteBuffer)
    /// Makes the member forget all scripts. Its answer is empty.
    case flushScripts
    /// The lines of `CLIENT LIST`.
    case clients
    /// The member's atomic Redis port, and whether it can serve.
    case candidate
    /// One of the others, for the atomic Redis port.
    indirect case atomic(RedisQuestion)

    /// The maximum number of channels in a question.
    package static let channelLimit: Int = 1 << 16

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .channels(let prefix):
            buffer.writeInteger(UInt8(1))
            buffer.writePrefixed(prefix)
        case .subscribers(let channels):
            buffer.writeInteger(UInt8(2))
            buffer.write(list: channels) { $0.writePrefixed($1) }
        case .patterns: buffer.writeInteger(UInt8(3))
        case .host: buffer.writeInteger(UInt8(4))
        case .script(let digest):
            buffer.writeInteger(UInt8(5))
            buffer.writePrefixed(digest)
        case .flushScripts: buffer.writeInteger(UInt8(6))
        case .clients: buffer.writeInteger(UInt8(7))
        case .atomic(let question):
            buffer.writeInteger(UInt8(8))
            question.encode(into: &buffer)
        case .candidate: buffer.writeInteger(UInt8(9))
        }
    }

    /// Decodes a question that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try buffer.decodeInteger(as: UInt8.self, "question") {
        case 1: self = .channels(prefix: try buffer.decodeBound())
        case 2:
            let channels = try buffer.decodeList("channels", limit: Self.channelLimit) {
                (buffer) throws(DecodingFailure) in try buffer.decodeBound()
            }
            self = .subscribers(of: channels)
        case 3: self = .patterns
        case 4: self = .host
        case 5: self = .script(digest: try buffer.decodeBound())
        case 6: self = .flushScripts
        case 7: self = .clients
        case 8 where buffer.getInteger(at: buffer.readerIndex) != UInt8(8): self = .atomic(try Self(decoding: &buffer))
        case 9: self = .candidate
        default: throw .invalid("question")
        }
        try buffer.decodeExtensions("question")
    }
}

/// The names that a ``RedisQuestion`` asks for, as one member has them.
package struct RedisAnswer: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package let name: ByteBuffer
        /// The number of its subscribers.
        package let count: Int

        package init(name: ByteBuffer, count: Int) {
            (self.name, self.count) = (name, count)
        }
    }

    /// The maximum ``byteCount``.
    package static let byteLimit: Int = 4 << 20
    /// The memory of an entry without the bytes of its name.
    private static let entryBytes: Int = 32

    /// The entries in no order, or `nil` if they are too many.
    package private(set) var entries: [Entry]?

    package init(_ entries: [Entry]) {
        self.entries = entries
        if byteCount > Self.byteLimit { self.entries = nil }
    }

    /// The memory that the entries take, in bytes.
    package var byteCount: Int { entries?.reduce(0) { $0 + Self.entryBytes + $1.name.readableBytes } ?? 0 }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.write(optional: entries) { buffer, entries in
            buffer.write(list: entries) { buffer, entry in
                buffer.writePrefixed(entry.name)
                buffer.writeNumber(entry.count)
            }
        }
    }

    /// Decodes an answer that fills the buffer; its names are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        entries = try buffer.decodeOptional("names") { (buffer) throws(DecodingFailure) in
            try buffer.decodeList("names", limit: Self.byteLimit / Self.entryBytes) {
                (buffer) throws(DecodingFailure) in
                Entry(
                    name: try buffer.decodePrefixed(limit: Self.byteLimit, "name"),
                    count: try buffer.decodeCount(limit: 1 << 32, "subscribers"))
            }
        }
        try buffer.decodeExtensions("answer")
    }
}
