import Causality
import Coordinator
import StateMachines

extension KeyValueStore {
    /// Performs a write that has to be atomic because of its precondition. Returns `nil` for any other write.
    package func performIfConditional(_ put: PutRequest) async throws(ClientFailure) -> WriteResult? {
        guard put.precondition != .none, !put.isPlain else { return nil }
        do throws(AtomicObstacle) {
            // A store does not tell its number of replicas, so quorums are judged by the default.
            _ = try put.isAtomic(wanted: true, owners: 3)
        } catch .context {
            throw .invalid("a write with a precondition replaces all values: leave out its context, or set isPlain")
        } catch {
            throw .invalid("a write with a precondition waits for a majority: leave out its quorums, or set isPlain")
        }
        return try await performAtomically(put)
    }

    /// Performs a write or a delete as an atomic operation, whose condition is the precondition.
    package func performAtomically(_ put: PutRequest) async throws(ClientFailure) -> WriteResult {
        let change: AtomicRequest.Change =
            switch put.content {
            case .value(let bytes, let contentType): .set(bytes, contentType: contentType, put.expiry)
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
