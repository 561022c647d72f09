import StateMachines

/// The faults of a run, drawn from its seed before it begins.
///
/// Each class is on in half of the runs, and those that lose data in a quarter. Its mean time between two faults is
/// drawn from a range on a logarithmic scale. Each class and each fault has random numbers of its own, so that leaving
/// one out does not change the others. Faults of different classes happen at the same time.
///
/// All faults are over at the end of the plan, so that what follows is a quiet phase of recovery. At most one disk of a
/// run loses data, and at most one clock is wrong: if most clocks were wrong, no node could know the right time.
struct FaultPlan: Equatable, Sendable {
    /// The faults, in the order in which they begin.
    private(set) var faults: [PlannedFault] = []
    /// The only host whose disk may lose data.
    let lossyHost: Int
    /// The only host whose clock may be wrong.
    let wrongClockHost: Int
    /// The only host whose disk may be full. It is not the lossy one, because its data is moved to a small disk.
    let smallDiskHost: Int
    /// How many hosts may join during the run. Their numbers follow those of the first ones.
    private let laterHosts: Int

    private static let leastGap: Int64 = 50_000_000

    /// Draws the faults of a run.
    ///
    /// - Parameters:
    ///   - hosts: The number of hosts at the beginning.
    ///   - laterHosts: How many hosts may join later.
    ///   - length: The time in which faults happen, in nanoseconds.
    ///   - kinds: The classes of faults, each of which is on; `nil` if the seed chooses among `supported`.
    ///   - supported: The classes that the system is meant to survive.
    ///   - capabilities: What the network is capable of.
    ///   - isOmitted: Whether to leave out the fault with this number and class.
    init(
        seed: UInt64, hosts: Int, laterHosts: Int = FaultKind.join.limit, length: Int64, kinds: [FaultKind]? = nil,
        among supported: Set<FaultKind> = Set(FaultKind.allCases),
        on capabilities: Set<LinkCapability> = Set(LinkCapability.allCases),
        omitting isOmitted: (_ number: Int, _ kind: FaultKind) -> Bool = { _, _ in false }
    ) {
        self.laterHosts = laterHosts
        var whole = SeededGenerator(seed: seed)
        lossyHost = Int(whole.below(UInt64(hosts)))
        wrongClockHost = (lossyHost + 1) % max(hosts, 1)
        smallDiskHost = (lossyHost + 2) % max(hosts, 1)
        // Some rules hold only if no disk loses data, so half of the runs have none of those classes. With fewer than
        // three hosts, the loss of one disk could lose a write.
        let losesData = (whole.chance(1, in: 2) || kinds != nil) && hosts > 2
        for kind in FaultKind.allCases {
            var generator = SeededGenerator(seed: seed ^ kind.seed)
            let isChosen = generator.chance(1, in: 2)
            // Each class that is on occurs, even in a short run.
            let mean = min(Self.mean(in: kind.range, using: &generator) * 1e9, Double(length) / 4)
            guard kinds?.contains(kind) ?? (isChosen && supported.contains(kind)), losesData || !kind.losesData,
                hosts > 0,
                kind.capability.map({ capabilities.contains($0) }) ?? true
            else { continue }
            var (time, number): (Int64, Int) = (0, 0)
            while number < kind.limit {
                time += Self.leastGap + Int64(generator.unit() * 2 * mean)
                guard time < length else { break }
                if !isOmitted(number, kind) {
                    var draws = SeededGenerator(seed: seed ^ kind.seed &+ UInt64(number + 1) &* 0x9e37_79b9_7f4a_7c15)
                    var fault = PlannedFault(number: number, kind: kind, begin: time, duration: 0, hosts: [])
                    fault.duration = min(kind.durations.map { draws.logUniform($0) } ?? 0, length - time)
                    (fault.hosts, fault.parameter) = details(of: kind, hosts: hosts, &draws)
                    faults.append(fault)
                }
                number += 1
            }
        }
        // Stable, because the order of classes decides between equal times.
        faults = faults.enumerated().sorted { ($0.element.begin, $0.offset) < ($1.element.begin, $1.offset) }
            .map(\.element)
    }

