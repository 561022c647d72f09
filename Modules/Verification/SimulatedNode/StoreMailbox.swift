import Causality
import Coordinator
import NodeControl
import NodeRequests
import StateMachines
import Storage

/// The store's reports to a ``SingleThreadedNode``, until the node handles them.
// `StoreClient` requires `Sendable`. Unchecked, because a mailbox belongs to one node, which is only used by one thread
// at a time.
final class StoreMailbox: @unchecked Sendable {
    var events: [SingleThreadedNode.InternalEvent] = []
    /// The writes of the current event that got their dots.
    var coordinated: [(object: Object, dot: Dot)] = []
    /// The last deletion of early expiry, which is reported after its commit.
    var deletion: ExpiryDeletion.Outcome = ExpiryDeletion.Outcome()

    /// Receives the reports about one shard's operations.
    final class Port: StoreClient, RegisterClient {
        private let mailbox: StoreMailbox
        private let shard: Int

        init(_ mailbox: StoreMailbox, shard: Int) {
            self.mailbox = mailbox
            self.shard = shard
        }

        func prepared(_ results: [(CallID, PreparedOperation)]) {
            for (call, result) in results {
                // An object without siblings is the report of a replica.
                if case .written(let object, let dot) = result, !object.siblings.isEmpty {
                    mailbox.coordinated.append((object, dot))
                }
                mailbox.events.append(.shard(shard, .prepared(call, result)))
            }
        }

        func handle(_ events: [AtomicEvent]) {
            mailbox.events += events.map { .atomic(shard, $0) }
        }

        func committed(_ calls: [CallID], _ failure: StorageFailure?) {
            for call in calls {
                mailbox.events.append(.shard(shard, .committed(call, failure)))
            }
        }
    }
}
