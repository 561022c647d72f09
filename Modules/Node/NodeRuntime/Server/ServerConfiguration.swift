import Causality
import ClusterSecrets
import ConnectionAdmission
import Coordinator
import CoreMetrics
import Hashing
import NodeControl
import NodeGate
import NodeRequests
import RPC
import RedisCommands
import RedisScripts
import ReplicaSync
import RequestTracing
import Ring
import StateMachines
import Storage
import TableEngine

/// The configuration of a node.
///
/// Defaults come from the modules that use the values, if they have them.
public struct ServerConfiguration: Sendable {
    /// The storage of the data.
    public enum Engine: String, Sendable, CaseIterable {
        /// The log engine, on disk.
        case log
        /// Memory only. A node that is started again is a new one.
        case memory
    }

    /// When a node that joins gets a share of the data.
    public enum JoinMode: String, Sendable, CaseIterable {
        /// At once.
        case auto
        /// When an operator admits it (`toystore plan --admit`).
        case manual
    }

    /// The name of the cluster. Nodes and clients of other clusters are rejected.
    public var cluster = "toystore"
    /// The name of the node, or `nil` to derive it from the host and port.
    public var name: String?
    /// The address to bind. Unless it is a loopback address, the node needs ``secretFile`` or ``isInsecure``.
    public var host = Endpoint.standardHost
    /// Whether nobody has chosen ``host``, so that it is the address by which the node reaches its seeds.
    package var hostFollowsSeeds: Bool = false
    /// The address at which other nodes reach this one, or `nil` for `host`.
    public var advertisedHost: String?
    /// The port for peers, clients and gossip, or 0 to let the system choose.
    public var port = Endpoint.standardPort
    /// The port for HTTP, `nil` for `port` + 1, or 0 to disable HTTP.
    public var httpPort: Int?
    /// The port on which the process serves the Redis protocol; 0 or `nil` if it does not. The settings of
    /// `toystore-node` replace `nil` with `port` + 2.
    public var respPort: Int?
    /// The atomic Redis port of the process; 0 or `nil` if it has none.
    package var atomicRedisPort: Int?
    /// The Sentinel port of the process; 0 or `nil` if it has none.
    package var sentinelPort: Int?
    /// Members of the cluster to join. A new node without seeds creates a cluster.
    public var seeds: [Endpoint] = []
    /// The number of new nodes that create a cluster together if no seed belongs to one, 2 to 64. If it is `nil`, a new
    /// node waits for a seed that is a member.
    public var expectedNodes: Int?
    /// When this node gets a share of the data if it joins. Has no effect if it creates a cluster, takes the place of
    /// another member, or is a member already.
    public var joinMode = JoinMode.auto
    /// The member whose place this node takes when it joins: its name, its ID, or the first digits of the ID. `nil` if
    /// the node gets a share of its own. Has no effect once the node is a member.
    public var replacedMember: String?
    /// How long a member may be down before this node removes it, if that is safe; `nil` to leave that to operators.
    public var evictAfter: Duration?
    /// The directory of the node's identity and data, or `nil` for `toystore-data/<host>-<port>`.
    public var dataDirectory: String?
    /// The storage of the data.
    public var engine = Engine.log
    /// Whether a write is synced to the disk before it is acknowledged.
    public var durability = Durability.sync
    /// The disk space in bytes that new values leave free for deletes, repair and compaction, or `nil` for a fraction
    /// of the file system (`LogEngine.Configuration.reserveDivisor`).
    public var diskReserve: Int?
    /// The memory that the process may use, in bytes. Near it, the node refuses new keys. The lower limits of the
    /// system count too. If it is `nil`, `toystore-node` has only these, and a node in another program has none.
    public var memoryLimit: Int?
    /// What the node does when its disk or its memory fills up.
    package var whenFull: WhenFull = .refuse
    /// Whether the node is all that its process does, so that the limits of the process are its own.
    package var ownsProcess: Bool = false
    /// Whether to give up records that damaged files may have lost. Keys that are not found are then absent, and no
    /// longer answered as possibly lost.
    public var acceptsLoss = false
    /// The zone: nodes in the same zone may fail together.
    public var zone = ""
    /// The node's share of the data, relative to the other members.
    public var weight = Member.standardWeight
    /// The number of partitions of a new cluster. `nil` stands for the default (`RingConfiguration.standard`), or for
    /// the number of the joined cluster.
    public var partitions: Int?
    /// The number of replicas in a new cluster. `nil` stands for the default, or for the number of the joined cluster.
    public var replicas: Int?
    /// The hash function that maps keys to tokens in a new cluster. `nil` stands for the default, or for that of the
    /// cluster that the node joins.
    public var hash: KeyHash?
    /// R for requests that do not specify it. With `local`, it is a majority of the key's owners in this node's zone.
    public var read = ShardConfiguration().read
    /// W for requests that do not specify it.
    public var write = ShardConfiguration().write
    /// Whether one replica is enough for both.
    package var servesAlone: Bool {
        [read, write].allSatisfy { $0 == .one || $0 == .count(1) }
    }
    /// Whether a local quorum is enough for both.
    package var servesLocally: Bool {
        [read, write].allSatisfy { [.local, .one, .count(1)].contains($0) }
    }
    /// Whether a read first asks only as many replicas as it needs, and the others only if these are slow. If not, it
    /// asks all at once.
    public var isHedging = ShardConfiguration().isHedging
    /// The time limit for requests that do not specify one.
    public var timeout = RequestOptions.standardTimeout
    /// The maximum length of a value that a client writes, in bytes. Once it is set, it holds for atomic databases too.
    public var valueByteLimit = SiblingLimits().valueBytes {
        didSet { atomicValueByteLimit = min(max(valueByteLimit, 0), Self.atomicValueSizes.upperBound) }
    }
    /// The same for atomic databases; `nil` for as much as the memory allows.
    package var atomicValueByteLimit: Int?
    package static let atomicValueSizes: ClosedRange<Int> = 1...DatabaseLimits.highestValueBytes
    /// The maximum number of hints for single keys. Beyond it, a hint stands for a whole partition.
    public var hintLimit = ObjectStore.Configuration.standardHintLimit
    /// The maximum number of uncompressed bytes per second, or `nil` for no limit. It applies separately to the
    /// partitions that this node pulls, to those that it hands off, to hints, and to repairs.
    public var transferRate: Int?
    /// The lowest rate to which a busy node slows what it sends in transfers and repairs, in bytes per second; limited
    /// to 1 to 64 MiB. Above it, such work takes a quarter of the time.
    public var transferFloor = DutyCycle.standardFloor
    /// The time within which the node compares its copies with every other owner. Less than a second counts as one.
    public var compareEvery = RepairConfiguration.standardPeriod
    /// The time within which the node reads all of its objects to find damage. Less than a second counts as one.
    public var scrubEvery = RepairConfiguration.standardScrubPeriod
    /// The time between two rounds in which the node reaps tombstones. Less than a second counts as one.
    public var reapEvery = ReapConfiguration.standardPeriod
    /// How long a consumer of a feed may pause without having to list its keys again. Tombstones stay that long while
    /// feeds are read. Less than a second counts as one.
    public var feedHistory: Duration = FeedConfiguration.standardHistory
    /// How long the node waits after its start for a holder that fails, before its own copies count for atomic
    /// operations; `nil` to wait until that holder is back or removed.
    package var trustDiskAfter: Duration? = CatchUp.standardPatience
    /// The processor time of a script or a transaction of a Redis client.
    package var scriptTimeLimit: Duration = RedisInterpreter.standardTimeLimit {
        didSet { atomicTimeLimit = scriptTimeLimit }
    }
    /// The same for atomic databases.
    package var atomicTimeLimit: Duration = DatabaseLimits.standardTime
    /// The number of shards of all tables, if this node creates the cluster's first one.
    package var tableShardCount: Int = TableLimits().shardCount
    package static let tableShardCounts: ClosedRange<Int> = TableLimits.shardCounts
    /// Whether the operator has declared the disk of the data directory encrypted. The node cannot check it.
    package var disksAreEncrypted: Bool = false
    package var archive: ArchiveConfiguration = ArchiveConfiguration()
    /// Which requests are traced, and with which tracer.
    public var tracing = TracingConfiguration()
    /// The number of event loops, each of which has a request shard, 1 to 64. If it is `nil`, there is one fewer than
    /// the cores that the affinity and the cgroup of the process allow, but at least one. The thread that writes
    /// needs a core too.
    public var eventLoops: Int?
    /// Subscribers to the node's observations, in addition to its log and its metrics (``NodeObservers``).
    package var observers: [NodeObservers.Subscriber] = []
    /// Receives the reason while the start waits for an operator.
    package var onOperatorNeeded: (@Sendable (String) -> Void)?
    /// The backend of swift-metrics that gets the node's metrics, or `nil` for the one that the program has
    /// bootstrapped before the start, if any.
    public var metricsFactory: (any MetricsFactory)?
    /// The file with the cluster's secret, from `toystore secret`, or `nil` to serve everybody in plaintext. It needs
    /// the package's trait `TLS`. The node follows changes of this file, and of those of a certificate.
    public var secretFile: String?
    /// Whether a node without a secret may listen on an address that other machines reach. Anybody who reaches it can
    /// then read and delete all data.
    public var isInsecure: Bool = false
    /// Whether a node with a secret also serves everybody in plaintext, if its cluster has run without a secret, and
    /// until `toystore security require`.
    public var keepsPlaintext: Bool = false
    /// The certificate that clients see, with its chain, in PEM; `nil` for one that the secret derives.
    public var certificateFile: String?
    /// The private key of that certificate, in PEM.
    public var certificateKeyFile: String?
    /// The authorities of which one must have signed that certificate, in PEM; `nil` not to check this.
    public var certificateAuthorityFile: String?
    /// Further host names and addresses for the certificates that the secret derives.
    public var certificateNames: [String] = []
    /// The oldest version of TLS that clients of HTTP and Redis may use.
    package var oldestTLSVersion: OldestTLSVersion = .tls13
    /// Adds handlers in front of the protocol to each inbound connection, at all TCP ports of the process.
    package var prepareChannel: ChannelPreparation = { _, _ in }
    /// Decides which operations of clients pass the node's gate; `nil` to admit all.
    package var policy: Gate.Policy?
    /// The limits and timeouts of connections. Only tests change them.
    var connections = RPCConfiguration()
    /// The file system, if it is not the default of the engine. Only tests set it.
    var fileSystem: (any FileSystem)?

