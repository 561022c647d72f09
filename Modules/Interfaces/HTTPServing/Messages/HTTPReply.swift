import Glibc
import NIOCore
import NIOHTTP1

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
        fileprivate var list: [(field: Field, value: String)] = []

        package subscript(field: Field) -> String? {
            get { list.first { $0.field == field }?.value }
            set {
                if let place = list.firstIndex(where: { $0.field == field }) {
                    list.remove(at: place)
                }
                guard let newValue else { return }
                if list.isEmpty {
                    // The number of fields in the response to a read.
                    list.reserveCapacity(10)
                }
                list.append((field, newValue))
            }
        }

        /// Adds a line, even if the field has one.
        package mutating func add(_ field: Field, _ value: String) {
            list.append((field, value))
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
        buffer.writeStaticString("HTTP/1.1 ")
        buffer.writeString(String(status.code))
        buffer.writeStaticString(" ")
        buffer.writeString(status.reasonPhrase)
        buffer.writeStaticString("\r\n")
        for (field, value) in fields.list {
            Self.write(field, value, into: &buffer)
        }
        // Without this field, caches choose a lifetime (RFC 9111, section 4.2.2): Chromium keeps a 300 for ever.
        if fields[.cacheControl] == nil {
            buffer.writeStaticString("Cache-Control: no-store\r\n")
        }
        if status.mayHaveBody, !isStream {
            Self.write(.contentLength, String(body.readableBytes), into: &buffer)
        }
        buffer.writeStaticString("\r\n")
    }

    private static func write(_ field: Field, _ value: String, into buffer: inout ByteBuffer) {
        buffer.writeStaticString(field.name)
        buffer.writeStaticString(": ")
        buffer.writeString(value)
        buffer.writeStaticString("\r\n")
    }
}

extension HTTPResponseStatus {
    /// Whether a response with this status has a `Content-Length` (RFC 9110, section 6.4.1).
    var mayHaveBody: Bool { code >= 200 && code != 204 && code != 304 }
}
