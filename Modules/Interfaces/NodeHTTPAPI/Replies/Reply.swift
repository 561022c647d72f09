import FoundationEssentials
import NIOHTTP1
import StateMachines

/// The header fields of responses.
enum ReplyField: String {
    case acceptEncoding = "Accept-Encoding"
    case allow = "Allow"
    case authenticate = "WWW-Authenticate"
    case cacheControl = "Cache-Control"
    case connection = "Connection"
    case contentLength = "Content-Length"
    case contentType = "Content-Type"
    case date = "Date"
    case eTag = "ETag"
    case retryAfter = "Retry-After"
    case transferEncoding = "Transfer-Encoding"
    case vary = "Vary"
    case securityPolicy = "Content-Security-Policy"
    case typeOptions = "X-Content-Type-Options"
    /// Whether nginx may buffer the response.
    case proxyBuffering = "X-Accel-Buffering"
    /// The causal context of a read or write: opaque, in base64url.
    case context = "X-Toystore-Context"
    /// When the value was written, by its coordinator's clock (RFC 3339).
    case written = "X-Toystore-Written"
    /// When the value expires (RFC 3339); only if it does.
    case expires = "X-Toystore-Expires"
    /// Whether a write was an atomic operation; only if it has a condition, names `atomic` or is an increment.
    case atomic = "X-Toystore-Atomic"
    /// The ID of the request's trace, as logs and collectors show it; only if the request was traced.
    case traceID = "X-Toystore-Trace-Id"

    case allowedOrigin = "Access-Control-Allow-Origin"
    case allowedMethods = "Access-Control-Allow-Methods"
    case allowedFields = "Access-Control-Allow-Headers"
    case allowedPrivateNetwork = "Access-Control-Allow-Private-Network"
    case exposedFields = "Access-Control-Expose-Headers"
    case maximumAge = "Access-Control-Max-Age"
}

/// A response that has not been written to a connection yet.
struct Reply {
    var status: HTTPResponseStatus
    var fields = Fields()
    var body = ByteBuffer()
    /// Whether the connection ends after this response.
    var closesConnection = false
    /// Whether the body is only the beginning of a stream, whose length is not known.
    var isStream = false

    /// Header fields in the order in which they were set.
    struct Fields {
        private(set) var list: [(field: ReplyField, value: String)] = []

        subscript(field: ReplyField) -> String? {
            get { list.first { $0.field == field }?.value }
            set {
                if let place = list.firstIndex(where: { $0.field == field }) {
                    list.remove(at: place)
                }
                guard let newValue else { return }
                if list.isEmpty {
                    // The number of fields in the response to a read.
                    list.reserveCapacity(8)
                }
                list.append((field, newValue))
            }
        }

        /// Adds a line, even if the field has one.
        mutating func add(_ field: ReplyField, _ value: String) {
            list.append((field, value))
        }
    }

    init(_ status: HTTPResponseStatus) {
        self.status = status
    }

    /// Creates a response with a JSON body. That of an error ends with a newline, because people read it in terminals.
    init(_ status: HTTPResponseStatus, json value: some Encodable, type: String = "application/json") {
        self.init(status)
        fields[.contentType] = type
        do {
            body = ByteBuffer(bytes: try JSONEncoder.canonical.encode(value))
        } catch {
            // Only numbers without a JSON form get here: infinity and NaN.
            self.status = .internalServerError
            body = ByteBuffer(string: #"{"status":500,"title":"Unwritable","type":"urn:toystore:unwritable"}"#)
        }
        if self.status.code >= 400 { body.writeStaticString("\n") }
    }

    /// Creates an error response, with `Retry-After`, `Allow` and `Accept-Encoding` if the problem calls for them.
    init(_ problem: Problem) {
        self.init(problem.status, json: problem, type: "application/problem+json")
        if let milliseconds = problem.retryAfterMilliseconds {
            fields[.retryAfter] = String(max(1, milliseconds / 1000 + (milliseconds % 1000 > 0 ? 1 : 0)))
        }
        if !problem.allowed.isEmpty {
            fields[.allow] = problem.allowed.map(\.rawValue).joined(separator: ", ")
        }
        if problem.status == .unsupportedMediaType, problem.parameter == "Content-Encoding" {
            fields[.acceptEncoding] = "identity"
        }
        // Each has its own line, because wget overlooks the second one of a line.
        for challenge in problem.challenges { fields.add(.authenticate, challenge) }
        if let isAtomic = problem.isAtomic {
            fields[.atomic] = String(isAtomic)
        }
    }

    /// The response for a key without a value: so common that its JSON is encoded only once.
    static let noValue = {
        var reply = Reply(Problem.noValue)
        reply.fields[.cacheControl] = "no-cache"
        return reply
    }()

    /// The response of `/healthz`: a node that answers is alive.
    static let alive = Reply(.ok, json: ["status": "alive"])
}

extension Reply {
    /// Writes everything before the body. The length is given unless the response is a stream, so that a response
    /// without its body (to HEAD) is framed as well.
    func writeHead(into buffer: inout ByteBuffer) {
        buffer.writeStaticString("HTTP/1.1 ")
        buffer.writeString(String(status.number))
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

    private static func write(_ field: ReplyField, _ value: String, into buffer: inout ByteBuffer) {
        buffer.writeString(field.rawValue)
        buffer.writeStaticString(": ")
        buffer.writeString(value)
        buffer.writeStaticString("\r\n")
    }
}

extension JSONEncoder {
    /// An encoder that gives equal values equal bytes, whatever the iteration order of a dictionary.
    static var canonical: JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return encoder
    }
}

extension HTTPResponseStatus {
    /// The status as a number, for JSON.
    var number: Int { Int(code) }

    /// Whether a response with this status has a `Content-Length` (RFC 9110, section 6.4.1).
    var mayHaveBody: Bool { code >= 200 && code != 204 && code != 304 }
}
