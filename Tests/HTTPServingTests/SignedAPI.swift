import HTTPServing
import NIOCore
import NIOHTTP1

extension HTTPReply.Field {
    fileprivate static let requestID: Self = Self("x-request-id")
}

/// An API like DynamoDB's: it knows the client only once it has the body, and has its own format of errors.
final class SignedAPI: HTTPHandler {
    static let byteLimit: Int = 100

    let skippedByteLimit: Int = 10
    private var head: HTTPHead?
    private var responseCount: Int = 0

    /// Stands in for an HMAC of the target and the body.
    static func signature(of body: some Sequence<UInt8>, at path: Substring) -> String {
        "\(path):\(body.reduce(0) { $0 + Int($1) })"
    }

    /// Returns a request with a body, which is signed as if that were `signed`.
    static func request(_ body: String, signed: String? = nil) -> String {
        "POST /sign HTTP/1.1\r\nHost: a\r\nAuthorization: \(signature(of: (signed ?? body).utf8, at: "/sign"))\r\n"
            + "Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    func accept(_ head: HTTPHead) -> Acceptance {
        self.head = head
        return head.fields.contains(name: "Authorization")
            ? .receive(byteLimit: Self.byteLimit) : .respond(error(.badRequest, "unsigned"))
    }

    func serve(_ body: ByteBuffer, with responder: Responder) {
        guard let head else { return }
        let expected: String = Self.signature(of: body.readableBytesView, at: head.target.path)
        guard head.fields.first(name: "Authorization") == expected else {
            return responder.respond(with: error(.forbidden, "wrong signature"))
        }
        var reply: HTTPReply = HTTPReply(.ok)
        reply.body = body
        responder.respond(with: reply)
    }

    func reply(to fault: HTTPFault, method: HTTPMethod?) -> HTTPReply {
        error(fault.status, fault.detail)
    }

    func addFields(to reply: inout HTTPReply) {
        responseCount += 1
        reply.fields[.requestID] = String(responseCount)
    }

    private func error(_ status: HTTPResponseStatus, _ message: String) -> HTTPReply {
        var reply: HTTPReply = HTTPReply(status)
        reply.body.writeString("<error>\(message)</error>")
        return reply
    }
}
