import StateMachines

/// The experiment of the Lifeguard paper (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More
/// Accurate Failure Detection", 2017). Of 128 members, C at a time get no processor time for a duration D, repeatedly,
/// with an interval I in between.
///
/// A *false verdict* is a report that a healthy member is unreachable. Those by healthy members are also counted
/// separately. The time to detect real failures is measured in runs that block C members once, for longer than
/// detection takes.
package struct LifeguardExperiment: Sendable {
    /// The parameters of one run.
    package struct Cell: Sendable {
        /// The number of members that are blocked at the same time.
        package let concurrency: Int
        /// How long they are blocked, in milliseconds.
        package let duration: Int
        /// The time between two blocks in milliseconds; `nil` for a single block, to measure the detection time.
        package let interval: Int?
        /// The number of the run among those with the same parameters.
        package let repetition: Int
    }

    /// The results of a variant's runs so far.
    package struct Tally: Sendable, Equatable {
        /// Runs with repeated blocks.
        package private(set) var runs = 0
        /// Runs with a single block.
        package private(set) var detectionRuns = 0
        /// Reports of healthy members as unreachable.
        package internal(set) var falseVerdicts = 0
        /// Such reports by members that were never blocked.
        package internal(set) var falseVerdictsAtHealthy = 0
        /// Seconds from the block to the first report by a healthy member.
        package internal(set) var detections: [Double] = []
        /// Seconds from the block until all healthy members have reported the blocked one.
        package internal(set) var disseminations: [Double] = []

        /// Creates a tally without runs.
        package init() {}

        mutating func count(_ cell: Cell) {
            if cell.interval == nil {
                detectionRuns += 1
            } else {
                runs += 1
            }
        }

        /// Adds the results of other runs.
        package mutating func merge(_ other: Tally) {
            runs += other.runs
            detectionRuns += other.detectionRuns
            falseVerdicts += other.falseVerdicts
            falseVerdictsAtHealthy += other.falseVerdictsAtHealthy
            detections += other.detections
            disseminations += other.disseminations
        }
    }

    static let concurrencies = [1, 4, 8, 12, 16, 20, 24, 28, 32]
    static let durations = (7...15).map { 1 << $0 }
    static let intervals = (0...7).map { 1 << (2 * $0) }
    /// Longer than detection takes in nearly all cases.
    static let longDurations = [16_384, 32_768]
    private static let memberCount = 128
    private static let settling = Duration.seconds(15)
    private static let length = 120_000

    /// The parameters of all runs, in order.
    package let cells: [Cell]
    private let seed: UInt64
    private let readingTime: Int64

    /// Creates the experiment with all 6,480 runs of the paper and 180 runs for detection times; or with a sample,
    /// which has one run for every third combination of parameters and 36 for detection times.
    ///
    /// - Parameter readingTime: How long an unblocked member needs to read each message that has arrived; if it is
    ///   zero, the member reads all of them at once.
    package init(isFull: Bool, seed: UInt64 = 1, readingTime: Duration = .zero) {
        self.seed = seed
        self.readingTime = readingTime.nanoseconds
        var cells: [Cell] = []
        for repetition in 0..<(isFull ? 10 : 1) {
            for (c, concurrency) in Self.concurrencies.enumerated() {
                for (d, duration) in Self.durations.enumerated() {
                    for (i, interval) in Self.intervals.enumerated() where isFull || (c + d + i) % 3 == 0 {
                        cells.append(
                            Cell(
                                concurrency: concurrency, duration: duration, interval: interval,
                                repetition: repetition))
                    }
                }
            }
        }
        for repetition in 0..<(isFull ? 10 : 2) {
            for concurrency in Self.concurrencies {
                for duration in Self.longDurations {
                    cells.append(
                        Cell(concurrency: concurrency, duration: duration, interval: nil, repetition: repetition))
                }
            }
        }
        self.cells = cells
    }

    /// All runs under each variant, which is given by its index in `LifeguardVariant.allCases`. The order is random
    /// because some runs take twenty times as long as others: so the elapsed time predicts the time that is left.
    package var runs: [(cell: Cell, row: Int)] {
        let rows = LifeguardVariant.allCases.indices
        var generator = SeededGenerator(seed: seed)
        return cells.flatMap { cell in rows.map { (cell, $0) } }.shuffled(using: &generator)
    }

    /// Does one run under one variant. Each variant blocks the same members at the same times.
    package func run(_ cell: Cell, _ variant: LifeguardVariant) -> Tally {
        var generator = SeededGenerator(
            seed: seed &* 1_000_003 &+ UInt64(cell.repetition) &* 10_007 &+ UInt64(cell.concurrency)
                &+ UInt64(cell.duration) << 20 &+ UInt64(cell.interval ?? 0) << 40)
        var world = GossipWorld(Self.memberCount, configuration: variant.configuration, seed: generator.next())
        world.readingTime = readingTime
        world.run(for: Self.settling + .nanoseconds(Int64(generator.below(1_000_000_000))))
        world.resetCounters()
        let anomalous = Array((0..<Self.memberCount).shuffled(using: &generator).prefix(cell.concurrency))
        var isAnomalous = [Bool](repeating: false, count: Self.memberCount)
        for index in anomalous {
            isAnomalous[index] = true
        }
        var tally = Tally()
        tally.count(cell)
        if let interval = cell.interval {
            Self.repeatBlocks(of: anomalous, cell, interval, in: &world)
        } else {
            Self.blockOnce(anomalous, cell, isAnomalous, in: &world, into: &tally)
        }
        for verdict in world.verdicts where cell.interval != nil && !isAnomalous[verdict.subject] {
            tally.falseVerdicts += 1
            tally.falseVerdictsAtHealthy += isAnomalous[verdict.observer] ? 0 : 1
        }
        return tally
    }

    private static func repeatBlocks(
        of anomalous: [Int], _ cell: Cell, _ interval: Int, in world: inout GossipWorld
    ) {
        var elapsed = 0
        while elapsed < length {
            for index in anomalous {
                world.block(index)
            }
            world.run(for: .milliseconds(cell.duration))
            for index in anomalous {
                world.release(index)
            }
            world.run(for: .milliseconds(interval))
            elapsed += cell.duration + interval
        }
    }

    private static func blockOnce(
        _ anomalous: [Int], _ cell: Cell, _ isAnomalous: [Bool], in world: inout GossipWorld, into tally: inout Tally
    ) {
        let start = world.now
        for index in anomalous {
            world.block(index)
        }
        world.run(for: .milliseconds(cell.duration))
        let healthyCount = memberCount - anomalous.count
        var first = [Int64?](repeating: nil, count: memberCount)
        var last = [Int64](repeating: 0, count: memberCount)
        var counts = [Int](repeating: 0, count: memberCount)
        for verdict in world.verdicts where isAnomalous[verdict.subject] && !isAnomalous[verdict.observer] {
            first[verdict.subject] = first[verdict.subject] ?? verdict.time
            last[verdict.subject] = verdict.time
            counts[verdict.subject] += 1
        }
        for index in anomalous {
            guard let first = first[index] else { continue }
            tally.detections.append(Double(first - start) / 1e9)
            if counts[index] == healthyCount {
                tally.disseminations.append(Double(last[index] - start) / 1e9)
            }
        }
    }
}
