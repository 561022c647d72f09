import NIOHTTP1

/// How far a ``JSONPost`` has come.
package enum PostOutcome: Equatable, Sendable {
    /// What has arrived of a response.
    package struct Response: Equatable, Sendable {
        package let status: UInt
        package let headers: HTTPHeaders
        package var body: [UInt8] = []
    }

    /// The reason why a post has ended early.
    package enum Interruption: Equatable, Sendable {
        case deadline
        case error(String)
    }

    /// No byte of the request has left, so the server has not acted on it.
    case unsent(Interruption)
    /// The request has begun to leave, and the head of a response has not arrived.
    case unanswered(Interruption)
    case incomplete(Response, Interruption)
    /// The response is complete, or its body has exceeded the limit.
    case responded(Response)
}
