import Causality

/// The cluster as one node sees it. `/v1/cluster` returns its encoding as JSON.
public struct ClusterStatus: Hashable, Sendable, Codable {
    /// The name of the cluster.
    public var cluster: String
    /// The epoch of the membership, which only grows. Its steps are uneven, so it is not a count of changes.
    public var epoch: UInt64
    /// The number of partitions.
    public var partitions: Int
    /// The number of replicas of each key (N).
    public var replicas: Int
    /// The ID of the node that returned the status.
    public var `self`: String
    /// All members, ordered by ID.
    public var members: [MemberStatus]
    /// The transfers to and from the node that returned the status, and those that the other members report.
    public var transfers: [TransferStatus]
    /// What an operator should know, in a sentence each: too few copies or zones, and changes that are held back.
    public var notes: [String]?
    /// What keeps the cluster from serving, or from making progress, the most urgent first; empty if it is healthy.
    public var problems: [HealthProblem]?
    /// The atomic databases and the busiest tables. Absent if there are none.
    package var usage: [DataUsage]?
    /// Absent unless a member runs with `--archive`, and in a standby.
    package var archive: ArchiveSummary?
    /// Absent unless the cluster is a standby.
    package var standby: StandbySummary?
    /// The sites, ordered by name. Absent if there are none.
    package var sites: [SiteStatus]?

    /// Creates a status from its parts.
    public init(
        cluster: String, epoch: UInt64, partitions: Int, replicas: Int, self id: String, members: [MemberStatus],
        transfers: [TransferStatus], notes: [String]? = nil
    ) {
        self.cluster = cluster
        self.epoch = epoch
        self.partitions = partitions
        self.replicas = replicas
        self.`self` = id
        self.members = members
        self.transfers = transfers
        self.notes = notes
    }
}

/// The status of a member.
public struct MemberStatus: Hashable, Sendable, Codable {
    /// The member's ID, as 32 hexadecimal digits.
    public var id: String
    /// The member's name.
    public var name: String
    /// The host and port for peers and clients.
    public var address: String
    /// The host and port of the HTTP API; empty if it is off.
    public var http: String
    /// The host and port of the Redis protocol. Absent if it is off.
    public var redis: String?
    /// The member's zone.
    public var zone: String
    /// The member's weight; normally 100.
    public var weight: Int
    /// The member's state: `waiting`, `joining`, `up`, `leaving`, `left` or `removed`.
    public var state: String
    /// Whether the node that returned the status can reach the member.
    public var reachable: Bool
    /// For how many seconds that node has been unable to reach the member, at most since it started. Absent if it can,
    /// or has never tried.
    public var downSeconds: Int?
    /// The number of partitions that the member owns by placement.
    public var partitionsOwned: Int
    /// The number of partitions of which the member has published that it has all.
    public var partitionsHeld: Int
    /// The number of partitions that the member owns but does not have yet.
    public var partitionsMissing: Int?
    /// The number of partitions that the member has to receive or, if it is leaving, to hand over. Includes those that
    /// are done, unless it has started again since. Absent if all are done, or the member did not report it.
    public var partitionsToMove: Int?
    /// The approximate number of missing partitions that have arrived, but are not compared with their holders yet.
    /// Absent if there are none.
    public var partitionsCopied: Int?
    /// The rate in bytes per second at which the member last received partitions. Absent if it is not known.
    public var inboundRate: Int?
    /// Whether the member reported its statistics within a second. If not, ``keys``, ``bytes`` and ``hintsPending`` are
    /// 0.
    public var answered: Bool
    /// The number of keys with a value in the member's store, including expired ones.
    public var keys: Int
    /// The number of deleted keys in the member's store. Absent if the member did not report it.
    public var tombstones: Int?
    /// The size of both, in bytes.
    public var bytes: Int
    /// The size of the member's log on disk, with what compaction has not freed yet, in bytes. Absent if the member did
    /// not report it.
    public var diskBytes: Int?
    /// The free bytes of the member's disk beside its reserve. Absent if the member did not report them.
    package var freeBytes: Int?
    /// The requests of the member's clients. Absent if the member did not report them.
    public var load: MemberLoad?
    /// The number of hints that the member has for other members.
    public var hintsPending: Int
    /// The minimum number of damaged records in the member's store that are not repaired yet. Absent if the member did
    /// not report it.
    public var damagedRecords: Int?
    /// The number of keys in the member's quarantine. Absent if there are none.
    public var quarantinedKeys: Int?
    /// Whether the member's departure or removal is held back; the notes say why. Absent if it is not.
    public var heldBack: Bool?
    /// The number of milliseconds by which the member's clock is ahead of the cluster's time. Absent if it is not
    /// known.
    public var clockOffsetMilliseconds: Int?
    /// The problems that the member has found at itself. Absent if it did not report them.
    public var problems: [HealthProblem]?
    /// The release that the member runs.
    public var version: String

    /// Creates a member's status from its parts.
    public init(
        id: String, name: String, address: String, http: String, zone: String, weight: Int, state: String,
        reachable: Bool, downSeconds: Int? = nil, partitionsOwned: Int, partitionsHeld: Int,
        partitionsMissing: Int? = nil,
        partitionsToMove: Int? = nil, inboundRate: Int? = nil, answered: Bool, keys: Int,
        tombstones: Int? = nil, bytes: Int, hintsPending: Int, damagedRecords: Int? = nil,
        clockOffsetMilliseconds: Int? = nil, version: String
    ) {
        self.id = id
        self.name = name
        self.address = address
        self.http = http
        self.zone = zone
        self.weight = weight
        self.state = state
        self.reachable = reachable
        self.downSeconds = downSeconds
        self.partitionsOwned = partitionsOwned
        self.partitionsHeld = partitionsHeld
        self.partitionsMissing = partitionsMissing
        self.partitionsToMove = partitionsToMove
        self.inboundRate = inboundRate
        self.answered = answered
        self.keys = keys
        self.tombstones = tombstones
        self.bytes = bytes
        self.hintsPending = hintsPending
        self.damagedRecords = damagedRecords
        self.clockOffsetMilliseconds = clockOffsetMilliseconds
        self.version = version
    }
}

extension MemberStatus {
    /// Whether the member has neither left nor was removed.
    public var isPresent: Bool { state != "left" && state != "removed" }

    /// Whether the member's clock differs from the cluster's time by more than the tolerance.
    public var hasWrongClock: Bool {
        clockOffsetMilliseconds.map { abs($0) > Int(ClusterClock.tolerance) } ?? false
    }
}

/// A transfer of data between two nodes.
public struct TransferStatus: Hashable, Sendable, Codable {
    /// The partition, or the first one if the transfer has several.
    public var partition: Int
    /// The ID of the sender.
    public var from: String
    /// The ID of the recipient.
    public var to: String
    /// The number of bytes that were transferred.
    public var bytes: Int
    /// The total number of bytes, as far as it is known.
    public var bytesTotal: Int
    /// The progress in percent, from 0 to 100.
    public var percent: Double
    /// The remaining time at the current rate, in seconds. Absent if it is not known.
    public var etaSeconds: Double?

    /// Creates a transfer's status from its parts.
    public init(
        partition: Int, from: String, to: String, bytes: Int, bytesTotal: Int, percent: Double, etaSeconds: Double?
    ) {
        self.partition = partition
        self.from = from
        self.to = to
        self.bytes = bytes
        self.bytesTotal = bytesTotal
        self.percent = percent
        self.etaSeconds = etaSeconds
    }
}
