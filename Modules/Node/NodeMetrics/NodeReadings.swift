import ClusterMessages
import Gossip
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The state of a node that gauges are read from. Its size does not depend on that of the cluster.
package struct NodeReadings: Sendable {
    /// The maximum number of members that a metric names.
    static let memberLimit = 16

    /// A member that a series is about. Its name alone may be ambiguous.
    struct NamedMember: Sendable {
        let name: String
        let id: NodeID
        var zone: String = ""

        static let labelNames = ["member", "member_id"]
        var labels: [String] { [name, id.description] }
    }

    /// The state of a node with a secret.
    package struct Security: Sendable {
        let servesPlaintext: Bool
        let secretCount: Int
        /// When the operator's own certificate expires, in seconds since 1970.
        let certificateExpiry: Int64?
        let hasUnusableFile: Bool
        let refusedLogins: Int
        let deniedOperations: Int

        package init(
            servesPlaintext: Bool, secretCount: Int, certificateExpiry: Int64?, hasUnusableFile: Bool,
            refusedLogins: Int, deniedOperations: Int
        ) {
            (self.servesPlaintext, self.secretCount) = (servesPlaintext, secretCount)
            (self.certificateExpiry, self.hasUnusableFile) = (certificateExpiry, hasUnusableFile)
            (self.refusedLogins, self.deniedOperations) = (refusedLogins, deniedOperations)
        }
    }

    /// A trigger whose checkpoint the node keeps.
    package struct Trigger: Sendable {
        let labels: [String]
        let isRunning: Bool
        let recordsBehind: Int
        let lag: Duration
        let gaps: UInt64

        package init(table: String, name: String, isRunning: Bool, recordsBehind: Int, lag: Duration, gaps: UInt64) {
            (labels, self.isRunning) = ([table, name], isRunning)
            (self.recordsBehind, self.lag, self.gaps) = (recordsBehind, lag, gaps)
        }
    }

    /// What only the driver of a node knows.
    package struct Runtime: Sendable {
        /// The name of the cluster.
        package var cluster = ""
        /// Whether the node is ready for requests.
        package var isReady = false
        /// The number of requests in the tables of all shards.
        package var requestsInFlight = 0
        /// The requests that wait at the gate, the limit on those in service, and the time that all have waited.
        package var admission: (waiting: Int, limit: Int, waitedNanoseconds: Int64) = (0, 0, 0)
        /// The reads of keys and feeds that wait for a change, or are being checked for one.
        package var consumers: Int = 0
        /// The sizes of databases and tables, as they were last measured.
        package var sizes: [DataUsage] = []
        /// The lowest limit on the node's memory, in bytes.
        package var memoryLimit: Int?
        /// The number of connected clients, and its limit.
        package var clients = (count: 0, limit: 0)
        /// The size of the responses that clients have not read yet.
        package var unreadBytes = 0
        /// The statistics of the storage engine.
        package var storage = StorageStatistics()
        /// The number of keys that have failed the store's own check when they were reaped.
        package var unprovenReaps: UInt64 = 0
        /// Whether the store accepts new values.
        package var isWritable = true
        /// The operations that wait for the write thread.
        package var writeQueue = StoreAdmission()
        /// The number of reads that wait for the disk.
        package var waitingReads = 0
        /// `nil` if the node has no secret.
        package var security: Security?
        package var triggers: [Trigger] = []
        package var archive: ArchiveSummary?
        package var standby: StandbySummary?

        /// Creates the readings of a node that does nothing.
        package init() {}
    }

    let runtime: Runtime
    let statistics: NodeStatistics
    let own: Member?
    let epoch: UInt64
    let partitionCount: Int
    let ownedPartitions: Int
    let underReplicatedPartitions: Int
    let catchingUpPartitions: Int
    let hasQuorum: Bool
    let memberCounts: [MemberState: Int]
    let unreachableCount: Int
    /// The members that have been unreachable longest.
    let downMembers: [(member: NamedMember, downtime: Duration)]
    let suspectCount: Int
    let gossipHealthScore: Int
    let clockOffset: Duration?
    let hintRecipientCount: Int
    let inboundPartitions: Int
    let inboundBytes: UInt64
    let inboundTime: Duration?
    let outboundPartitions: Int
    let reapBlockers: [NamedMember]
    /// The problems of the cluster that this node knows of without asking others.
    let problems: [HealthProblem]
    /// `nil` unless the zones are sites.
    let ownSite: SiteStatus?
    /// The other sites, with what waits for them at this node.
    let otherSites: [SiteStatus]

    /// Reads a control plane, in O(members + partitions). `statistics` are its own, with the summary of repair.
    package init(of control: ControlPlane, statistics: NodeStatistics, runtime: Runtime, at now: Instant) {
        let (view, membership, inbound) = (control.view, control.membership, control.inboundProgress)
        let ring = view.ring
        self.runtime = runtime
        self.statistics = statistics
        own = control.ownRecord
        epoch = ring.epoch.measure
        partitionCount = ring.configuration.partitions
        ownedPartitions = view.ownIndex.map { ring.ownedCount(of: $0) } ?? 0
        underReplicatedPartitions = ring.partitions.count { partition in
            let replicas = ring.replicas(of: partition)
            let copies = replicas.indices.count { replicas.holds(at: $0) && view.isReachable(replicas[$0]) }
            return copies < replicas.ownerCount
        }
        catchingUpPartitions = control.catchingUpCount
        hasQuorum = control.hasQuorum
        memberCounts = membership.records.reduce(into: [:]) { $0[$1.effectiveState, default: 0] += 1 }

        let unreachable = ring.members.indices.filter { !view.isReachable(MemberIndex($0)) }.map { ring.members[$0] }
        let down: [(member: NamedMember, downtime: Duration)] = unreachable.map {
            (
                NamedMember(name: $0.name, id: $0.id, zone: $0.effectiveZone),
                control.downtime(of: $0.id, at: now) ?? .zero
            )
        }
        unreachableCount = unreachable.count
        downMembers = Array(down.sorted { $0.downtime > $1.downtime }.prefix(Self.memberLimit))
        suspectCount = ring.members.count { control.gossipStatus(of: $0.id) == .suspect }
        gossipHealthScore = control.gossipHealthScore
        clockOffset = control.clockOffset(of: view.own).map { .milliseconds($0) }

        hintRecipientCount = control.hintRecipients.count
        inboundPartitions = inbound.partitionsTotal - inbound.partitionsDone
        inboundBytes = inbound.bytesLeft
        inboundTime = inboundPartitions > 0 ? inbound.remaining : nil
        outboundPartitions = control.outboundPartitions.count
        let status: ClusterStatus = control.status(from: [view.own: statistics], expectsAnswers: false, at: now)
        problems = status.problems ?? []
        ownSite = status.ownSite
        otherSites = Array((status.sites ?? []).filter { $0 != status.ownSite }.prefix(Self.memberLimit))
        reapBlockers = (statistics.reaping?.blockers ?? []).prefix(Self.memberLimit).map {
            NamedMember(name: membership[$0]?.name ?? "", id: $0)
        }
    }
}
