import Gossip
import NodeRequests
import ReplicaSync
import Ring

/// The settings of a ``ControlPlane``.
package struct ControlConfiguration: Sendable {
    /// The name of the cluster.
    package var cluster: String
    /// The parameters that were fixed when the cluster was created.
    package var ring: RingConfiguration
    /// The timing of the gossip protocol.
    package var gossip = GossipConfiguration()
    /// The pace at which this node pulls its partitions.
    package var inbound = InboundTransferConfiguration()
    /// The pace at which this node delivers hints.
    package var hints = TransferConfiguration(concurrency: 2)
    /// The pace at which this node sends data to its owners.
    package var outbound = TransferConfiguration()
    /// The bytes per second below which this node does not slow its background work for the sake of requests.
    package var transferFloor = DutyCycle.standardFloor
    /// The pace of anti-entropy and of the scrub.
    package var repair = RepairConfiguration()
    /// The pace at which tombstones are reaped.
    package var reaping = ReapConfiguration()
    /// The defaults and limits of listings.
    package var listing = ListingConfiguration()
    /// The history and the limits of feeds.
    package var feeds: FeedConfiguration = FeedConfiguration()
    /// The number of members to which a change is sent at once. They forward it to the others.
    package var exchangeFanout = 3
    /// How long a node waits after its start until a majority of its peers has answered, to find out whether its disk
    /// was rolled back. After that time it coordinates writes anyway, with the dots of a new actor. Zero means that it
    /// trusts its disk and does not wait.
    package var peerWaitLimit: Duration = .seconds(2)
    /// The minimum time between two corrections of this node's record at its peers.
    package var correctionInterval: Duration = .seconds(10)
    /// How long a lost connection may take to reopen before its member counts as unreachable.
    package var reconnectTime: Duration = .seconds(1)
    /// The delay until a failed write of the membership or the incarnation is retried.
    package var persistRetry: Duration = .seconds(1)
    /// How long a member may be absent before this node removes it, if that is safe; `nil` to leave that to operators.
    package var evictAfter: Duration?
    /// How long a node that catches up waits for a holder that fails, before it trusts its own disk; `nil` for ever.
    package var trustDiskAfter: Duration? = CatchUp.standardPatience
    /// What the node does when its disk or its memory fills up.
    package var whenFull: WhenFull = .refuse
    /// Whether the node reads or writes with local quorums by default. Only the status depends on it.
    package var usesLocalQuorums: Bool = false

    /// Creates the standard configuration of a cluster.
    package init(cluster: String, ring: RingConfiguration) {
        self.cluster = cluster
        self.ring = ring
    }

    /// Limits each kind of transfer to a number of bytes per second; `nil` for no limit.
    package mutating func limitTransfers(to bytesPerSecond: UInt64?) {
        inbound.bytesPerSecond = bytesPerSecond
        hints.bytesPerSecond = bytesPerSecond
        outbound.bytesPerSecond = bytesPerSecond
        repair.bytesPerSecond = bytesPerSecond
    }
}
