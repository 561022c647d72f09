import Gossip
import StateMachines

/// Measures the claims of the SWIM paper (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style
/// Process Group Membership Protocol", DSN 2002): the time to the first probe of a failed member, the load, and the
/// longest gap between probes.
package struct SwimExperiment: Sendable {
    /// How soon a member is probed after a given moment, in periods, rounded up.
    package struct Detection: Sendable {
        /// The number of members in the group.
        package let members: Int
        /// The number of measurements.
        package let samples: Int
        /// The mean of the measurements.
        package let mean: Double
        /// The standard error of the mean.
        package let standardError: Double
        /// The longest time between two probes of the same target by the same member, in periods; `nil` if the group is
        /// too large to measure it.
        package let longestGap: Double?
    }

    /// The rate at which a member sends.
    package struct Load: Sendable {
        /// The number of members in the group.
        package let members: Int
        /// Datagrams per member and second, and their bytes without the headers of UDP and IP.
        package let datagrams, bytes: Double
    }

    /// The seconds from a crash to the first suspicion, to the first verdict and to the last verdict.
    package struct Crash: Sendable {
        /// The number of members in the group.
        package let members: Int
        /// The means over several crashes.
        package let suspicion, firstVerdict, lastVerdict: Double
    }

    /// The size of the largest group for which gaps are measured. Larger ones would take too long.
    private static let gapLimit = 200

    private let seed: UInt64

    /// Creates an experiment. The seed determines all results.
    package init(seed: UInt64 = 1) {
        self.seed = seed
    }

    private func world(_ count: Int, _ configuration: GossipConfiguration) -> GossipWorld {
        var world = GossipWorld(count, configuration: configuration, seed: seed &* 1_000_003 &+ UInt64(count))
        world.run(for: .seconds(20))
        world.resetCounters()
        return world
    }

    /// Measures how soon each member is probed after several moments: a failure at that moment would be noticed then.
    /// In small groups, also measures how long any member takes to probe the same target again, over four rounds of
    /// probes.
    package func detection(members count: Int, samples: Int) -> Detection {
        var world = world(count, .swim)
        world.isRecordingProbes = true
        var periods: [Double] = []
        var latest = [Int64](repeating: -1, count: count <= Self.gapLimit ? count * count : 0)
        var longestGap: Int64 = 0
        // Long enough to make the measurements independent.
        let pause = 12
        var first = [Int64?](repeating: nil, count: count)
        let enough = (samples + count - 1) / count
        let rounds = count <= Self.gapLimit ? max(enough, 4 * count / pause + 1) : enough
        for _ in 0..<rounds {
            let start = world.now
            world.run(for: .seconds(pause))
            for index in first.indices {
                first[index] = nil
            }
            for probe in world.probes {
                first[probe.target] = first[probe.target] ?? probe.time - start
                let pair = probe.prober * count + probe.target
                guard pair < latest.count else { continue }
                if latest[pair] >= 0 {
                    longestGap = max(longestGap, probe.time - latest[pair])
                }
                latest[pair] = probe.time
            }
            world.resetCounters()
            periods += first.map { ((Double($0 ?? Int64(pause) * 1_000_000_000)) / 1e9).rounded(.up) }
        }
        return Detection(
            members: count, samples: periods.count, mean: periods.mean, standardError: periods.standardError,
            longestGap: latest.isEmpty ? nil : Double(longestGap) / 1e9)
    }

    /// Counts what members send in a minute, while all are running or after one has crashed.
    package func load(members count: Int, _ configuration: GossipConfiguration, isOneDead: Bool = false) -> Load {
        var world = world(count, configuration)
        world.isCountingBytes = true
        if isOneDead {
            world.crash(count / 2)
        }
        world.run(for: .seconds(60))
        let scale = Double(60 * (isOneDead ? count - 1 : count))
        return Load(
            members: count, datagrams: Double(world.datagramCount) / scale, bytes: Double(world.byteCount) / scale)
    }

    /// Crashes one member after another, and measures how soon the others notice.
    package func crashes(members count: Int, _ configuration: GossipConfiguration, crashes: Int) -> Crash {
        var world = world(count, configuration)
        var times: [[Double]] = [[], [], []]
        for victim in 0..<crashes {
            let start = world.now
            world.resetCounters()
            world.crash(victim)
            world.run(for: .milliseconds(60_000 + 137 * victim))
            let verdicts = world.verdicts.filter { $0.subject == victim }
            let moments = [
                world.suspicions.first { $0.subject == victim }?.time, verdicts.first?.time, verdicts.last?.time,
            ]
            for (index, moment) in moments.enumerated() {
                times[index].append(moment.map { Double($0 - start) / 1e9 } ?? .infinity)
            }
        }
        return Crash(
            members: count, suspicion: times[0].mean, firstVerdict: times[1].mean, lastVerdict: times[2].mean)
    }
}
