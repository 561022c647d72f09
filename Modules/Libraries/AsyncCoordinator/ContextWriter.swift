import Causality
import Coordinator
import StateMachines
import Synchronization

/// Issues the dots of a quorum's writes with a context. These may replace only what their callers have read, so they
/// cannot take their counters from one sequence for all keys, whose gaps a context would have to cover or to list.
///
/// A write takes the counter after the highest one that a majority has for its key. That is unused, because the writes
/// of a key take turns, and because a write that may have reached only a minority ends its actor's epoch.
final class ContextWriter: Sendable {
    private let node: NodeID
    private let epoch: Atomic<UInt64>
    private let turns: Mutex<[String: Turnstile]> = Mutex([:])

    /// Creates a writer that has all epochs of this actor's node from its epoch on.
    init(from first: ActorID) {
        node = first.node
        epoch = Atomic(first.epoch)
    }

    /// Runs `body` when no earlier write of the key is left, with the actor of its write.
    func takeTurn(
        at key: String, within timeout: Duration, _ body: (ActorID) async throws -> Void
    ) async throws {
        let (turnstile, ticket): (Turnstile, Turnstile.Ticket) = turns.withLock { turns in
            let turnstile: Turnstile = turns[key] ?? Turnstile(limit: 1)
            turns[key] = turnstile
            return (turnstile, turnstile.join(weight: 1))
        }
        let timer: Task<Void, Never> = Task {
            if (try? await Task.sleep(for: timeout)) != nil { turnstile.withdraw(ticket) }
        }
        defer {
            timer.cancel()
            turns.withLock { turns in
                turnstile.leave(ticket)
                if turns[key]?.isIdle == true { turns[key] = nil }
            }
        }
        guard await ticket.awaitTurn() else {
            try Task.checkCancellation()
            throw RequestFailure.busy(retryAfterMilliseconds: 100)
        }
        let actor: ActorID = ActorID(node: node, epoch: epoch.load(ordering: .sequentiallyConsistent))
        do {
            try await body(actor)
        } catch let failure as RequestFailure where failure.outcome == .unknown {
            _ = epoch.compareExchange(
                expected: actor.epoch, desired: actor.epoch + 1, ordering: .sequentiallyConsistent)
            throw failure
        }
    }
}
