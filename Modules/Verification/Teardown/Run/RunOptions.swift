import Coordinator
import Histories
import StateMachines

/// The options of a run: the seed, and what is not drawn from the seed.
public struct RunOptions: Equatable, Sendable {
    /// The seed of the requests and the faults. The order of events in a cluster of real processes differs from run to
    /// run, so the same seed draws the same clients and faults, but need not break the same rule.
    public var seed: UInt64
    /// The number of nodes at the beginning, within ``nodeCounts``.
    public var nodes = 5
    /// The seconds with faults. The start of the cluster, the recovery and the final reads take about a minute more.
    public var seconds = 60
    /// The classes of faults to inject; `nil` if the seed chooses among those that the system is meant to survive.
    public var faults: [FaultKind]?
    /// Changes to the members in place of the ``faults``.
    public var schedule: MemberSchedule?
    /// The faults that are left out.
    public var omissions = FaultOmissions()
    /// The command that makes the same run again, for reports; empty if there is none.
    public var command = ""
    /// Whether further clients send atomic operations, which only Toystore has.
    package var isAtomic = false
    /// What further clients do at Toystore's atomic Redis port and on its tables. No workload occurs twice.
    package var redisWorkloads: [RedisWorkload] = []
    /// The sites, if the nodes are at several and the clients use local quorums.
    package var sites: SiteLayout?

    /// Whether nodes stop waiting for a holder that is down, as they do by default, and trust their own disks. In runs
    /// with an odd seed, and atomic operations or Redis workloads, they never do.
    package var trustsDisks: Bool { (!isAtomic && redisWorkloads.isEmpty) || seed.isMultiple(of: 2) }

    /// The possible numbers of nodes: the rules assume three copies.
    public static let nodeCounts = 3...12
    /// The longest run in seconds: a day.
    public static let longest = 86_400

    /// Creates the default options for a seed.
    public init(seed: UInt64) {
        self.seed = seed
    }

    /// Draws what the clients do.
    ///
    /// The number of keys grows with the length of the run, because the check of a response takes time in proportion to
    /// the writes of its key, and each write keeps the set of those that its client had seen.
    func workload(for uses: Set<KeyUse>) -> WorkloadOptions {
        var generator = SeededGenerator(seed: seed ^ 0x7ea2_d0a1)
        var load = WorkloadOptions()
        load.models = [(KeyUse.register, KeyModel.register), (.set, .set), (.singleWriter, .singleWriter)]
            .filter { uses.contains($0.0) }.map(\.1)
        load.keysOfEachKind = 4 + Int(generator.below(8)) + seconds / 10
        load.unreadKeys = uses.contains(.unread) ? 96 : 0
        load.clients = load.models.isEmpty && load.unreadKeys == 0 ? 0 : 12 + Int(generator.below(9))
        load.pause = 100_000_000 << Int64(generator.below(2))
        load.sloppy = generator.chance(3, in: 4)
        switch generator.below(8) {
        case 0: (load.read, load.write) = (.one, .one)
        case 1: (load.read, load.write) = (.one, .all)
        case 2: (load.read, load.write) = (.all, .one)
        default: break
        }
        switch generator.below(4) {
        case 0: load.strictRead = .all
        case 1: (load.strictRead, load.strictWrite) = (.one, .all)
        default: break
        }
        load.largeValueRarity = generator.chance(1, in: 4) ? 16 : 0
        load.expiryRarity = generator.chance(1, in: 2) ? 6 : 0
        load.hasShortLives = generator.chance(1, in: 4)
        load.hotness = generator.chance(1, in: 4) ? 4 : 1
        load.hasConditions = generator.chance(1, in: 4)
        let hasSessions = generator.chance(1, in: 2) || load.clients == 0
        let sessionKeys = 2 + Int(generator.below(4))
        if uses.contains(.session), hasSessions {
            load.sessionClients = 2
            load.sessionKeys = min(sessionKeys + seconds / 60, 16)
        }
        schedule?.adjust(&load)
        sites?.adjust(&load)
        return load
    }
}
