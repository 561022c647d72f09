import Causality
import ClusterMessages
import Coordinator
import RPCFraming
import StateMachines

extension ToystoreClient: KeyValueStore {
    /// Performs a read. If its node fails or is slow, the read is sent to another one.
    public func perform(_ request: GetRequest) async throws(ClientFailure) -> ReadResult {
        try request.check()
        let answer = try await send(.get(request), as: .get, repetition: .harmless, by: deadline(of: request.options))
        // The node has removed expired values already. This host's clock may differ, so it is not consulted.
        switch answer.response {
        case .found(let object): return ReadResult(object, key: request.key, wall: 0)
        case .absent: return ReadResult(Object(), key: request.key, wall: 0)
        case .written, .returned, .failed, nil: throw answer.malformed(.invalid("answer to a read"))
        }
    }

    /// Performs a write or a delete. It is sent again if it was certainly not applied, and otherwise as
    /// ``ClientConfiguration/writeRetries`` allows.
    public func perform(_ request: PutRequest) async throws(ClientFailure) -> WriteResult {
        try request.check()
        if let result = try await performIfConditional(request) { return result }
        let deadline = deadline(of: request.options)
        var request = request
        if configuration.readsBeforePlainWrites, request.seeing == .everythingHere, request.precondition == .none {
            request.seeing = await currentContext(for: request, by: deadline)
        }
        let answer = try await send(
            .put(request), as: request.content == .tombstone ? .delete : .put,
            repetition: Repetition(of: request, policy: configuration.writeRetries), by: deadline)
        guard case .written(let dot, _) = answer.response else { throw answer.malformed(.invalid("answer to a write")) }
        return WriteResult(dot, of: request)
    }

    /// Performs an atomic operation. It is sent again only if it was certainly not applied.
    public func perform(_ request: AtomicRequest) async throws(AtomicFailure) -> AtomicResult {
        do throws(ClientFailure) {
            let command: AtomicCommand = try request.command()
            let answer: Answer = try await send(
                .atomic(command), as: request.change == .delete ? .delete : .put, repetition: .never,
                by: deadline(after: command.timeout.map(Duration.nanoseconds)))
            guard let result = AtomicResult(answer.response?.answering(command.operation), to: command) else {
                throw answer.malformed(.invalid("answer to an atomic operation"))
            }
            return result
        } catch {
            throw AtomicFailure(error)
        }
    }

    /// Gets a page of keys. If the connection is lost, the request is sent again, to another node if necessary.
    public func perform(_ request: ListRequest) async throws(ClientFailure) -> KeyPage {
        try request.check()
        let answer = try await ask(
            Question(kind: .query, deadline: deadline(of: request.options)) { terms, payload in
                var request = request
                terms.apply(to: &request.options)
                ClusterRequest.list(request).encode(into: &payload)
            })
        let page = try answer.page
        // Otherwise, a listing would never end.
        if let next = page.next, next <= request.cursor { throw answer.malformed(.invalid("cursor")) }
        return page
    }

    func deadline(of options: RequestOptions) -> Instant {
        deadline(after: options.timeout.map { .nanoseconds($0) })
    }

    /// Reads the context for a plain write, in at most half of its time. If the read fails, the write stays plain, so
    /// that a key that cannot be read can still be written.
    private func currentContext(for write: PutRequest, by deadline: Instant) async -> WriteContext {
        var options: RequestOptions = RequestOptions(readBefore: write.options)
        options.timeout = Instant.now.nanoseconds(to: deadline) / 2
        return (try? await perform(GetRequest(key: write.key, options: options)).seen) ?? .everythingHere
    }

    private func send(
        _ request: KeyRequest, as operation: ClientMetrics.Operation, repetition: Repetition, by deadline: Instant
    ) async throws(ClientFailure) -> Answer {
        let start = Instant.now
        var isSuccess = false
        defer { metrics?.record(operation, since: start, isSuccess: isSuccess) }
        let answer = try await traced(request) { trace async throws(ClientFailure) in
            try await ask(
                Question(
                    kind: .request, target: .replicas(of: request.key), repetition: repetition, deadline: deadline,
                    trace: trace
                ) { terms, payload in terms.applied(to: request).encode(into: &payload) })
        }
        isSuccess = true
        return answer
    }
}
