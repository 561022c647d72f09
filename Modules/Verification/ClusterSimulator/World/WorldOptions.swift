import Causality
import NodeControl
import ReplicaSync
import Ring
import Storage

/// The configuration of a simulated cluster.
package struct WorldOptions: Sendable {
    /// The numbers of partitions and replicas.
    package var ring: RingConfiguration
    /// The number of zones, to which hosts are assigned in turn; 0 for none.
    package var zones = 0
    /// The sites of a ``Simulation``, which are its ``zones``.
    var sites: RunSites?
    /// Whether the nodes have `--read local` and `--write local`.
    var isLocalByDefault: Bool = false
    /// The number of request shards of each node.
    package var shards = 2
    /// Whether reads first ask only as many replicas as they need, and others if those are slow.
    package var isHedging = true
    /// The nanoseconds that a packet takes: the minimum, and the width of the range above it.
    package var packetDelay: (least: Int64, spread: UInt64) = (50_000, 400_000)
    /// The nanoseconds that packets to and from the first hosts take in addition.
    var remoteness: [Int64] = []
    /// Whether the requests of clients and the responses take as long as packets. If not, they take no time.
    var hasClientDelay = true
    /// The nanoseconds that a commit takes: the minimum, and the width of the range above it.
    package var commitDelay: (least: Int64, spread: UInt64) = (100_000, 900_000)

    /// The maximum number of siblings that a coordinator accepts.
    package var siblingLimit = SiblingLimits().siblings

    /// Whether writes of a node's own files, changes of the view and some reads take time within the node, as in
    /// production.
    package var isAsynchronous = false
    /// The maximum numbers of operations that wait for a store and that are in one commit; `nil` for those of
    /// production.
    package var storeLimits: (waiting: Int, commit: Int)?
    /// The maximum number of hints of a node; beyond it, partitions are marked.
    package var hintLimit = ObjectStore.Configuration.standardHintLimit
    /// One in this many reads of a store waits for the disk, if ``isAsynchronous`` is on; 0 for none.
    package var slowReadRarity: UInt64 = 0

    /// Whether commits wait for the disk. If they do not, processes are killed instead of losing power, because they
    /// would rightly lose acknowledged writes.
    package var durability = Durability.sync
    /// The bytes of writes between two checkpoints, and of a step of compaction; `nil` for those of production, which
    /// no run reaches.
    package var maintenance: (checkpoint: Int, compaction: Int)?

    /// How long a member may be absent before the nodes remove it; `nil` if they never do.
    package var evictAfter: Duration?
    /// The first host's time until an eviction, as a multiple of the others'.
    var firstEvictionFactor: Int = 1
    /// The pace of anti-entropy and of the scrub.
    package var repair = RepairConfiguration()
    /// The pace at which tombstones are reaped.
    var reaping = ReapConfiguration()
    var feeds: FeedConfiguration = FeedConfiguration()
    /// Whether a replica that starts ever votes without having heard from all other holders.
    var trustsDisks = true
    /// What a node does when it is full, and the memory for its index if it expires values early.
    var whenFull: WhenFull = .refuse
    var indexByteLimit: Int?
    var diskReserve: Int = World.diskReserve
    /// The drops that a store keeps in its index.
    var indexedDropCount: Int = LogEngine.Configuration().indexedDropCount
    /// Whether the founder chooses to balance the tables, as that of a real cluster does.
    var balancesTables: Bool = false
    var hostLimit: Int = World.hostLimit

    /// The maximum bytes in a batch and keys in a listing, for data that moves between nodes. With small values, a
    /// transfer needs several of each.
    package var transfer = (batchBytes: HandoffLimits.batchBytes, listing: 1024)
    /// The maximum number of batches of bulk copies in memory. With 0, pulls bring all entries.
    package var bulkBatches = InboundTransferConfiguration().bulkBatches

    /// Creates a configuration. Use a small ring, so that each partition has many keys.
    package init(ring: RingConfiguration) {
        self.ring = ring
    }
}

/// The current faults of the network, as probabilities multiplied by 2⁶⁴.
struct NetworkConditions {
    var packetLoss: UInt64 = 0
    var duplication: UInt64 = 0
    var replay: UInt64 = 0
    var reordering: UInt64 = 0
    var corruption: UInt64 = 0
    /// For each frame in a control lane, the probability that it is late.
    var lateControl: UInt64 = 0
    /// For each packet, the probability of a delay from the heavy tail.
    var delay: UInt64 = 0

    static func threshold(_ probability: Double) -> UInt64 {
        probability <= 0 ? 0 : probability >= 1 ? .max : UInt64(probability * 0x1p64)
    }
}