    /// Creates the configuration of a single node that is only reachable from this host.
    public init() {}
}

extension ServerConfiguration {
    /// The most event loops that a node has.
    package static let eventLoopLimit = 64

    /// Whether the node would advertise an IP address of a version on which it does not listen.
    package var advertisesOtherIPVersion: Bool { OwnAddress.isMismatch(listening: host, advertising: reachableHost) }

    /// The host at which other nodes reach this one.
    package var reachableHost: String { advertisedHost ?? host }

    /// Returns the name of the node. The base port is an argument, because the system may have chosen it.
    package func nodeName(atPort port: Int) -> String { name ?? "\(reachableHost)-\(port)" }

    /// Returns the port for HTTP, or 0 if HTTP is disabled or the base port is not known yet. The base port is an
    /// argument, as above. The result can exceed the highest port by one.
    package func httpPort(withPort port: Int) -> Int { httpPort ?? (port == 0 ? 0 : port + 1) }

    /// The directory of the node's identity and data.
    package var directory: String { dataDirectory ?? "toystore-data/\(host)-\(port)" }

    /// The limits on the memory of the process as they are now, or `nil` if they are not the node's.
    var memory: ProcessMemory? { ownsProcess || memoryLimit != nil ? ProcessMemory(given: memoryLimit) : nil }

