import NIOHTTP1

/// An error that the server finds itself. A handler renders it in the format of its API.
package enum HTTPFault: Error, Equatable {
    /// The bytes are not HTTP.
    case malformed(HTTPParserError)
    case headersTooLarge
    /// A header field breaks a rule of HTTP.
    case invalidField(name: String, rule: String)
    case unknownCoding
    case unknownExpectation(String)
    /// The method is CONNECT.
    case tunnel
    case bodyTooLarge(limit: Int)
    /// The input has ended within a body.
    case brokenOff
    /// The budget for connections or for bodies is used up.
    case noRoom
    /// The server stops, and the request waits or would wait.
    case stopping

    /// Creates the fault for bytes that are not a request; `nil` if the input has merely ended.
    init?(_ error: HTTPParserError) {
        switch error {
        case .headerOverflow: self = .headersTooLarge
        case .invalidEOFState, .closedConnection: return nil
        default: self = .malformed(error)
        }
    }

    /// The status that HTTP has for it.
    package var status: HTTPResponseStatus {
        switch self {
        case .malformed, .invalidField, .brokenOff: .badRequest
        case .headersTooLarge: .requestHeaderFieldsTooLarge
        case .unknownCoding: .notImplemented
        case .unknownExpectation: .expectationFailed
        case .tunnel: .methodNotAllowed
        case .bodyTooLarge: .payloadTooLarge
        case .noRoom, .stopping: .serviceUnavailable
        }
    }

    /// What has happened, for users.
    package var detail: String {
        switch self {
        case .malformed(let error): "the bytes are not an HTTP/1.1 request: \(error)"
        case .headersTooLarge: "the request's header fields are over the limit"
        case .invalidField(let name, let rule): "\(name): \(rule)"
        case .unknownCoding: "the only supported transfer coding is chunked"
        case .unknownExpectation(let text): "the only supported expectation is 100-continue, not \(text)"
        case .tunnel: "this server is not a proxy"
        case .bodyTooLarge(let limit): "the body is over the limit of \(limit) bytes"
        case .brokenOff: "the request ended before its body was complete"
        case .noRoom: "the server is busy: repeat the request later"
        case .stopping: "the server is stopping: repeat the request at another one"
        }
    }
}
