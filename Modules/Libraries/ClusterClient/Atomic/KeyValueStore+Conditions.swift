import Causality
import Coordinator
import StateMachines

extension KeyValueStore {
    /// Performs the write of a short form: atomically if it has a precondition.
    func perform(checking put: PutRequest, timeToLive: Duration? = nil) async throws(ClientFailure) -> WriteResult {
        guard put.precondition != .none else { return try await perform(put) }
        guard put.options.writeQuorums.allSatisfy({ $0.size == .quorum || $0.size == .one }) else {
            throw .invalid("a write with a precondition is atomic, and waits for a majority: leave out its quorums")
        }
        guard (try? put.isAtomic(wanted: true, owners: 1)) != nil else {
            throw .invalid("an atomic write replaces all values: leave out `seeing`, or make it the precondition")
        }
        return try await performAtomically(put, timeToLive: timeToLive)
    }

    /// Performs a write or a delete as an atomic operation, whose condition is the precondition.
    package func performAtomically(_ put: PutRequest, timeToLive: Duration?) async throws(ClientFailure) -> WriteResult
    {
        let change: AtomicRequest.Change =
            switch put.content {
            case .value(let bytes, let contentType): .put(bytes, contentType: contentType, timeToLive: timeToLive)
            case .tombstone: .delete
            }
        let request: AtomicRequest = AtomicRequest(
            change, of: put.key, if: AtomicCondition(test: AtomicOperation.Condition(put.precondition)),
            timeout: put.options.timeout.map(Duration.nanoseconds))
        do {
            return try await perform(request).written
        } catch {
            throw error.cause
        }
    }
}
