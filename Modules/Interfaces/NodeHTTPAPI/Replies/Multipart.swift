import Causality
import HTTPServing
import StateMachines

/// Values as the parts of one multipart body (RFC 2046, section 5.1).
struct Multipart {
    /// Nearly 128 random bits, so that no value contains the boundary and no writer can predict it. The length is
    /// constant, so that bodies with the same siblings are equally long.
    let boundary = "toystore-" + Self.digits() + Self.digits()

    private static func digits() -> String {
        String(UInt64.random(in: 1 << 60 ... .max), radix: 16)
    }

    var mediaType: String { "multipart/mixed; boundary=\(boundary)" }

    /// Encodes one part for each value, with its type and time.
    func encode(_ siblings: [Sibling]) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(siblings.reduce(64) { $0 + $1.content.byteCount + 160 })
        for sibling in siblings {
            guard case .value(let bytes, let type) = sibling.content else { continue }
            buffer.writeString("--\(boundary)\r\nContent-Type: \(MediaType.ofStored(type))\r\n")
            buffer.writeString("\(Reply.Field.written.name): \(sibling.timestamp.text)\r\n")
            if let expires = sibling.expiryText {
                buffer.writeString("\(Reply.Field.expires.name): \(expires)\r\n")
            }
            buffer.writeString("\r\n")
            buffer.writeImmutableBuffer(bytes)
            buffer.writeString("\r\n")
        }
        buffer.writeString("--\(boundary)--\r\n")
        return buffer
    }
}
