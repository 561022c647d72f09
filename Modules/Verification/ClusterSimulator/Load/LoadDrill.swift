import Histories
import Ring
import StateMachines

/// Gives a cluster of limited machines the load that reaches its peak, and then many times that. A polite client runs
/// beside both.
struct LoadDrill {
    enum Flood: CaseIterable {
        case smallValues, largeValues, pipelines, hotKey
        /// Four tokens, with 1, 2, 3 and 4 tenths of the connections.
        case tokens
        /// Not an overload: the processors have room, and requests wait for the network.
        case distantReplicas
    }

    private struct Phase {
        let greedy: [LoadedCluster.Tally]
        let polite: LoadedCluster.Tally
        /// The acknowledgements for each tally while the load lasted, and the nanoseconds of all processors.
        let counts: [Int]
        let busyTime: Int64

        var count: Int { counts.reduce(0, +) }
        var goodput: Double { Double(count) * 1e9 / Double(busyTime) }
    }

    private static let polite: LoadedCluster.Habit = LoadedCluster.Habit(pause: 20_000_000)

    private let seed: UInt64
    private let flood: Flood
    private let tracer: ((String) -> Void)?

    init(seed: UInt64, tracer: ((String) -> Void)? = nil) {
        self.seed = seed
        self.tracer = tracer
        flood = Flood.allCases[Int(seed % UInt64(Flood.allCases.count))]
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        (options.shards, options.hasClientDelay) = (1, false)
        if flood == .distantReplicas { options.packetDelay = (60_000_000, 5_000_000) }
        let scripted = ScriptedCluster(options: options, seed: seed ^ 0x10ad)
        scripted.world.trace.printer = tracer
        do {
            try scripted.start(nodes: 3)
            let event: Int64 = flood == .distantReplicas ? 5_000 : scripted.world.logUniform(100_000...150_000)
            try play(in: LoadedCluster(scripted.world, costs: (event, 100, scripted.world.logUniform(5...50))))
            return nil
        } catch {
            var violation: Violation = error
            violation.story = scripted.story
            return violation
        }
    }

    /// The nanoseconds for which the machine of the greedy clients stalls during the flood.
    private var stall: Int64 {
        let isEvenDrill: Bool = (seed / UInt64(Flood.allCases.count)).isMultiple(of: 2)
        return isEvenDrill || flood != .smallValues && flood != .hotKey ? 0 : 150_000_000
    }

    /// The habit of the greedy connections, and how many of them reach the peak.
    private var load: (habit: LoadedCluster.Habit, peak: Int) {
        switch flood {
        case .smallValues, .tokens, .distantReplicas: (LoadedCluster.Habit(), 90)
        case .largeValues: (LoadedCluster.Habit(valueBytes: 128 << 10), 6)
        case .pipelines: (LoadedCluster.Habit(depth: 16), 6)
        case .hotKey: (LoadedCluster.Habit(keyCount: 1), 60)
        }
    }

    private func play(in cluster: LoadedCluster) throws(Violation) {
        let idle: Phase = phase(of: 0, for: 500, in: cluster)
        let peak: Phase = phase(of: load.peak, for: 2000, in: cluster)
        // Some floods are so large that requests have to be refused.
        let factor: Int = flood == .distantReplicas || cluster.world.generator.chance(1, in: 2) ? 10 : 60
        let over: Phase = phase(of: factor * load.peak, for: 4000, stalling: stall, in: cluster)
        let after: Phase = phase(of: 0, for: 500, in: cluster)

        func require(_ holds: Bool, _ rule: Invariant, _ what: String) throws(Violation) {
            cluster.world.report("\(flood), \(factor) times the peak: \(what)")
            guard holds else { throw Violation(rule, "with \(flood) at \(factor) times the peak, \(what)") }
        }
        let failed: Int = over.greedy.reduce(0) { $0 + $1.failed }
        try require(failed * 100 <= over.count, .goodputHolds, "\(failed) puts fail and \(over.count) succeed")
        try require(
            over.goodput >= 0.7 * peak.goodput, .goodputHolds,
            "\(Int(over.goodput)) puts succeed for each second of the processors, and \(Int(peak.goodput)) at the peak")
        // The flood lasts twice as long.
        try require(
            over.count * 10 >= 7 * 2 * peak.count * (flood == .distantReplicas ? factor : 1), .goodputHolds,
            "\(over.count / 4) puts succeed in a second, and \(peak.count / 2) at the peak")
        let (slow, usual) = (over.polite.p99, peak.polite.p99)
        try require(
            over.polite.refused + over.polite.failed == 0 && slow <= 2 * usual, .politeClientsAreServed,
            "\(over.polite.refused + over.polite.failed) polite puts fail, and their p99 is \(slow / 1000) µs, "
                + "after \(usual / 1000) µs at the peak")
        let share: Int = over.count / over.counts.count
        try require(
            over.counts.allSatisfy { abs($0 - share) * 10 <= share }, .tokensShareEqually,
            "the principals get \(over.counts) puts")
        try require(
            after.polite.p99 <= 2 * idle.polite.p99 && !cluster.hasSuspected, .overloadEnds,
            "\(cluster.hasSuspected ? "a" : "no") member is suspected, and afterwards a put takes "
                + "\(after.polite.p99 / 1000) µs, after \(idle.polite.p99 / 1000) µs before")
    }

    /// Runs a load beside a polite client for each node, and then waits 5 s.
    private func phase(
        of connections: Int, for milliseconds: Int64, stalling stall: Int64 = 0, in cluster: LoadedCluster
    ) -> Phase {
        // Until it has paused six times, a connection cannot be told from the new ones of the flood.
        let early: LoadedCluster.Tally? = stall > 0 ? cluster.connect(3, Self.polite) : nil
        cluster.run(for: stall > 0 ? 500 : 0)
        let tenths: [Int] = flood == .tokens ? [1, 2, 3, 4] : [10]
        let greedy: [LoadedCluster.Tally] = tenths.enumerated().map { principal, tenths in
            var habit: LoadedCluster.Habit = load.habit
            (habit.principal, habit.stall) = (UInt64(principal), stall)
            return cluster.connect(connections * tenths / 10, habit)
        }
        // The window takes a moment to follow a step.
        cluster.run(for: connections > 0 ? 1000 : 0)
        let (before, began) = (greedy.map(\.latencies.count), cluster.busyTime)
        let polite: LoadedCluster.Tally = early ?? cluster.connect(3, Self.polite)
        polite.latencies = []
        cluster.run(for: milliseconds)
        let counts: [Int] = zip(greedy, before).map { $0.latencies.count - $1 }
        let phase = Phase(greedy: greedy, polite: polite, counts: counts, busyTime: cluster.busyTime - began)
        cluster.endLoad()
        cluster.run(for: 5000)
        return phase
    }
}

extension LoadedCluster.Tally {
    fileprivate var p99: Int64 { latencies.isEmpty ? .max / 2 : latencies.sorted()[latencies.count * 99 / 100] }
}
