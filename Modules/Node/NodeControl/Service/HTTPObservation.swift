import StateMachines

/// What the HTTP server of a node reports, for logs and metrics. It is declared here so that a node without HTTP does
/// not need the module of the server.
package enum HTTPObservation: Equatable, Sendable {
    /// The server accepts connections at this endpoint.
    case listening(Endpoint)
    /// A connection was admitted. If it is restricted, it gets only one short response, because all others are busy.
    case opened(isRestricted: Bool)
    /// A connection was not admitted, because there are too many. It gets an error as its only response.
    case refused
    /// A request got a response with this status.
    case answered(status: Int)
    /// An admitted connection has ended.
    case closed(HTTPCloseReason)
}

/// Why an HTTP connection ended.
package enum HTTPCloseReason: Hashable, Sendable {
    /// The client closed it, or its process ended.
    case closedByClient
    /// The last response was sent: the request asked for that, or was such that nothing after it can be read.
    case finished
    /// No complete head of a request came in time.
    case idle
    /// The body of a request was not complete in time.
    case slowRequest
    /// The client did not read its response in time.
    case unreadResponse
    /// Its place was given to a new connection, because it had been idle longest.
    case displaced
    /// The server has stopped.
    case stopped
    /// An error of the operating system, as a message for users.
    case transport(String)
}

/// Receives observations, often for each request and on the event loop that makes them, so it must return quickly.
package typealias HTTPObserver = @Sendable (HTTPObservation) -> Void
