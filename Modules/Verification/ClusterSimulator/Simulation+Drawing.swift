import Coordinator
import Hashing
import Histories
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The options of the cluster and of its clients, which a run draws from its seed.
///
/// `generator` is that of the run, and its draws must keep their order. One more of them would change all later ones,
/// and so the meaning of every seed. Therefore options that were added later have generators of their own, each with
/// an arbitrary constant.
extension Simulation {
    /// Draws the cluster: its ring, its zones, the speed of its network and disks, and the limits of its nodes.
    static func drawCluster(for run: RunOptions, using generator: inout SeededGenerator) -> WorldOptions {
        let ring = RingConfiguration(partitions: 16 << Int(generator.below(3)), replicas: 3) ?? .standard
        var cluster = WorldOptions(ring: ring)
        cluster.zones = generator.chance(1, in: 2) ? 3 : 0
        cluster.shards = 1 + Int(generator.below(3))
        cluster.packetDelay.spread = generator.chance(1, in: 4) ? 20_000_000 : 400_000
        cluster.commitDelay.spread = generator.chance(1, in: 4) ? 30_000_000 : 900_000
        cluster.isHedging = run.seed % 4 != 0
        if run.seed % 7 == 3 { cluster.remoteness = [0, 10_000_000] }
        cluster.drawBatches(seed: run.seed)
        cluster.drawTaskTimes(seed: run.seed)
        cluster.drawMaintenance(seed: run.seed)
        cluster.drawPlacement(seed: run.seed)
        // No client reads pages in the end, so only anti-entropy makes their copies equal.
        cluster.drawRepair(seed: run.seed, isNeeded: run.hasGroups)
        cluster.drawReaping(seed: run.seed)
        if !run.isReaping { cluster.reaping.period = nil }
        if run.isAtomic { cluster.drawForAtomicOperations(seed: run.seed) }
        if run.hasGroups {
            // Pages leave too many tombstones for rounds of a few.
            cluster.reaping.roundLimit = max(cluster.reaping.roundLimit, 256)
        }
        if run.hasFeeds || run.hasArchive { cluster.drawFeeds(seed: run.seed) }
        // The history has to outlast the making of a point.
        if run.hasArchive { cluster.feeds.history *= 4 }
        return cluster
    }

    /// Returns the main options that were drawn, for the report.
    static func describe(_ cluster: WorldOptions, _ load: WorkloadOptions) -> String {
        "partitions \(cluster.ring.partitions), zones \(cluster.zones), shards \(cluster.shards), "
            + (cluster.sites?.home.map { "local quorums at site \($0), " } ?? "")
            + "bulk copies \(cluster.bulkBatches > 0 ? "on" : "off"), "
            + "durability \(cluster.durability == .sync ? "sync" : "interval (kills in place of power cuts)"), "
            + "clients \(load.clients), R \(load.read), W \(load.write)"
    }

    /// Draws the clients: how many there are, how often they send requests, and which ones.
    static func drawClients(
        of cluster: WorldOptions, seed: UInt64, using generator: inout SeededGenerator
    ) -> WorkloadOptions {
        var load = WorkloadOptions()
        load.endsLateWrites = true
        load.hash = cluster.ring.hash
        load.isDurable = cluster.durability == .sync
        load.clients = 4 + Int(generator.below(9))
        load.keysOfEachKind = 2 + Int(generator.below(8))
        load.sloppy = generator.chance(3, in: 4)
        switch generator.below(8) {
        case 0: (load.read, load.write) = (.one, .one)
        case 1: (load.read, load.write) = (.one, .all)
        case 2: (load.read, load.write) = (.all, .one)
        default: break
        }
        load.pause = 400_000_000 << Int64(generator.below(6))
        load.largeValueRarity = generator.chance(1, in: 4) ? 8 : 0
        load.expiryRarity = generator.chance(1, in: 2) ? 6 : 0
        load.hotness = generator.chance(1, in: 4) ? 4 : 1
        load.drawStrictQuorums(seed: seed)
        load.drawSessions(seed: seed)
        load.drawValues(seed: seed)
        load.drawSweeps(seed: seed)
        if cluster.reaping.period != nil {
            // With fewer keys, deletes more often meet an older value.
            (load.hasLastingDeletes, load.unreadKeys) = (true, load.unreadKeys >> Int(seed % 5))
        }
        return load
    }
}

extension WorldOptions {
    /// Draws how much a transfer moves at once, and the maximum number of siblings.
    fileprivate mutating func drawBatches(seed: UInt64) {
        var transfers = SeededGenerator(seed: seed ^ 0x7e5_f1ee)
        if transfers.chance(1, in: 2) {
            transfer = (64 << Int(transfers.below(8)), 1 << Int(transfers.below(6)))
        }
        // A bulk copy leaves little to the pulls, and would hide their mistakes.
        var copies = SeededGenerator(seed: seed ^ 0xb01c)
        bulkBatches = [0, 0, 0, 2, bulkBatches, bulkBatches][Int(copies.below(6))]
        var limits = SeededGenerator(seed: seed ^ 0x51b_1195)
        if limits.chance(1, in: 4) {
            siblingLimit = 8 << Int(limits.below(3))
        }
    }

    /// Draws whether tasks within a node take time, and how many operations can wait for its store.
    fileprivate mutating func drawTaskTimes(seed: UInt64) {
        var asynchrony = SeededGenerator(seed: seed ^ 0x1a_717d)
        guard asynchrony.chance(3, in: 4) else { return }
        isAsynchronous = true
        slowReadRarity = asynchrony.chance(1, in: 2) ? 4 << asynchrony.below(8) : 0
        if asynchrony.chance(1, in: 2) {
            storeLimits = (16 << Int(asynchrony.below(8)), 1 << Int(asynchrony.below(8)))
        }
    }

