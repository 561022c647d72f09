import Ring
import StateMachines

/// Counts what an ``InboundTransfer`` has received, for reports of its progress. No decision depends on it.
struct InboundMeter: Sendable {
    /// The number of partitions received since this node last held everything that it owns.
    private(set) var partitionsDone: Int = 0
    private var bytesBySource: [NodeID: UInt64] = [:]
    private(set) var rate: RateMeter = RateMeter()

    func bytesMerged(from node: NodeID) -> UInt64 { bytesBySource[node] ?? 0 }

    /// Counts a batch that is on disk.
    mutating func count(_ byteCount: Int, from node: NodeID, at now: Instant) {
        bytesBySource[node, default: 0] += UInt64(clamping: byteCount)
        rate.count(byteCount, at: now)
    }

    /// Forgets the bytes from all nodes but these.
    mutating func keepOnly(_ nodes: [NodeID]) {
        bytesBySource = bytesBySource.filter { nodes.contains($0.key) }
    }

    /// Applies a view. A transfer lasts until the former owners have relinquished its partitions, because an operator
    /// waits as long.
    mutating func update(needed: PartitionSet, before: PartitionSet, _ view: TransferView, at now: Instant) {
        let received: PartitionSet = before.subtracting(needed).intersection(view.held)
        partitionsDone = needed.isEmpty ? 0 : partitionsDone + received.count
        guard needed.isEmpty else { return rate.begin(at: now) }
        guard rate.isRunning else { return }
        let hasFormerOwners: Bool = view.owned.contains { partition in
            view.holders(of: partition).contains { view.isReachable($0) && !view.isOwner($0, of: partition) }
        }
        if hasFormerOwners { rate.count(0, at: now) } else { rate.end(at: now) }
    }
}
