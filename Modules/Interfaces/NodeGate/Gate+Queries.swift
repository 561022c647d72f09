import Coordinator
import KeyQueries

/// A node's ordered listings, feeds and channels.
package protocol QueryService: Sendable {
    /// Serves the gets of a query. It calls its completion once, on any thread.
    typealias Reader = @Sendable (GetRequest, _ completion: @escaping @Sendable (KeyResponse) -> Void) -> Void
    /// Passes a message to this node's subscribers, and returns their number. It must return at once.
    typealias Receiver = @Sendable (ChannelMessage) -> Int

    /// Begins a query. Calls `completion` once, on any thread, unless the query is cancelled first.
    func begin(
        _ query: KeyQuery, reading reader: @escaping Reader, completion: @escaping @Sendable (QueryAnswer) -> Void
    ) -> OpenQuery

    /// Passes a message to the receivers of all members, and tells the number of subscribers that have got it.
    func publish(_ message: ChannelMessage, completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void)

    func addReceiver(_ receiver: @escaping Receiver)
}

/// A query that may not have been answered yet.
package struct OpenQuery: Sendable {
    /// Frees what the node holds for the query. Can be called on any thread, and at any time.
    package let cancel: @Sendable () -> Void

    package init(cancel: @escaping @Sendable () -> Void) {
        self.cancel = cancel
    }
}

extension Gate {
    /// Admits and begins a query. Unless it throws or is cancelled, it calls `completion` once, on any thread.
    ///
    /// Each key that the query reads passes the gate again. So it waits its turn, and a revocation ends the query.
    package func begin(
        _ query: KeyQuery, in context: RequestContext, completion: @escaping @Sendable (QueryAnswer) -> Void
    ) throws(GateRefusal) -> OpenQuery {
        let kind: ClientOperation.Kind = if case .range = query { .list } else { .watch }
        try admit(ClientOperation(kind, of: .prefix(query.prefix)), in: context)
        // Without the line of the connection, which belongs to its event loop.
        let reader: RequestContext = RequestContext(via: context.interface, by: context.caller)
        return try queries.begin(
            query, reading: { self.serve(.get($0), in: reader, completion: $1) }, completion: completion)
    }

    /// Admits a query, and returns its answer. Throws a ``GateRefusal``, or `CallCancelled`.
    package func answer(to query: KeyQuery, in context: RequestContext) async throws -> QueryAnswer {
        var open: OpenQuery?
        defer { open?.cancel() }
        let result: Result<QueryAnswer, GateRefusal> = try await withCallback { done in
            do throws(GateRefusal) {
                open = try begin(query, in: context) { done(.success($0)) }
            } catch {
                done(.failure(error))
            }
        }
        open = nil
        return try result.get()
    }

    /// Admits and publishes a message. Unless it throws, it calls `completion` once, on any thread.
    package func publish(
        _ message: ChannelMessage, as operation: ClientOperation? = nil, in context: RequestContext,
        completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void
    ) throws(GateRefusal) {
        try admit(operation ?? ClientOperation(.publish, of: .key(message.channel)), in: context)
        try queries.publish(message, completion: completion)
    }

    /// Publishes a message that follows from an operation which has been admitted. It calls `completion` once.
    package func relay(_ message: ChannelMessage, completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void)
    {
        do { try queries.publish(message, completion: completion) } catch { completion(.failure(error.failure)) }
    }

    /// Has a function get the messages that are published at any member. Its subscribers have to pass the gate.
    package func addReceiver(_ receiver: @escaping QueryService.Receiver) {
        try? queries.addReceiver(receiver)
    }

    private var queries: any QueryService {
        get throws(GateRefusal) {
            guard let service = node as? any QueryService else {
                throw .unsupported("the service behind this port has neither ordered listings, feeds nor channels")
            }
            return service
        }
    }
}
