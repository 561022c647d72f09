import StateMachines
import VirtualDisk

/// Injects faults into a world: each class at its rate, each fault with a random victim and duration.
struct FaultInjector {
    let options: FaultOptions
    /// The requested duration of the part with faults, in nanoseconds.
    let requestedLength: Int64
    /// The actual duration: a long partition or pause extends it.
    var length: Int64
    /// The faults that are left out.
    let omissions: Omissions
    /// The only host whose disk may lose durable data, so that one good copy of everything remains elsewhere.
    let lossyHost: Int
    /// The maximum number of hosts, including those that join.
    let hostLimit: Int
    /// The number of hosts at the beginning.
    let initialHosts: Int
    /// The random numbers of the current fault or remedy. Each has its own generator.
    var generator: SeededGenerator
    private let seed: UInt64
    /// The number of faults of each class so far, including those that were left out.
    private var counts = [Int](repeating: 0, count: FaultKind.allCases.count)
    /// Whether the disk of ``lossyHost`` has, or may have, lost durable data.
    var hasLostDisk = false
    /// Whether a member was removed whose machine was still in use.
    var hasRemovedRunningMember = false
    /// The number of those that ended before they had handed over their copies.
    var abandonedDisks = 0
    /// The number of disks whose copies may not count.
    var disksLost: Int { max((hasLostDisk ? 1 : 0) + abandonedDisks, hasRemovedRunningMember ? 1 : 0) }
    /// Whether there was a *lapse* (see the page of `Histories`): a node has forgotten durable data and continues to
    /// answer. The loss of a whole disk does not count.
    var hasLapse = false
    /// Whether there was a *loss*: copies were lost without any node reporting it, so that reads may miss acknowledged
    /// writes.
    var hasLostCopies: Bool = false
    /// Whether the lossy disk has been replaced.
    var isLossyDiskReplaced = false
    /// Images of the lossy disk, with the identity that it had.
    var backups: [(id: NodeID, disk: VirtualFileSystem, isDamaged: Bool)] = []
    var hasUnreadableSectors = false
    /// Whether the disk that has them is to be replaced.
    var isBadDiskGivenUp = false
    var hasLongPartition = false
    var hasLongPause = false
    /// Whether faults are left out for now, in the middle of a partition of days.
    var isResting = false
    /// Members that an operator still has to remove.
    var removals: [NodeID] = []
    /// Members that an operator has told to leave, until they have left or stay.
    var departures: [Departure] = []
    var isOver = false

    static let millisecond: Int64 = 1_000_000
    static let second: Int64 = 1_000_000_000

    init(_ options: FaultOptions, length: Int64, hosts: Int, omissions: Omissions = Omissions(), seed: UInt64) {
        self.options = options
        self.length = length
        requestedLength = length
        self.omissions = omissions
        self.seed = seed
        generator = SeededGenerator(seed: seed)
        lossyHost = Int(generator.below(UInt64(hosts)))
        initialHosts = hosts
        hostLimit = min(hosts + 2, World.hostLimit)
    }

    /// The classes that are on, and the number of faults of each.
    var parts: [(source: Omissions.Source, count: Int)] {
        options.kinds.map { kind in (.fault(kind), kind.isPerPacket ? 1 : counts[Self.index(of: kind)]) }
    }

    private static func index(of kind: FaultKind) -> Int { FaultKind.allCases.firstIndex(of: kind) ?? 0 }

    /// Seeds the random numbers of one fault or remedy, so that they do not depend on those of others.
    mutating func beginDraws(_ name: UInt64, _ number: UInt64) {
        generator = SeededGenerator(seed: seed ^ name &+ number &* 0x9e37_79b9_7f4a_7c15)
    }

    mutating func beginDraws(for host: SimulatedHost) {
        beginDraws(UInt64(host.index) << 32, UInt64(host.life))
    }

    /// Starts the faults.
    mutating func begin(in world: World) {
        func threshold(_ kind: FaultKind) -> UInt64 {
            omissions.contains(0, of: .fault(kind)) ? 0 : NetworkConditions.threshold(options[kind])
        }
        world.network.conditions.packetLoss = threshold(.packetLoss)
        world.network.conditions.duplication = threshold(.duplication)
        world.network.conditions.replay = threshold(.replay)
        world.network.conditions.reordering = threshold(.reordering)
        world.network.conditions.corruption = threshold(.corruption)
        world.network.conditions.lateControl = threshold(.lateControl)
        world.network.conditions.delay = threshold(.delay)
        for kind in options.kinds where !kind.isPerPacket {
            beginDraws(kind.seed, .max)
            scheduleNext(kind, in: world)
        }
    }

    /// Schedules the next fault of a class, and injects one unless it is left out.
    mutating func inject(_ kind: FaultKind, in world: World) {
        guard !isOver else { return }
        let number = counts[Self.index(of: kind)]
        counts[Self.index(of: kind)] += 1
        beginDraws(kind.seed, UInt64(number))
        scheduleNext(kind, in: world)
        guard !isResting, !omissions.contains(number, of: .fault(kind)) else { return }
        switch kind {
        case .packetLoss, .duplication, .replay, .reordering, .delay, .corruption, .lateControl: break
        case .clogging, .disconnection, .halfOpen: injectOnPair(kind, in: world)
        case .stalledControl: stallControl(world)
        case .partition: partition(world, for: draw(10 * Self.millisecond...max(requestedLength / 2, Self.second)))
        case .longPartition: partitionForLong(world)
        case .blockedDatagrams: blockDatagrams(world)
        case .kill, .powerCut, .massRestart: crash(kind, in: world)
        case .pause, .slowness, .clock: disturb(kind, in: world)
        case .move: move(world)
        case .longPause: pauseForLong(world)
        case .slowDisk, .diskError, .failedSync, .failedRead, .fullDisk: disturbDisk(kind, in: world)
        case .lyingSync, .rot, .lostDisk, .misdirectedWrite, .unreadable: loseData(kind, in: world)
        case .restoredBackup: backUp(world)
        case .clone: clone(world)
        case .overload: overload(world)
        case .join: join(world)
        case .weight: changeWeight(world)
        case .zone: changeZone(world)
        case .admit: admit(world)
        case .leave: leave(world)
        case .replace: replace(world)
        case .removeDead, .evict: failForGood(kind, in: world)
        case .twoOperators: letOperatorsCompete(world)
        case .twoRemovals: removeOnBothSides(world)
        case .turnover: join(world, afterShortLived: 64 + Int(generator.below(137)))
        }
    }

    private mutating func scheduleNext(_ kind: FaultKind, in world: World) {
        let mean = options[kind] * Double(Self.second)
        world.after(Int64(generator.unit() * 2 * mean), .fault(kind))
    }

    mutating func draw(_ range: ClosedRange<Int64>) -> Int64 {
        generator.logUniform(range)
    }

    /// Returns a random host with a running node.
    mutating func randomRunningHost(_ world: World) -> SimulatedHost? {
        let running = world.running
        return running.isEmpty ? nil : world.hosts[running[Int(generator.below(UInt64(running.count)))]]
    }
}
