import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// A holder's side of another node's `InboundTransfer`, as in a join: it checks the requests for its entries, and
/// chooses the task that reads them.
///
/// ```
///   bulk ──► it holds the partitions, and the node owns them? ──► read on in the log     ObjectReader.bulkResponse
///   pull ──► both know the same owners and holders? ────────────► read what is missing   ObjectReader.batch
/// ```
/// It checks by the view that all shards use. Under the latest one, a shard could still acknowledge writes without the
/// new owner after that owner has read this node's copy.
struct TransferSource {
    let cluster: ClusterState
    let background: BackgroundWork

    private var view: TransferView { cluster.adopted }

    /// Returns the task for a step of a bulk copy, or `nil` if the two nodes have different views.
    func task(for request: BulkRequest, of node: NodeID) -> StorageTask? {
        view.canAnswer(request, of: node) ? .bulk(request) : nil
    }

    /// Returns the task for a pull, or `nil` if the two nodes have different views.
    func task(for request: PullRequest, of node: NodeID) -> StorageTask? {
        guard request.partitions.capacity == view.partitionCount, view.agrees(with: request) else { return nil }
        var refused: PartitionSet = view.refusals(of: request, by: node)
        // A new holder must not take a copy that may lack votes for one of those that it needs.
        refused.formUnion(request.partitions.filtered { cluster.view.isCatchingUp($0) })
        return .pull(request, refused: refused, heldCount: view.held.count)
    }

    /// Returns whether the store may have forgotten a vote of an atomic operation before it read the batch of a pull,
    /// and has the node catch up if so.
    func isInDoubt(_ batch: PulledBatch, at now: Instant, into effects: inout Effects<ControlEffect>) -> Bool {
        let forgettings: UInt64 = background.machines.store?.forgettings ?? 0
        guard forgettings > 0 else { return false }
        background.storeHasForgotten(forgettings, at: now, into: &effects)
        return batch.entries.contains { cluster.view.isCatchingUp($0.partition(in: view), forgettings: forgettings) }
    }
}
