import FoundationEssentials
import HTTPServing
import NIOHTTP1
import StateMachines

typealias Reply = HTTPReply

/// Sends a part of a long response, and returns when the client has read nearly all of it. The status and the fields of
/// the first part are those of the response. Throws if the task is cancelled, because the rest is not needed.
typealias PartSender = @Sendable (Reply) async throws -> Void

extension Reply.Field {
    static let acceptEncoding: Self = Self("Accept-Encoding")
    static let allow: Self = Self("Allow")
    static let authenticate: Self = Self("WWW-Authenticate")
    static let eTag: Self = Self("ETag")
    static let retryAfter: Self = Self("Retry-After")
    static let vary: Self = Self("Vary")
    static let securityPolicy: Self = Self("Content-Security-Policy")
    static let resourcePolicy: Self = Self("Cross-Origin-Resource-Policy")
    static let typeOptions: Self = Self("X-Content-Type-Options")
    /// Whether nginx may buffer the response.
    static let proxyBuffering: Self = Self("X-Accel-Buffering")
    /// The causal context of a read or write: opaque, in base64url.
    static let context: Self = Self("X-Toystore-Context")
    /// When the value was written, by its coordinator's clock (RFC 3339).
    static let written: Self = Self("X-Toystore-Written")
    /// When the value expires (RFC 3339); only if it does.
    static let expires: Self = Self("X-Toystore-Expires")
    /// Whether a write was an atomic operation; only if it has a condition, names `atomic` or is an increment.
    static let atomic: Self = Self("X-Toystore-Atomic")
    /// The ID of the request's trace, as logs and collectors show it; only if the request was traced.
    static let traceID: Self = Self("X-Toystore-Trace-Id")

    static let allowedOrigin: Self = Self("Access-Control-Allow-Origin")
    static let allowedMethods: Self = Self("Access-Control-Allow-Methods")
    static let allowedFields: Self = Self("Access-Control-Allow-Headers")
    static let allowedPrivateNetwork: Self = Self("Access-Control-Allow-Private-Network")
    static let exposedFields: Self = Self("Access-Control-Expose-Headers")
    static let maximumAge: Self = Self("Access-Control-Max-Age")
}

extension Reply {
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
}
