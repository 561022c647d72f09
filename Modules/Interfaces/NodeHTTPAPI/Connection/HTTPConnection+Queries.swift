import ConnectionAdmission
import KeyQueries
import NIOCore
import NIOHTTP1
import NodeGate
import StateMachines

// Ordered listings, waits and feeds. Thousands of clients may wait, so each has only a callback at the node: neither a
// task, nor a buffer, nor a timer except for the comments of a stream.
extension HTTPConnection {
    /// Responds with the answer to one query, for which the node may take as long as `wait`.
    func respond(
        to query: KeyQuery, waiting wait: Duration, in client: RequestContext,
        with reply: @escaping @Sendable (QueryAnswer, HTTPAPI) -> Reply
    ) throws(GateRefusal) {
        if wait > .zero {
            guard !isStopping else { return respond(with: Reply(.stopping)) }
            guard !inputIsClosed else { return clientClosed() }
        }
        try begin(query, in: client) { connection, answer in
            connection.endQuery()
            connection.respond(with: reply(answer, connection.api))
        }
        currentRequest.isWaiting = wait > .zero
        if currentRequest.isWaiting, outbound.readableBytes == 0 { outbound = ByteBuffer() }
    }

    /// Cancels the query that is open, if any, and ends a stream of changes.
    func endQuery() {
        openQuery.take()?.cancel()
        changeStream = nil
        guard exchange(&currentRequest.isWaiting, with: false), timer == nil else { return }
        armTimer()
    }

    /// Begins a query, whose answer is handled in a later turn of the event loop. After a query was cancelled, the
    /// connection does not begin another, so an answer that was on its way cannot be taken for that of the next.
    private func begin(
        _ query: KeyQuery, in client: RequestContext,
        then handle: @escaping @Sendable (HTTPConnection, QueryAnswer) -> Void
    ) throws(GateRefusal) {
        guard let eventLoop = context?.eventLoop else { return }
        let bound: NIOLoopBound<HTTPConnection> = NIOLoopBound(self, eventLoop: eventLoop)
        openQuery = try api.gate.begin(query, in: client) { answer in
            eventLoop.execute {
                let connection: HTTPConnection = bound.value
                guard connection.openQuery.take() != nil else { return }
                handle(connection, connection.api.withinBudget(answer))
            }
        }
    }

    // MARK: - Streams of changes

    /// Responds with a stream, unless its first query fails.
    func beginChangeStream(_ stream: ChangeStream) throws(GateRefusal) {
        try begin(.changes(stream.request), in: stream.client) { connection, answer in
            guard case .changes(let page) = answer else { return connection.respond(with: Reply(Problem(answer))) }
            var (stream, reply): (ChangeStream, Reply) = (stream, .eventStream)
            reply.fields[.vary] = "Accept"
            reply.body = stream.begin(with: page)
            if !connection.currentRequest.isHead, !connection.isStopping { connection.changeStream = stream }
            connection.currentRequest.closes = true
            connection.respond(with: reply)
            connection.continueChangeStream()
        }
    }

    /// Begins the next query of the stream, unless the client is behind. So a slow client holds at most one page.
    func continueChangeStream() {
        guard let stream = changeStream, let context else { return }
        changeStream?.awaitsClient = !context.channel.isWritable
        guard context.channel.isWritable else { return }
        do {
            try begin(.changes(stream.request), in: stream.client) { $0.stream($1) }
        } catch {
            self.stream(.failed(error.failure))
        }
    }

    /// Sends a comment, unless the client is behind.
    func keepChangeStreamAlive() {
        guard let context else { return }
        arm(after: ChangeStream.keepAliveInterval)
        guard context.channel.isWritable else { return }
        appendChunk(ByteBuffer(staticString: Self.keepAliveComment))
        isUnflushed = true
        flush()
    }

    private func stream(_ answer: QueryAnswer) {
        var bytes: ByteBuffer = ByteBuffer()
        guard let next = changeStream?.write(answer, into: &bytes), let context else { return }
        appendChunk(bytes)
        isUnflushed = true
        if next == .end { closeAfterAnswers() }
        flush()
        switch next {
        case .query:
            continueChangeStream()
        case .retry:
            context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(ChangeStream.retryDelay)) {
                self.continueChangeStream()
            }
        case .end:
            break
        }
    }
}
