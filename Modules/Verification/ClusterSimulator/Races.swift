import Coordinator
import Histories
import ReplicaSync
import Ring
import StateMachines

/// What a run with ``RunOptions/isRacing`` has of its own: its clients, the delays of its links, and its verdict.
///
/// Without faults, each key has to be one linearizable register, also while a member begins or ceases to count as far.
/// With faults, some links stall, so that keys have two coordinators, and clients replace writes that are under way.
struct Races {
    private static let delayLimit: Int64 = 25 * FaultInjector.millisecond
    /// The links change once in this many seconds, which is enough for a member to count as far.
    private static let period: Int = 35

    private let isHealthy: Bool
    private let hasStalls: Bool
    private let hostCount: Int
    private var generator: SeededGenerator
    private var seconds: Int = 0

    /// Adapts the cluster and the clients that the seed has drawn.
    init(_ run: RunOptions, cluster: inout WorldOptions, load: inout WorkloadOptions) {
        isHealthy = run.areFaultsFixed && run.faults.isEmpty
        hasStalls = run.faults.contains(.clogging)
        hostCount = run.nodes
        generator = SeededGenerator(seed: run.seed ^ 0x4ace_5)
        var racing: WorkloadOptions = WorkloadOptions()
        (racing.clients, racing.keysOfEachKind, racing.unreadKeys) = (0, 0, 0)
        (racing.races.clients, racing.races.keys) = (3 + Int(generator.below(5)), 96)
        (racing.races.isPlain, racing.races.sendsRedisForms) = (isHealthy, isHealthy)
        (racing.hash, racing.isDurable, racing.endsLateWrites) = (load.hash, load.isDurable, true)
        racing.races.isSparse = !isHealthy && generator.chance(1, in: 2)
        if racing.races.isSparse || !isHealthy && generator.chance(1, in: 2) { racing.read = .one }
        load = racing
        (cluster.remoteness, cluster.packetDelay.spread) = ([], 400_000)
        guard isHealthy else { return }
        // A store with a short queue refuses requests in a burst, and short generations interrupt them.
        (cluster.storeLimits, cluster.reaping.generationTime) = (nil, ReapConfiguration().generationTime)
    }

    /// Runs races after a run with the usual clients. They have faults only if the seed has drawn those of that run.
    static func drill(after run: RunOptions) -> Violation? {
        var options: RunOptions = RunOptions(seed: run.seed)
        (options.isRacing, options.nodes, options.tracer) = (
            true, run.seed % 4 < 2 ? 3 : run.sites == 0 ? run.nodes : 5, run.tracer
        )
        if run.areFaultsFixed || run.seed.isMultiple(of: 2) { (options.faults, options.areFaultsFixed) = ([], true) }
        guard var violation = Simulation(options).run().violation else { return nil }
        violation.story.append("the drill alone: \(options.command)")
        return violation
    }

    /// Gives each direction of each link a delay. Either one host is far from the others, or any link may be slow.
    mutating func arrangeLinks(in world: World) {
        let far: Int? = generator.chance(2, in: 3) ? Int(generator.below(UInt64(hostCount))) : nil
        for from in 0..<hostCount {
            for to in 0..<hostCount where to != from {
                let limits: ClosedRange<Int64> =
                    far == nil
                    ? 100_000...Self.delayLimit
                    : far == from || far == to ? Self.delayLimit / 4...Self.delayLimit : 10_000...1_000_000
                let isSlowest: Bool = generator.chance(1, in: 4)
                world.network.delays[World.pair(from, to)] =
                    isSlowest ? limits.upperBound : generator.logUniform(limits)
            }
        }
        world.report("the links get other delays" + (far.map { ", and host \($0) is far" } ?? ""))
    }

    /// Changes the links from time to time. Call it once a second.
    mutating func tick(in world: World) {
        seconds += 1
        if seconds.isMultiple(of: Self.period) { arrangeLinks(in: world) }
        guard hasStalls else { return }
        // A node that does not hear from the first owner chooses another coordinator. If all packets of a coordinator
        // stall, only its own clients can read its writes, and their next ones overtake these.
        let stalled: Int = Int(generator.below(UInt64(hostCount)))
        for to in 0..<hostCount where to != stalled && generator.chance(7, in: 8) {
            let end: Int64 = world.now + generator.logUniform(300 * FaultInjector.millisecond...FaultInjector.second)
            let pair: Int = World.pair(stalled, to)
            world.network.cloggedUntil[pair] = max(world.network.cloggedUntil[pair], end)
        }
    }

    /// Checks that each key of a run without faults was one register.
    func check(_ history: History) -> Violation? {
        guard isHealthy else { return nil }
        return history.keys.lazy.compactMap { RegisterChecker().check($0, history.operations) }.first
    }
}