    /// Returns a value on a logarithmic scale, without `exp`, whose last bit differs between libraries.
    private static func mean(in range: (least: Double, most: Double), using generator: inout SeededGenerator) -> Double
    {
        let unit = generator.unit()
        var steps: [Double] = [range.least]
        while let last = steps.last, last * 2 <= range.most {
            steps.append(last * 2)
        }
        // One draw for each class, whatever its range is.
        return min(steps[Int(generator.below(64)) % steps.count] * (1 + unit), range.most)
    }
}

extension FaultPlan {
    /// Draws the hosts and the parameter of a fault.
    private func details(
        of kind: FaultKind, hosts: Int, _ generator: inout SeededGenerator
    ) -> (hosts: [Int], parameter: Int64) {
        let all = Array(0..<hosts)
        let one = [Int(generator.below(UInt64(hosts)))]
        /// Mostly one host, sometimes several.
        func some() -> [Int] {
            guard generator.chance(1, in: 4) else { return one }
            return all.filter { $0 == one[0] || generator.chance(1, in: 2) }
        }
        /// Sometimes a host that joins during the run, which is left out if it has not joined.
        func joining() -> [Int] {
            guard laterHosts > 0, generator.chance(1, in: 3) else { return [] }
            return [hosts + Int(generator.below(UInt64(laterHosts)))]
        }
        switch kind {
        case .kill, .stop:
            return (some() + joining(), 0)
        case .pause:
            // Whether only their disks hang.
            return (some() + joining(), generator.chance(1, in: 3) ? 1 : 0)
        case .killAll:
            return (all + (hosts..<hosts + laterHosts), 0)
        case .fewDescriptors:
            return (one, 0)
        case .unreadOutput:
            return (some(), 0)
        case .partition:
            return Partition.draw(hosts: hosts, using: &generator)
        case .blockedDatagrams:
            return (generator.chance(1, in: 2) ? all : one, generator.chance(1, in: 3) ? 1 : 0)
        case .resets:
            return (some(), generator.chance(1, in: 2) ? 1 : 0)
        case .loss, .duplication:
            // Parts per million, and in the last bit whether it concerns clients.
            return (some(), generator.logUniform(1000...300_000) << 1 | (generator.chance(1, in: 4) ? 1 : 0))
        case .delay:
            // The longest delay in nanoseconds, and in the last bit whether it concerns clients.
            return (some(), generator.logUniform(1_000_000...2_000_000_000) << 1 | (generator.chance(1, in: 4) ? 1 : 0))
        case .clock:
            let amount = generator.logUniform(1_000_000_000...86_400_000_000_000)
            return ([wrongClockHost], generator.chance(1, in: 2) ? amount : -amount)
        case .fullDisk:
            return ([smallDiskHost], generator.logUniform(1...1 << 20))
        case .rot:
            return ([lossyHost], Int64(generator.next() >> 1))
        case .replaceDisk:
            return ([lossyHost], 0)
        case .restoredBackup:
            // Whether the copy is taken of a node that was stopped.
            return ([lossyHost], generator.chance(1, in: 3) ? 1 : 0)
        case .clone:
            return ([lossyHost], 0)
        case .move:
            switch generator.below(5) {
            case 0: return (all, 0)
            case 1 where hosts > 1:
                // Two hosts swap their addresses.
                let other = (one[0] + 1 + Int(generator.below(UInt64(hosts - 1)))) % hosts
                return ([one[0], other].sorted(), 1)
            case 2: return (some(), 0)
            default: return (one, 0)
            }
        case .join:
            return ([], 0)
        case .leave:
            // A member with a damaged disk could not hand over everything.
            let others = (0..<hosts + laterHosts).filter { $0 != lossyHost }
            return (others.isEmpty ? [] : [others[Int(generator.below(UInt64(others.count)))]], 0)
        }
    }
}
