import NIOCore
import NIOHTTP1

/// An API. Each connection has its own handler, and calls it on its event loop, for one request at a time.
package protocol HTTPHandler: AnyObject {
    /// The length up to which a body that is not needed is skipped. A longer one ends the connection.
    var skippedByteLimit: Int { get }

    /// Decides on a request of which only the head has been read. The handler keeps what it has learnt from that.
    func accept(_ head: HTTPHead) -> Acceptance

    /// Returns whether a body of a declared length may be read now. By default, it may.
    func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom

    /// Serves the request, whose body is complete. The handler responds once, now or later.
    func serve(_ body: ByteBuffer, with responder: Responder)

    /// Returns the response to an error that the server has found. `method` is `nil` if no head has been read.
    func reply(to fault: HTTPFault, method: HTTPMethod?) -> HTTPReply

    /// Adds the fields that every response to the current request has, even that to a fault. By default, it has none.
    func addFields(to reply: inout HTTPReply)

    /// Takes note of an event of the connection. By default, it is ignored.
    func handle(_ event: ConnectionEvent)
}

extension HTTPHandler {
    package func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom { .available }

    package func addFields(to reply: inout HTTPReply) {}

    package func handle(_ event: ConnectionEvent) {}
}

/// A handler's decision on the head of a request.
package enum Acceptance {
    /// The response is known already, and the body is not read.
    case respond(HTTPReply)
    /// The request is served at once, and its body is not read.
    case serve
    /// The request is served once its body is complete, which may have `byteLimit` bytes.
    case receive(byteLimit: Int)
}

/// Whether the body of a request may be read.
package enum BodyRoom {
    case available
    /// Reading pauses until the handler calls ``Responder/continueBody(unless:)``.
    case awaited
    case refused(HTTPReply)
}

/// What happens to a connection, apart from its requests.
package enum ConnectionEvent: Equatable, Sendable {
    /// It was not admitted, because there are too many. No further event follows.
    case refused
    /// It was admitted. If it is restricted, it ends after one response, which should be short.
    case opened(isRestricted: Bool)
    /// The bytes that were read so far are not kept any more.
    case inputDiscarded
    /// The response to the current request is complete, or has become a stream.
    case answered(status: Int)
    /// The client had fallen behind, and has now read enough.
    case writable
    /// The timer of a stream has fired (``Responder/scheduleHeartbeat(after:)``).
    case heartbeat
    /// Nothing more will be sent, so a wait or a stream is over.
    case closing
    /// It has ended. The handler cancels its work, and releases the responders that it has kept.
    case closed(CloseReason)
}

/// Why a connection has ended.
package enum CloseReason: Equatable, Sendable {
    case closedByClient
    /// The last response was sent.
    case finished
    /// No complete head came in time.
    case idle
    /// A body was not complete in time.
    case slowRequest
    case unreadResponse
    /// Its place was given to a new connection.
    case displaced
    case stopped
    /// An error of the operating system, as a message for users.
    case transport(String)
}
