import Glibc
import StateMachines

/// A version of the Redis protocol.
package enum ProtocolVersion: Int {
    case resp2 = 2
    case resp3 = 3
}

/// The reply to a command, in either version of the protocol.
package enum Reply: Equatable, Sendable {
    case status(String)
    /// An error, whose text begins with its code, such as `ERR`.
    case error(String)
    case integer(Int)
    /// A double in RESP3, and a bulk string in RESP2.
    case double(Double)
    /// A boolean in RESP3, and 1 or 0 in RESP2.
    case boolean(Bool)
    case bulk(ByteBuffer)
    /// Text for people: a verbatim string in RESP3, and a bulk string in RESP2.
    case text(String)
    case null
    /// Null in place of an array, which RESP2 writes differently.
    case nullArray
    case array([Reply])
    /// Names and values in turn: a map in RESP3, and an array in RESP2.
    case map([Reply])
    /// A set in RESP3, and an array in RESP2.
    case set([Reply])
    /// Names and values in turn: an array of arrays of two in RESP3, and one array in RESP2.
    case pairs([Reply])
    /// Names and values in turn: a map in RESP3, and an array of arrays of two in RESP2.
    case keyed([Reply])
    /// A double that is written with these digits.
    case decimal(String)

    package static let ok = Reply.status("OK")

    /// Returns a bulk string, or null.
    package static func optional(_ bytes: ByteBuffer?) -> Reply { bytes.map(Reply.bulk) ?? .null }

    /// Returns 1 or 0.
    package static func flag(_ isTrue: Bool) -> Reply { .integer(isTrue ? 1 : 0) }

    package static func string(_ text: String) -> Reply { .bulk(ByteBuffer(string: text)) }

    package static func fields(_ fields: KeyValuePairs<String, Reply>) -> Reply {
        .map(fields.flatMap { [.string($0.key), $0.value] })
    }

    /// The number of bytes in the reply's bulk strings.
    package var valueByteCount: Int {
        switch self {
        case .bulk(let bytes): bytes.readableBytes
        case .array(let elements), .map(let elements), .set(let elements), .pairs(let elements), .keyed(let elements):
            elements.reduce(0) { $0 + $1.valueByteCount }
        case .status, .error, .integer, .double, .decimal, .boolean, .text, .null, .nullArray: 0
        }
    }

    package func encode(as version: ProtocolVersion, into buffer: inout ByteBuffer) {
        switch self {
        case .status(let text):
            var text: String = text
            text.withUTF8 { bytes in
                buffer.writeFields(byteLimit: bytes.count + 3) { writer in
                    writer.writeInteger(UInt8(ascii: "+"))
                    writer.writeBytes(UnsafeRawBufferPointer(bytes))
                    writer.endLine()
                }
            }
        case .error(let text):
            // An error may quote the client, and a line break in it would begin another reply.
            buffer.writeInteger(UInt8(ascii: "-"))
            buffer.writeBytes(text.utf8.map { $0 == .carriageReturn || $0 == .lineFeed ? UInt8(ascii: " ") : $0 })
            buffer.endLine()
        case .integer(let number):
            buffer.writeLine(":", number)
        case .double(let number):
            Reply.decimal(number.replyText).encode(as: version, into: &buffer)
        case .decimal(let text):
            if version == .resp3 { buffer.writeStaticString(",") } else { buffer.writeLine("$", text.utf8.count) }
            buffer.writeString(text)
            buffer.endLine()
        case .boolean(let isTrue) where version == .resp3:
            buffer.writeStaticString(isTrue ? "#t\r\n" : "#f\r\n")
        case .boolean(let isTrue):
            buffer.writeLine(":", isTrue ? 1 : 0)
        case .bulk(let bytes):
            buffer.writeFields(byteLimit: FieldWriter.lineByteLimit + bytes.readableBytes + 2) { writer in
                writer.writeLine("$", bytes.readableBytes)
                writer.writeBytes(bytes)
                writer.endLine()
            }
        case .text(let text):
            let content = version == .resp3 ? "txt:" + text : text
            buffer.writeLine(version == .resp3 ? "=" : "$", content.utf8.count)
            buffer.writeString(content)
            buffer.endLine()
        case .null:
            buffer.writeStaticString(version == .resp3 ? "_\r\n" : "$-1\r\n")
        case .nullArray:
            buffer.writeStaticString(version == .resp3 ? "_\r\n" : "*-1\r\n")
        case .pairs(let elements) where version == .resp3, .keyed(let elements) where version == .resp2:
            buffer.writeLine("*", elements.count / 2)
            for (index, element) in elements.enumerated() {
                if index.isMultiple(of: 2) { buffer.writeLine("*", 2) }
                element.encode(as: version, into: &buffer)
            }
        case .map(let elements) where version == .resp3, .keyed(let elements):
            buffer.writeLine("%", elements.count / 2)
            for element in elements { element.encode(as: version, into: &buffer) }
        case .set(let elements) where version == .resp3:
            buffer.writeLine("~", elements.count)
            for element in elements { element.encode(as: version, into: &buffer) }
        case .array(let elements), .map(let elements), .set(let elements), .pairs(let elements):
            buffer.writeLine("*", elements.count)
            for element in elements { element.encode(as: version, into: &buffer) }
        }
    }
}

extension Double {
    /// The number as Redis 7.0 writes it in a reply: with 17 significant digits, so that 0.1 is 0.10000000000000001.
    package var replyText: String { text(format: "%.17g") }

    /// Returns the number in a format of `printf`, with at most 39 characters.
    func text(format: String) -> String {
        String(unsafeUninitializedCapacity: 40) { text in
            text.withMemoryRebound(to: CChar.self) { text in
                min(Int(withVaList([self]) { vsnprintf(text.baseAddress, text.count, format, $0) }), text.count - 1)
            }
        }
    }
}

extension UInt8 {
    @inlinable package static var carriageReturn: UInt8 { 13 }
    @inlinable package static var lineFeed: UInt8 { 10 }
}

extension FieldWriter {
    /// The most bytes that a type, a number and the end of their line take.
    fileprivate static var lineByteLimit: Int { 23 }

    fileprivate mutating func writeLine(_ type: Unicode.Scalar, _ number: Int) {
        writeInteger(UInt8(ascii: type))
        if number < 0 { writeInteger(UInt8(ascii: "-")) }
        writeDigits(of: number.magnitude)
        endLine()
    }

    private mutating func writeDigits(of number: UInt) {
        if number >= 10 { writeDigits(of: number / 10) }
        writeInteger(UInt8(ascii: "0") + UInt8(number % 10))
    }

    fileprivate mutating func endLine() {
        writeInteger(UInt8.carriageReturn)
        writeInteger(UInt8.lineFeed)
    }
}

extension ByteBuffer {
    fileprivate mutating func writeLine(_ type: Unicode.Scalar, _ number: Int) {
        writeFields(byteLimit: FieldWriter.lineByteLimit) { $0.writeLine(type, number) }
    }

    fileprivate mutating func endLine() {
        writeStaticString("\r\n")
    }
}
