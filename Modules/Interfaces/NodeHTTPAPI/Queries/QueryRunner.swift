import HTTPServing
import KeyQueries
import NIOCore
import NodeGate
import StateMachines

/// Sends the queries of one request to the node: an ordered listing, a wait or a feed.
///
/// Thousands of clients may wait, so each has only a callback at the node: neither a task, nor a buffer, nor a timer
/// except for the comments of a stream.
final class QueryRunner {
    private let client: RequestContext
    private let api: HTTPAPI
    private let responder: Responder
    /// The query that the node has not answered yet.
    private var openQuery: OpenQuery?
    /// The feed that is being streamed.
    private var changeStream: ChangeStream?

    init(for client: RequestContext, of api: HTTPAPI, with responder: Responder) {
        self.api = api
        self.client = client
        self.responder = responder
    }

    /// Responds with the answer to one query, for which the node may take as long as `wait`.
    func respond(
        to query: KeyQuery, waiting wait: Duration, with reply: @escaping @Sendable (QueryAnswer, HTTPAPI) -> Reply
    ) throws(GateRefusal) {
        guard wait <= .zero || responder.beginWait() else { return }
        try begin(query) { runner, answer in runner.responder.respond(with: reply(answer, runner.api)) }
    }

    /// Cancels the query that is open, if any, and ends a stream of changes.
    func cancel() {
        openQuery.take()?.cancel()
        changeStream = nil
    }

    /// Begins a query, whose answer is handled in a later turn of the event loop, unless it is cancelled by then.
    private func begin(
        _ query: KeyQuery, then handle: @escaping @Sendable (QueryRunner, QueryAnswer) -> Void
    ) throws(GateRefusal) {
        let bound: NIOLoopBound<QueryRunner> = NIOLoopBound(self, eventLoop: responder.eventLoop)
        openQuery = try api.gate.begin(query, in: client) { answer in
            bound.eventLoop.execute {
                let runner: QueryRunner = bound.value
                guard runner.openQuery.take() != nil else { return }
                handle(runner, runner.api.withinBudget(answer))
            }
        }
    }

    // MARK: - Streams of changes

    /// Responds with a stream, unless its first query fails.
    func respond(with stream: ChangeStream, after lastEventID: String?) throws(GateRefusal) {
        try begin(.changes(stream.request)) { runner, answer in
            guard case .changes(let page) = answer else {
                return runner.responder.respond(with: Reply(Problem(answer)).resumable(after: lastEventID))
            }
            var (stream, reply): (ChangeStream, Reply) = (stream, .eventStream)
            reply.fields[.vary] = "Accept"
            reply.body = stream.begin(with: page)
            if runner.responder.canStream { runner.changeStream = stream }
            runner.responder.beginStream(with: reply)
            runner.continueStream()
        }
    }

    func clientHasRead() {
        if changeStream?.awaitsClient == true { continueStream() }
    }

    /// Sends a comment, unless the client is behind.
    func keepAlive() {
        guard changeStream != nil else { return }
        responder.scheduleHeartbeat(after: ChangeStream.keepAliveInterval)
        if responder.isWritable { responder.stream(.keepAliveComment) }
    }

    /// Begins the next query of the stream, unless the client is behind. So a slow client holds at most one page.
    private func continueStream() {
        guard let request = changeStream?.request else { return }
        let isWritable: Bool = responder.isWritable
        changeStream?.awaitsClient = !isWritable
        guard isWritable else { return }
        do {
            try begin(.changes(request)) { $0.stream($1) }
        } catch {
            stream(.failed(error.failure))
        }
    }

    private func stream(_ answer: QueryAnswer) {
        var bytes: ByteBuffer = ByteBuffer()
        guard let next = changeStream?.write(answer, into: &bytes) else { return }
        responder.stream(bytes, isLast: next == .end)
        switch next {
        case .query:
            continueStream()
        case .retry:
            responder.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(ChangeStream.retryDelay)) {
                self.continueStream()
            }
        case .end:
            break
        }
    }
}