    /// Draws how often a store writes checkpoints, compacts and syncs.
    fileprivate mutating func drawMaintenance(seed: UInt64) {
        var maintenance = SeededGenerator(seed: seed ^ 0xc4ec_7901)
        if maintenance.chance(1, in: 2) {
            self.maintenance = (1 << Int(10 + maintenance.below(9)), 1 << Int(12 + maintenance.below(6)))
        }
        if maintenance.chance(1, in: 8) {
            durability = .interval
        }
        if maintenance.chance(1, in: 2) { indexedDropCount = Int(maintenance.below(4)) }
    }

    /// Draws the pace of anti-entropy. Half of the runs have none, because it would hide bugs of hints and transfers.
    fileprivate mutating func drawRepair(seed: UInt64, isNeeded: Bool) {
        var pace = SeededGenerator(seed: seed ^ 0xae_1b17)
        (repair.period, repair.scrubPeriod) = (nil, nil)
        guard pace.chance(1, in: 2) || isNeeded else { return }
        repair.period = .seconds(4 << pace.below(3))
        repair.scrubPeriod = pace.chance(1, in: 2) ? .seconds(30 << pace.below(3)) : nil
        repair.settlingTime = .milliseconds(1 << pace.below(8))
        repair.concurrency = 1 + Int(pace.below(4))
        repair.cellLimit = 1 << Int(pace.below(12))
        (repair.batchBytes, repair.scanLimit) = transfer
    }

    /// Draws the pace of reaping. It is far higher than in production, so that rounds fit between faults, and copies
    /// are under way for longer than a generation.
    fileprivate mutating func drawReaping(seed: UInt64) {
        var pace = SeededGenerator(seed: seed ^ 0x4ea9_e4)
        reaping.period = .milliseconds(500 << pace.below(4))
        reaping.generationTime = .milliseconds(25 << pace.below(6))
        reaping.requestTimeout = .seconds(2 << pace.below(3))
        reaping.roundLimit = 1 << Int(pace.below(10))
        reaping.batchLimit = 1 << Int(pace.below(4))
        reaping.scanLimit = max(transfer.listing, 4)
        reaping.leastAge = .zero
    }

    /// Draws a history that pauses exceed, and a journal that overflows.
    fileprivate mutating func drawFeeds(seed: UInt64) {
        var limits = SeededGenerator(seed: seed ^ 0xfee_d1)
        feeds.history = .seconds(2 << limits.below(4))
        feeds.journalByteCount = 256 << Int(limits.below(10))
        feeds.checkLimit = 1 + Int(limits.below(3))
    }

    /// Whether generations last as long as in production.
    var hasLongGenerations: Bool { reaping.generationTime >= .seconds(3) }

    /// Lets replicas wait for all holders and tombstones reach their age, and gives half of the runs long generations.
    fileprivate mutating func drawForAtomicOperations(seed: UInt64) {
        trustsDisks = false
        reaping.leastAge = ReapConfiguration().leastAge
        var pace = SeededGenerator(seed: seed ^ 0x10_96e4)
        if pace.chance(1, in: 2) { reaping.generationTime = .seconds(3) }
    }

    /// Draws the hash function, the maximum number of hints, and the placement.
    fileprivate mutating func drawPlacement(seed: UInt64) {
        var placement = SeededGenerator(seed: seed ^ 0x3d5_4a54)
        if placement.chance(1, in: 8) {
            ring = ring.with(hash: .md5)
        }
        if placement.chance(1, in: 4) { hintLimit = Int(placement.below(21)) }
        balancesTables = placement.chance(1, in: 2)
    }
}

extension WorkloadOptions {
    /// Draws R and W of strict requests. In a quarter of the runs, reads ask all owners; in another quarter, writes
    /// wait for all of them.
    fileprivate mutating func drawStrictQuorums(seed: UInt64) {
        var strict = SeededGenerator(seed: seed ^ 0x51f1_5eed)
        switch strict.below(4) {
        case 0: strictRead = .all
        case 1: (strictRead, strictWrite) = (.one, .all)
        default: break
        }
    }

    /// Draws the session clients, which a third of the runs have.
    fileprivate mutating func drawSessions(seed: UInt64) {
        var sessions = SeededGenerator(seed: seed ^ 0x7a1c_e55e)
        if sessions.chance(1, in: 3) {
            sessionClients = 2 + Int(sessions.below(3))
            sessionKeys = 2 + Int(sessions.below(4))
        }
    }

    /// Draws the sweeping client, which a quarter of the runs have.
    fileprivate mutating func drawSweeps(seed: UInt64) {
        var sweeps = SeededGenerator(seed: seed ^ 0x5_3ee9)
        if sweeps.chance(1, in: 4) { sweptKeys = 8 }
    }

    /// Draws whether some writes have preconditions, and whether many values expire after a few seconds. Each is true
    /// in a quarter of the runs.
    fileprivate mutating func drawValues(seed: UInt64) {
        var conditions = SeededGenerator(seed: seed ^ 0xc0_4d17)
        hasConditions = conditions.chance(1, in: 4)
        var lifetimes = SeededGenerator(seed: seed ^ 0x11_fe5)
        hasShortLives = lifetimes.chance(1, in: 4)
    }
}