    /// The lowest of these limits in bytes, or `Int.max`.
    package var lowestMemoryLimit: Int { memory?.limit?.byteCount ?? .max }

    package var databaseLimits: DatabaseLimits {
        DatabaseLimits(valueBytes: min(valueByteLimit, Self.atomicValueSizes.upperBound), time: scriptTimeLimit).raised(
            valueBytes: atomicValueByteLimit, time: atomicTimeLimit, memory: lowestMemoryLimit)
    }

    /// Returns the size of one kind of clients' buffers: the usual one, or less if the node has little memory.
    package func bufferBytes(atMost usual: Int) -> Int {
        min(usual, max(memory?.limit?.bufferBytes ?? .max, 4 * min(max(valueByteLimit, 0), usual)))
    }

    /// Returns the settings of the control plane in a cluster with this ring.
    func control(in ring: RingConfiguration) -> ControlConfiguration {
        var control = ControlConfiguration(cluster: cluster, ring: ring)
        control.evictAfter = evictAfter
        control.trustDiskAfter = trustDiskAfter
        control.whenFull = whenFull
        control.usesLocalQuorums = read == .local || write == .local
        control.listing.read = read
        control.listing.timeout = timeout
        control.repair.period = max(compareEvery, .seconds(1))
        control.repair.scrubPeriod = max(scrubEvery, .seconds(1))
        control.reaping = ReapConfiguration(period: max(reapEvery, .seconds(1)))
        control.feeds.history = min(max(feedHistory, .seconds(1)), .seconds(365 * 86_400))
        control.transferFloor = transferFloor
        control.limitTransfers(to: transferRate.map { UInt64(clamping: $0) })
        return control
    }

    /// Returns the settings of the shards, which serve requests.
    func shard(bootID: UInt64, isTraced: Bool) -> ShardConfiguration {
        var shard = ShardConfiguration()
        (shard.read, shard.write) = (read, write)
        shard.isHedging = isHedging
        shard.timeout = timeout.nanoseconds
        shard.isDurable = engine == .log && durability == .sync
        shard.bootID = bootID
        shard.isTraced = isTraced
        return shard
    }
}
