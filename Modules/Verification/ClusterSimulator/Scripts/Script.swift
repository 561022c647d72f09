import Causality
import Coordinator
import Histories
import NodeControl
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines

/// An order of events that random runs rarely meet, written down. The seed only chooses delays and identities, so a
/// script keeps its meaning when the protocol changes.
package enum Script: String, CaseIterable, Sendable {
    /// A coordinator is killed when only its peers have stored a write, and then writes the key again.
    case lostWrite
    /// The same, with a clean stop before it writes again.
    case lostWriteAndCleanStop
    /// A coordinator's disk fails to store a write that its peers have, and it writes the key again.
    case failedCommit
    /// A single node acknowledges writes while syncs fail, and then loses power.
    case failedSync
    /// An owner is down during a write, and nobody reads the key.
    case missedWrite
    /// An owner misses another write while the hint for the first is being delivered (``HandoffScripts``).
    case renewedHint
    /// A new owner reads a stale holder first, and then its disk fails to store the other holder's copy.
    case failedPull
    /// A read finds two stale owners.
    case staleOwners
    /// The only copy of a write is damaged, and the other owners get theirs after its repair has ended.
    case lateCopies
    /// A coordinator is stopped while the other nodes forward writes to it (``StopScript``).
    case orderlyStop
    /// The same, without the time to finish those that it has.
    case hurriedStop
    /// An owner misses a delete, and gets no hint during a round of reaping.
    case missedDelete
    /// A fallback keeps a value during a round.
    case stray
    /// A write arrives after its key was deleted and reaped.
    case lateWrite
    /// A drop arrives after its key was written again.
    case lateDrop
    /// A key is written when only its first owner has dropped its tombstone.
    case earlyDrop
    /// Drops that are not in the index are compacted, and a start reads the whole log (``DropScript``).
    case unindexedDrops
    /// A disk with a value is restored after that was deleted and reaped, and is read during its revalidation.
    case restoredValue
    /// A clone with a value hears of each generation of the round that reaps it.
    case clonedValue
    /// A partition moves while a proposer waits for a promise.
    case movedPromise
    /// A replica is restored while a proposer waits for further promises.
    case restoredPromise
    /// A vote that is only in a message arrives during a round of reaping.
    case lateVote
    /// An owner misses the drop of a record whose vote hides a value.
    case hiddenValue
    /// A node with short generations advances those of a round, and an owner misses its drop.
    case hastyRound
    /// A restored replica has the same old vote as the reader (``HashReadScripts``).
    case forgottenVote
    /// A reader has given up the bytes of a value that has not expired.
    case shrunkenValue
    /// A replica misses the swap of a head that it has just read.
    case missedSwap
    /// Two nodes start with clocks that disagree, and the third stays down (``DegradedScripts``).
    case disputedTime
    /// The nodes restart one after the other, each as soon as the last one is ready.
    case rollingRestart
    /// A disk hangs or is slow, or a link breaks, under requests at every node (``SickMemberDrill``).
    case sickMember
    /// Nodes start on empty directories with `--replace`, and the disks return (``EmptyVolumeDrill``).
    case emptyVolumes
    /// An operator waits for a member that has missed writes (``ReturnDrill``).
    case returningMember
    /// An operator removes all holders of a database (``LostPartitionDrill``).
    case lostPartition
    /// Most members lose records of unknown keys, and an operator accepts that (``UnknownLossScript``).
    case unknownLoss
    /// All members are far from each other, and then only one is (``DistanceDrill``).
    case distance
    /// Clients at several sites share keys, under faults (``SiteDrill``).
    case sites
    /// A site has to keep its local writes, in the way that the seed chooses. One is a cut of an hour (``SiteScript``).
    case localQuorums
    /// Sites meet full disks, wrong clocks and more, in the way that the seed chooses (``SiteTroubleScript``).
    case siteTroubles
    /// Writes of one key overlap at different nodes, in the way that the seed chooses (``RaceScript``).
    case races
    /// A put is replaced while it is under way, in the way that the seed chooses (``ReplacedWriteScript``).
    case replacedWrites
    /// Clients go on with atomic operations while all disks are full.
    case fullDisks
    /// The same, while only the proposer has room.
    case fullReplicas
    /// Workers and deletes empty full disks, while producers keep trying (``DrainDrill``).
    case drainedDisks
    /// The same at the limit on memory.
    case drainedMemory
    /// Clients with default settings write at both sides of a cut between five members (``CutDrill``).
    case cut
    /// Atomic operations write nothing while a consumer waits.
    case idleOperations
    /// A key is deleted and all nodes restart, while a consumer pauses for less than the history (``FeedScript``).
    case shortPause
    /// The same for longer, so that the key is reaped.
    case longPause
    /// All disks are restored to a time before a write that a consumer has got.
    case restoredFeed
    /// A consumer waits while more is written than the journals hold.
    case overflowingJournals
    /// An ordered listing goes through keys of which most have expired.
    case sparseRange
    /// A backup and a restore under faults (``BackupDrill``).
    case backup
    /// The sides of a partition make more siblings than a node accepts, and a restore keeps them (``RestoreScript``).
    case restoredSiblings
    /// A cluster follows an archive under faults, and is promoted (``StandbyDrill``).
    case standby
    /// A follower dies inside a point, and an operator tries a promotion (``StandbyScript``).
    case interruptedPoint
    /// A standby's merges land after their point was given up, or their key was reaped (``StandbyScript``).
    case lateMerge
    /// The archive retires the point from which a standby has begun to apply the latest one (``StandbyScript``).
    case retiredOrigin
    /// The archive's place goes back under a follower, and repeats the numbers of points (``StandbyTroubleScript``).
    case earlierPlace
    /// A follower meets the lasting trouble that the seed chooses (``StandbyTroubleScript``).
    case stalledFollower
    /// The switch to TLS, rotations of the secret, and tokens under faults (``SecurityDrill``).
    case security
    /// A flood of requests on limited machines (``LoadDrill``).
    case load
    /// Groups on an ideal store, with stalls and several runners (``GroupDrill``).
    case groups
    /// A member is away while a group is overwritten many times (``AbsenceDrill``).
    case absence
    /// The owners of a large group restart, and one misses many writes (``LargeGroupDrill``).
    case largeGroup
    /// Two disks are lost while the third member is behind (``LastDiskDrill``).
    case lastDisk
    /// Tables and databases on ideal groups, with stalls and dead coordinators (``TableDrill``).
    case tables
    /// Nodes with different schemas write an item before the fence of a new index arrives (``FenceScript``).
    case lateFence
    /// Nodes with different settings for the number of shards create and use tables (``ShardingScript``).
    case shardSettings
    /// Pages and heads are lost at all owners, and an operator takes the ways out (``LossDrill``).
    case loss
    /// A brief drill for tables, with streams and their readers (``StreamClients``).
    case streams
    /// A stream begins, is read and ends before each step of a write, and loses its fence or log (``StreamScript``).
    case streamRaces
    /// A table with a stream loses pages of a shard, or of the log (``DamagedStream``).
    case streamLoss
    /// Deletes empty a table with a stream on full disks (``DrainDrill``).
    case drainedStream
    /// Records fill the disks, while a trigger stands still (``ReliefScript``).
    case relievedStream
    /// Points fall between the steps of slow transactions (``ArchiveDrill``).
    case snapshots
    /// Two archivers meet the mishap that the seed chooses.
    case archive
    /// An idle cluster is written during a short and two long times without an archiver (``GapScript``).
    case gaps
    /// A cluster with an archive of its own is a standby for a while, and lacks partitions (``PromotedArchiveScript``).
    case promotedArchive
    /// The archive's place loses files, goes back and is locked, while its health is checked (``HealthDrill``).
    case archiveHealth
    /// A node expires values early while it misses writes of their keys (``CacheScript``).
    case earlyExpiry
    /// A cache overflows small disks or indexes, under faults (``CacheDrill``).
    case cache
    /// Copies of a trigger fail and take over from each other (``TriggerScript``).
    case triggers

    /// The seeds with which `toystore-sim scripts` runs the script.
    package var usualSeeds: [UInt64] {
        switch self {
        // The further seeds have a broken link, and a disk that hangs.
        case .sickMember: [1, 2, 3, 4, 5]
        // Each has another trouble.
        case .stalledFollower: [1, 2, 3, 4, 5]
        // The further seeds have a takeover, an earlier logbook, random faults, a backlog and an outage.
        case .archive: [1, 2, 3, 5, 8, 10, 11]
        case .emptyVolumes: [1, 2, 3, 4, 5]
        case .returningMember: Array(1...12)
        // In the last, a cut parts a write's client from its coordinator.
        case .sites: Array(1...10) + [2_497_658_398_088_994]
        case .localQuorums: Array(1...UInt64(SiteScript.Way.allCases.count))
        case .siteTroubles: Array(1...UInt64(SiteTroubleScript.Way.allCases.count))
        case .races: Array(1...UInt64(RaceScript.allCases.count))
        case .replacedWrites: Array(1...UInt64(ReplacedWriteScript.allCases.count))
        default: [1, 2]
        }
    }

    /// Returns the first rule that is broken, if any.
    package func run(seed: UInt64) -> Violation? {
        switch self {
        case .backup: BackupDrill(seed: seed).run()
        case .restoredSiblings: RestoreScript(seed: seed).run()
        case .standby: StandbyDrill.run(seed: seed)
        case .interruptedPoint: StandbySite.run(seed: seed) { try StandbyScript(site: $0).interruptPoints() }
        case .lateMerge: StandbySite.run(seed: seed) { try StandbyScript(site: $0).delayMerges() }
        case .retiredOrigin: StandbySite.run(seed: seed) { try StandbyScript(site: $0).retireOrigin() }
        case .earlierPlace: StandbySite.run(seed: seed) { try StandbyTroubleScript(site: $0).setPlaceBack() }
        case .stalledFollower: StandbySite.run(seed: seed) { try StandbyTroubleScript(site: $0).stall(seed: seed) }
        case .sickMember: SickMemberDrill(seed: seed).run()
        case .emptyVolumes: EmptyVolumeDrill(seed: seed).run()
        case .returningMember: ReturnDrill(seed: seed).run()
        case .lostPartition: LostPartitionDrill(seed: seed).run()
        case .unknownLoss:
            ScriptedCluster(options: options, seed: seed).play(nodes: 3) { cluster throws(Violation) in
                try UnknownLossScript(key: ScriptedKey(in: cluster), seed: seed).run()
            }
        case .distance: DistanceDrill(seed: seed).run()
        case .sites: SiteDrill(seed: seed).run()
        case .localQuorums:
            SiteScript.run(SiteScript.Way.allCases[Int(seed % UInt64(SiteScript.Way.allCases.count))], seed: seed)
        case .siteTroubles:
            SiteTroubleScript.run(
                SiteTroubleScript.Way.allCases[Int(seed % UInt64(SiteTroubleScript.Way.allCases.count))], seed: seed)
        case .drainedDisks: DrainDrill(filling: .disks, seed: seed).run()
        case .drainedMemory: DrainDrill(filling: .memory, seed: seed).run()
        case .security: SecurityDrill(seed: seed).run()
        case .load: LoadDrill(seed: seed).run()
        case .groups: GroupDrill(seed: seed).run()
        case .absence: AbsenceDrill(seed: seed).run()
        case .largeGroup: LargeGroupDrill(seed: seed).run()
        case .lastDisk: LastDiskDrill(seed: seed).run()
        case .tables: TableDrill(seed: seed).run()
        case .lateFence: FenceScript().run()
        case .shardSettings: ShardingScript(seed: seed).run()
        case .loss: LossDrill(seed: seed).run()
        case .streams: TableDrill(hasStreams: true, seed: seed).run(isBrief: true)
        case .streamRaces: StreamScript.run(seed: seed)
        case .streamLoss: LossDrill(hasStream: true, seed: seed).run()
        case .relievedStream: ReliefScript(seed: seed).run()
        case .drainedStream: DrainDrill(filling: .disks, hasStream: true, seed: seed).run()
        case .snapshots: ArchiveDrill(.slowTransactions, seed: seed).run()
        case .archive: ArchiveDrill(seed: seed).run()
        case .gaps: GapScript(seed: seed).run()
        case .promotedArchive: PromotedArchiveScript.run(seed: seed)
        case .archiveHealth: HealthDrill(seed: seed).run()
        case .earlyExpiry: CacheScript(seed: seed).run()
        case .cache: CacheDrill(seed: seed).run()
        case .triggers: TriggerScript(seed: seed).run()
        case .cut: CutDrill(seed: seed).run()
        case .races: RaceScript.run(seed: seed)
        case .replacedWrites: ReplacedWriteScript.run(seed: seed)
        default: ScriptedCluster(options: options, seed: seed).play(nodes: nodeCount, play)
        }
    }

    private var nodeCount: Int {
        switch self {
        case .failedSync: 1
        case .failedPull: 2
        case .stray, .movedPromise: 4
        case .clonedValue, .restoredPromise, .sparseRange: 5
        default: 3
        }
    }

    private var options: WorldOptions {
        let ring = RingConfiguration(partitions: 16, replicas: self == .restoredPromise ? 5 : 3)
        var options = WorldOptions(ring: ring ?? .standard)
        // Comparisons and rounds that the script has not begun would undo what it has arranged.
        (options.repair.period, options.reaping.period) = (nil, nil)
        // Three generations must pass before an exchange of memberships times out.
        if self == .clonedValue { options.reaping.generationTime = .seconds(1) }
        options.feeds.history = FeedScript.history
        if self == .overflowingJournals { options.feeds.journalByteCount = 256 }
        if self == .failedPull { options.bulkBatches = 0 }
        if self == .unindexedDrops { options.indexedDropCount = 0 }
        return options
    }

    private func play(in cluster: ScriptedCluster) throws(Violation) {
        let (writer, key) = (SiblingWriter(of: "scripted", in: cluster), ScriptedKey(in: cluster))
        let (reaping, atomic) = (ReapingScripts(key: key), AtomicScripts(key: key))
        switch self {
        case .lostWrite, .lostWriteAndCleanStop: try loseWrite(of: writer)
        case .failedCommit: try failCommit(of: writer)
        case .failedSync: try failSyncs(of: writer)
        case .missedWrite: try missWrite(of: writer)
        case .renewedHint: try HandoffScripts(key: key).renewHint()
        case .failedPull: try HandoffScripts(key: key).failPull()
        case .lateCopies: try HandoffScripts(key: key).damageOnlyCopy()
        case .staleOwners: try HandoffScripts(key: key).readStaleOwners()
        case .orderlyStop, .hurriedStop: try StopScript(in: cluster).play(isHurried: self == .hurriedStop)
        case .missedDelete: try reaping.missDelete()
        case .stray: try reaping.leaveStray()
        case .lateWrite: try reaping.delayWrite()
        case .lateDrop: try reaping.delayDrop()
        case .earlyDrop: try reaping.writeBetweenDrops()
        case .unindexedDrops: try DropScript(cluster: cluster).run()
        case .restoredValue: try reaping.restoreDeletedValue()
        case .clonedValue: try reaping.cloneDeletedValue()
        case .movedPromise: try atomic.movePromise()
        case .restoredPromise: try atomic.restorePromise()
        case .lateVote: try atomic.delayVote()
        case .hiddenValue: try atomic.uncoverValue()
        case .hastyRound: try atomic.hurryRound()
        case .forgottenVote: try HashReadScripts(key: key).forgetVote()
        case .shrunkenValue: try HashReadScripts(key: key).shrinkValue()
        case .missedSwap: try HashReadScripts(key: ScriptedKey(headOf: "scripted", in: cluster)).missSwap()
        case .disputedTime: try DegradedScripts(key: key).disputeTime()
        case .rollingRestart: try DegradedScripts(key: key).rollRestart()
        case .fullDisks: try DegradedScripts(key: key).fillDisks()
        case .fullReplicas: try DegradedScripts(key: key).fillReplicas()
        case .triggers, .drainedDisks, .drainedMemory, .drainedStream, .relievedStream, .streams, .streamRaces,
            .streamLoss, .races, .replacedWrites:
            break
        case .restoredSiblings: break
        case .cut: break
        case .idleOperations: try FeedScript(key: key).writeNothing()
        case .shortPause, .longPause: try FeedScript(key: key).pause(isLong: self == .longPause)
        case .restoredFeed: try FeedScript(key: key).restoreAll()
        case .overflowingJournals: try FeedScript(key: key).overflowJournals()
        case .sparseRange: try FeedScript(key: key).listAmongExpired()
        case .backup, .sickMember, .security, .load, .groups, .absence, .lastDisk, .tables, .lateFence, .loss,
            .shardSettings, .snapshots, .archive, .gaps, .promotedArchive, .earlyExpiry, .cache, .standby,
            .interruptedPoint, .lateMerge,
            .retiredOrigin, .earlierPlace, .stalledFollower, .archiveHealth, .largeGroup, .distance, .sites,
            .localQuorums, .siteTroubles, .emptyVolumes,
            .returningMember, .lostPartition, .unknownLoss:
            break
        }
    }

    private func loseWrite(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.commitFactor = 100_000
        try writer.write(coordinatedBy: host)
        writer.cluster.world.end(host, by: .kill)
        host.commitFactor = 1
        try writer.cluster.restart(host)
        if self == .lostWriteAndCleanStop {
            try writer.cluster.starting { try host.node?.close() }
            writer.cluster.world.end(host, by: .kill)
            try writer.cluster.restart(host)
        }
        try writer.write(coordinatedBy: host)
    }

    private func failCommit(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.diskFaults.change { $0.failing = 1 }
        try writer.attempt(at: host)
        writer.cluster.run(for: 100)
        host.diskFaults.endAll()
        // Until a commit succeeds, another owner would coordinate, and bring the lost write back.
        try SiblingWriter(of: "other", in: writer.cluster).attempt(at: host)
        writer.cluster.run(for: 1000)
        try writer.write(coordinatedBy: host)
    }

    private func failSyncs(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.diskFaults.change { $0.failingSync = 2 }
        for _ in 0..<4 { try writer.attempt(at: host) }
        host.diskFaults.endAll()
        writer.cluster.world.end(host, by: .powerCut)
        try writer.cluster.restart(host)
        guard writer.isComplete(at: host) else {
            throw Violation(.enoughCopies, "a power failure has lost an acknowledged write")
        }
    }

    private func missWrite(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        let absent = writer.cluster.world.hosts[(host.index + 1) % 3]
        writer.cluster.world.end(absent, by: .kill)
        try writer.write(coordinatedBy: host)
        writer.cluster.run(for: 10_000)
        try writer.cluster.restart(absent)
        guard writer.cluster.run(for: 60_000, until: { writer.isComplete(at: absent) }) else {
            throw Violation(.ownersAreTold, "host \(absent.index) never gets the write that it has missed")
        }
    }
}
