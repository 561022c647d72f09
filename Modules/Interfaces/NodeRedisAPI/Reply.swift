import Coordinator
import NIOCore

/// A version of the Redis protocol.
enum ProtocolVersion: Int {
    case resp2 = 2
    case resp3 = 3
}

/// The reply to a command, in either version of the protocol.
enum Reply: Equatable, Sendable {
    case status(String)
    /// An error, whose text begins with its code, such as `ERR`.
    case error(String)
    case integer(Int)
    case bulk(ByteBuffer)
    /// Text for people: a verbatim string in RESP3, and a bulk string in RESP2.
    case text(String)
    case null
    case array([Reply])
    /// Names and values in turn: a map in RESP3, and an array in RESP2.
    case map([Reply])
    /// A set in RESP3, and an array in RESP2.
    case set([Reply])

    static let ok = Reply.status("OK")

    static func string(_ text: String) -> Reply { .bulk(ByteBuffer(string: text)) }

    static func fields(_ fields: KeyValuePairs<String, Reply>) -> Reply {
        .map(fields.flatMap { [.string($0.key), $0.value] })
    }

    /// Creates the error for a failed request. Clients retry after the codes `TRYAGAIN` and `CLUSTERDOWN`, so only
    /// requests without an effect get them.
    init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .busy: .error("TRYAGAIN \(failure)")
            case .unavailable(_, _, _, .notApplied): .error("CLUSTERDOWN \(failure)")
            default: .error("ERR \(failure)")
            }
    }

    /// Creates the error for a failed atomic operation, which begins with its outcome unless Redis has a text for it.
    init(ofAtomicOperation failure: RequestFailure) {
        self =
            switch failure {
            case _ where failure.outcome == .unknown: .error("ERR outcome unknown: \(failure)")
            case .busy: .error("TRYAGAIN not applied: \(failure)")
            case .unavailable, .timeout: .error("CLUSTERDOWN not applied: \(failure)")
            case .tooLarge(let limit): .error("ERR string exceeds maximum allowed size (\(limit) bytes)")
            case .invalid(let reason): .error("ERR \(reason)")
            default: .error("ERR not applied: \(failure)")
            }
    }

    /// Whether this is an error after which clients send the command again.
    var invitesRetry: Bool {
        guard case .error(let text) = self else { return false }
        return text.hasPrefix("TRYAGAIN ") || text.hasPrefix("CLUSTERDOWN ")
    }

    /// The number of bytes in the reply's bulk strings.
    var valueByteCount: Int {
        switch self {
        case .bulk(let bytes): bytes.readableBytes
        case .array(let elements), .map(let elements), .set(let elements):
            elements.reduce(0) { $0 + $1.valueByteCount }
        case .status, .error, .integer, .text, .null: 0
        }
    }

    func encode(as version: ProtocolVersion, into buffer: inout ByteBuffer) {
        switch self {
        case .status(let text):
            buffer.writeInteger(UInt8(ascii: "+"))
            buffer.writeString(text)
            buffer.endLine()
        case .error(let text):
            // An error may quote the client, and a line break in it would begin another reply.
            buffer.writeInteger(UInt8(ascii: "-"))
            buffer.writeBytes(text.utf8.map { $0 == .carriageReturn || $0 == .lineFeed ? UInt8(ascii: " ") : $0 })
            buffer.endLine()
        case .integer(let number):
            buffer.writeLine(":", number)
        case .bulk(let bytes):
            buffer.writeLine("$", bytes.readableBytes)
            buffer.writeImmutableBuffer(bytes)
            buffer.endLine()
        case .text(let text):
            let content = version == .resp3 ? "txt:" + text : text
            buffer.writeLine(version == .resp3 ? "=" : "$", content.utf8.count)
            buffer.writeString(content)
            buffer.endLine()
        case .null:
            buffer.writeStaticString(version == .resp3 ? "_\r\n" : "$-1\r\n")
        case .map(let elements) where version == .resp3:
            buffer.writeLine("%", elements.count / 2)
            for element in elements { element.encode(as: version, into: &buffer) }
        case .set(let elements) where version == .resp3:
            buffer.writeLine("~", elements.count)
            for element in elements { element.encode(as: version, into: &buffer) }
        case .array(let elements), .map(let elements), .set(let elements):
            buffer.writeLine("*", elements.count)
            for element in elements { element.encode(as: version, into: &buffer) }
        }
    }
}

extension UInt8 {
    static var carriageReturn: UInt8 { 13 }
    static var lineFeed: UInt8 { 10 }
}

extension ByteBuffer {
    fileprivate mutating func writeLine(_ type: Unicode.Scalar, _ number: Int) {
        writeInteger(UInt8(ascii: type))
        writeString(String(number))
        endLine()
    }

    fileprivate mutating func endLine() {
        writeStaticString("\r\n")
    }
}
