import Glibc
import NIOCore
import NIOHTTP1
import StateMachines

/// A response that has not been written to a connection yet.
package struct HTTPReply: Sendable {
    /// The name of a header field. An API declares its own in an extension.
    package struct Field: Equatable, Sendable {
        package static let cacheControl: Field = Field("Cache-Control")
        package static let contentType: Field = Field("Content-Type")
        static let connection: Field = Field("Connection")
        static let contentLength: Field = Field("Content-Length")
        static let date: Field = Field("Date")
        static let transferEncoding: Field = Field("Transfer-Encoding")

        package let name: StaticString

        package init(_ name: StaticString) {
            self.name = name
        }

        package static func == (left: Field, right: Field) -> Bool {
            let count: Int = left.name.utf8CodeUnitCount
            return count == right.name.utf8CodeUnitCount
                && memcmp(left.name.utf8Start, right.name.utf8Start, count) == 0
        }
    }

    /// Header fields in the order in which they were set.
    package struct Fields: Sendable {
        fileprivate struct Line {
            let field: Field
            let value: String
        }

        fileprivate var list: [Line] = []

        fileprivate func place(of field: Field) -> Int? { list.indices.first { list[$0].field == field } }

        package subscript(field: Field) -> String? {
            get { place(of: field).map { list[$0].value } }
            set {
                if let place = place(of: field) { list.remove(at: place) }
                guard let newValue else { return }
                if list.isEmpty {
                    // The number of fields in the response to a read.
                    list.reserveCapacity(10)
                }
                add(field, newValue)
            }
        }

        /// Adds a line, even if the field has one.
        package mutating func add(_ field: Field, _ value: String) {
            list.append(Line(field: field, value: value))
        }
    }

    package var status: HTTPResponseStatus
    package var fields: Fields = Fields()
    package var body: ByteBuffer = ByteBuffer()
    /// Whether the body is only the beginning of one whose length is not known.
    var isStream: Bool = false

    package init(_ status: HTTPResponseStatus) {
        self.status = status
    }

    /// Writes everything before the body. The length is given unless the response is a stream, so that a response
    /// without its body (to HEAD) is framed as well.
    func writeHead(into buffer: inout ByteBuffer) {
        let reason: String = status.reasonPhrase
        let byteLimit: Int = fields.list.reduce(Self.headOverhead + reason.utf8.count) {
            $0 + $1.field.name.utf8CodeUnitCount + $1.value.utf8.count + 4
        }
        buffer.writeFields(byteLimit: byteLimit) { writer in
            writer.write(literal: "HTTP/1.1 ")
            writer.writeText(String(status.code))
            writer.write(literal: " ")
            writer.writeText(reason)
            writer.write(literal: "\r\n")
            for line in fields.list { writer.write(line.field, line.value) }
            // Without this field, caches choose a lifetime (RFC 9111, section 4.2.2): Chromium keeps a 300 for ever.
            if fields.place(of: .cacheControl) == nil { writer.write(.cacheControl, "no-store") }
            if status.mayHaveBody, !isStream { writer.write(.contentLength, String(body.readableBytes)) }
            writer.write(literal: "\r\n")
        }
    }

    /// The most that a head takes besides its reason phrase and the ``fields``, in bytes.
    private static let headOverhead: Int = 128
}

extension FieldWriter {
    fileprivate mutating func write(_ field: HTTPReply.Field, _ value: String) {
        write(literal: field.name)
        write(literal: ": ")
        writeText(value)
        write(literal: "\r\n")
    }

    fileprivate mutating func write(literal: StaticString) {
        writeBytes(UnsafeRawBufferPointer(start: literal.utf8Start, count: literal.utf8CodeUnitCount))
    }

    fileprivate mutating func writeText(_ text: consuming String) {
        text.withUTF8 { writeBytes(UnsafeRawBufferPointer($0)) }
    }
}

extension HTTPResponseStatus {
    /// Whether a response with this status has a `Content-Length` (RFC 9110, section 6.4.1).
    var mayHaveBody: Bool { code >= 200 && code != 204 && code != 304 }
}
