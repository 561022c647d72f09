import StateMachines
import WireFormat

/// What a node asks the other members about the scripts that their Redis clients have sent.
package enum ScriptQuestion: Equatable, Sendable {
    /// Asks for the source that has a SHA-1, in hexadecimal digits.
    case find(digest: ByteBuffer)
    /// Asks them to forget all scripts.
    case flush

    package static let digestLength: Int = 40

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .find(let digest):
            buffer.writeInteger(UInt8(1))
            buffer.writePrefixed(digest)
        case .flush:
            buffer.writeInteger(UInt8(2))
        }
    }

    /// Decodes a question that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try buffer.decodeInteger(as: UInt8.self, "question") {
        case 1: self = .find(digest: try buffer.decodePrefixed(limit: Self.digestLength, "digest"))
        case 2: self = .flush
        default: throw .invalid("question")
        }
        try buffer.decodeExtensions("question")
    }
}

/// A member's answer to a ``ScriptQuestion``.
package struct ScriptAnswer: Equatable, Sendable {
    /// The source, if it was asked for and the member has it.
    package let source: ByteBuffer?

    package init(source: ByteBuffer?) {
        self.source = source
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeFlag(source != nil)
        if let source { buffer.writePrefixed(source) }
    }

    /// Decodes an answer that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        source = try buffer.decodeFlag("source") ? buffer.decodePrefixed(limit: .max, "source") : nil
        try buffer.decodeExtensions("answer")
    }
}
