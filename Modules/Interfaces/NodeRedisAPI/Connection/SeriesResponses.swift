import NIOCore
import NodeControl

/// Passes the responses of a connection's series to it, on its event loop.
// Unchecked, because other threads only pass it back to that loop.
final class SeriesResponses: SeriesCaller, @unchecked Sendable {
    private let connection: RedisConnection
    private let eventLoop: any EventLoop

    init(to connection: RedisConnection, on eventLoop: any EventLoop) {
        self.connection = connection
        self.eventLoop = eventLoop
    }

    func receive(_ responses: [TaggedResponse]) {
        guard eventLoop.inEventLoop else { return eventLoop.execute { self.connection.receive(responses) } }
        connection.receive(responses)
    }
}
