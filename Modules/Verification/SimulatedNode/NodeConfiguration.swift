import Causality
import NodeControl
import NodeRequests
import Storage

/// The configuration of a ``SingleThreadedNode``, as in the simulator. A server has the `ServerConfiguration` of
/// `NodeRuntime` instead.
package struct NodeConfiguration: Sendable {
    /// The configuration of the control plane, with the cluster's name and its ring's configuration.
    package var control: ControlConfiguration
    /// The configuration of each request shard.
    package var shard = ShardConfiguration()
    /// The number of request shards.
    package var shards = 1
    /// Whether commits sync.
    package var durability = Durability.sync
    /// The limits of an object that clients write.
    package var limits = SiblingLimits()
    /// The maximum number of hints. Beyond it, whole partitions are marked.
    package var hintLimit = ObjectStore.Configuration.standardHintLimit
    /// The limits of the operations that wait for the store.
    package var admission = StoreAdmission()
    /// The limits of a batch.
    package var commitLimits = StorePass.Limits()
    /// The schedule of checkpoints and compaction.
    package var maintenance = MaintenancePolicy()
    /// Whether the node is started with seeds.
    package var hasSeeds = false
    /// Whether the start gives up records that may be lost, as with `--accept-loss`.
    package var acceptsLoss = false
    /// The memory for the index of a node that expires values early, in bytes; `nil` for no limit.
    package var indexByteLimit: Int?
    /// Whether reads by hash share frames, as in a server. A driver that follows single messages leaves it off.
    package var bundlesReads: Bool = false
    /// Whether tasks take time, as in a server. If so, the driver decides when each ``NodeTask`` is performed, and
    /// operations that arrive after the first few of a commit wait for the next. If not, tasks are performed at once,
    /// and all operations join the next commit.
    package var isAsynchronous = false
    /// The rarity of slow reads: one in this many reads of the store waits for the disk, as a ``NodeTask``. 0 if none
    /// does.
    package var slowReadRarity: UInt64 = 0

    /// Creates a configuration with default values for everything but the control plane.
    package init(control: ControlConfiguration) {
        self.control = control
    }
}
