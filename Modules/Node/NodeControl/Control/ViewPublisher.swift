import Causality
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// Decides under which view this node serves other nodes: under the latest that all of its shards use.
///
/// ```
///   publish ──► published: some shards may use an earlier view ──all shards confirm──► adopted
/// ```
/// A shard that uses an earlier view may acknowledge a write without a new owner. If that owner had already pulled the
/// partition under the latest view, it would miss the write.
struct ViewPublisher {
    /// The view that was published last.
    private(set) var latest: ClusterView
    /// The latest view in the form that the transfer machines use.
    private(set) var latestForTransfers: TransferView
    /// The latest view that all shards use.
    private(set) var adopted: TransferView
    /// The views that were published after the adopted one, oldest first.
    private var unconfirmed: [TransferView] = []

    init(_ ring: HashRing, own: NodeID, generation: ReapGeneration = .first, standing: Standing = Standing()) {
        latest = ClusterView(
            ring: ring, own: own, unreachable: [], gossipAddresses: [:], generation: generation, standing: standing)
        latestForTransfers = TransferView(ring: ring, own: own) { _ in true }
        adopted = latestForTransfers
    }

    /// Whether all shards use the latest view.
    var isAdopted: Bool { unconfirmed.isEmpty }

    /// Publishes a view to the shards.
    mutating func publish(_ view: ClusterView, into effects: inout Effects<ControlEffect>) {
        latest = view
        latestForTransfers = TransferView(ring: view.ring, own: view.own) { view.isReachable($0) }
        unconfirmed.append(latestForTransfers)
        effects.emit(.publish(view))
    }

    /// Handles that all shards use the view of an epoch. Returns the partitions that this node owned under the
    /// previously adopted view and no longer owns, or `nil` if the view is not waiting for confirmation. Views of the
    /// same epoch differ only in which members can be reached, so one confirmation is enough for all of them.
    mutating func adopt(_ epoch: RingEpoch) -> [PartitionID]? {
        guard let index = unconfirmed.lastIndex(where: { $0.epoch == epoch }) else { return nil }
        let before = adopted
        adopted = unconfirmed[index]
        unconfirmed.removeFirst(index + 1)
        return before.owned.filter { !adopted.owned.contains($0) }
    }
}
