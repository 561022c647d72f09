import StateMachines
import Testing

@testable import ReplicaHandoff

@Suite struct TransferPacerTests {
    /// Pacers whose work slows the same requests, as that of a key's replicas does.
    @available(*, deprecated)
    private struct Cluster: ~Copyable {
        /// Returns the latency in microseconds of one of 100 requests, from its index and the work in MiB/s.
        typealias Latency = (_ index: Int, _ work: Double) -> Double

        var pacers: [TransferPacer]
        var isBackup = false
        /// The bytes of a batch, or `nil` for as many as the rate allows.
        var batchByteCount: Int?
        var now = Instant.zero
        private var effects = Effects<TransferPacer.Effect>()

        init(members: Int = 1) {
            pacers = Array(repeating: TransferPacer(), count: members)
        }

        /// The sum of the rates in MiB/s.
        var rate: Double { pacers.indices.reduce(0) { $0 + rate(of: $1) } / Double(1 << 20) }

        private func rate(of member: Int) -> Double {
            isBackup ? pacers[member].backups.rate : pacers[member].transfers.rate
        }

        /// Each member has a monotonic clock of its own.
        private func clock(_ member: Int) -> Instant { now.advanced(by: .milliseconds(700 * member)) }

        /// Lets each member that is not paused work once in each window, and returns ``rate`` at the end.
        @discardableResult
        mutating func run(seconds: Double, isWorking: Bool = true, _ latency: Latency) -> Double {
            for _ in 0..<Int(seconds * 10) {
                var work = 0.0
                for member in pacers.indices {
                    pacers[member].expire(at: clock(member), into: &effects)
                    guard isWorking, !pacers[member].isPaused else { continue }
                    work += rate(of: member) / Double(1 << 20)
                    let byteCount = batchByteCount ?? Int(rate(of: member) / 20)
                    let event: TransferPacer.Event =
                        isBackup ? .backedUp(byteCount: byteCount) : .worked(byteCount: byteCount)
                    pacers[member].receive(event, at: clock(member), into: &effects)
                }
                var latencies = pacers.map { _ in RequestLatencies() }
                for member in pacers.indices {
                    for index in 0..<100 {
                        let end = clock(member).advanced(by: .milliseconds(95))
                        let start = end.advanced(byNanoseconds: -Int64(1000 * latency(index, work)))
                        latencies[member].record(from: start, to: end)
                    }
                }
                now = now.advanced(by: TransferPacer.window)
                for member in pacers.indices {
                    let event = TransferPacer.Event.measured(
                        latencies[member], clusterTime: UInt64(now.nanoseconds / 1_000_000))
                    pacers[member].receive(event, at: clock(member), into: &effects)
                }
            }
            return rate
        }
    }

    /// Returns a latency from 4 to 12 ms, in microseconds.
    private static func usual(_ index: Int) -> Double { 600_000 / Double(150 - index) }

    @available(*, deprecated)
    @Test func `work pauses only while there are requests, and for at most a second and a rest`() {
        let bench = Bench(machine: TransferPacer())
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)
        #expect(bench.machine.batchByteLimit(at: bench.now) == .max)
        _ = bench.tell(.measured(RequestLatencies(), clusterTime: 0))
        #expect(bench.machine.batchByteLimit(at: bench.now) == 64 << 10)
        #expect(bench.tell(.worked(byteCount: 1 << 18)) == [.pause])
        #expect(bench.machine.nextDeadline == bench.now.advanced(by: .milliseconds(125)))
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)
        #expect(bench.machine.nextDeadline == bench.now.advanced(by: .seconds(1)))
        #expect(bench.wait() == [.resume])
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)

        _ = bench.tell(.measured(RequestLatencies(), clusterTime: 1900 * 1000 + 400))
        #expect(bench.tell(.worked(byteCount: .max)) == [.pause])
        #expect(bench.machine.nextDeadline == bench.now.advanced(by: .milliseconds(1500)))
    }

    @available(*, deprecated)
    @Test(arguments: [1, 3])
    func `the work of all members together delays requests by about a tenth, however long it runs`(members: Int) {
        var cluster = Cluster(members: members)
        cluster.run(seconds: 10, isWorking: false) { index, _ in Self.usual(index) }
        for _ in 0..<5 {
            #expect(
                (10...25).contains(cluster.run(seconds: 38) { index, work in Self.usual(index) * (1 + work / 200) }))
        }
    }

    @available(*, deprecated)
    @Test func `the rate settles where one request in a hundred is late`() {
        var cluster = Cluster()
        let rate = cluster.run(seconds: 38) { index, work in Double(index + 1) <= work / 40 ? 8400 : 4200 }
        #expect((40...80).contains(rate))
    }

    @available(*, deprecated)
    @Test func `the rate has a floor, and recovers if requests have become slow for another reason`() {
        var cluster = Cluster()
        #expect(cluster.run(seconds: 19) { _, _ in 4000 } == 200)
        #expect(cluster.run(seconds: 1) { _, _ in 40_000 } == 2)
        #expect(cluster.run(seconds: 25) { _, _ in 40_000 } > 100)
    }

    @available(*, deprecated)
    @Test(arguments: [(32 << 20, 32.0), (.min, 1), (.max, 64)])
    func `the floor can be set within limits, and backups get a quarter of it`(floor: Int, rate: Double) {
        for isBackup in [false, true] {
            var cluster = Cluster()
            (cluster.pacers, cluster.isBackup) = ([TransferPacer(floor: floor)], isBackup)
            let reached = cluster.run(seconds: 20) { _, work in work > 0 ? 40_000 : 4000 }
            #expect((1...1.2).contains(reached / (isBackup ? rate / 4 : rate)))
        }
    }

    @available(*, deprecated)
    @Test func `requests that outlast a rest become the baseline only after a long time at the floor`() {
        var cluster = Cluster()
        cluster.run(seconds: 19) { _, _ in 4000 }
        #expect(cluster.run(seconds: 9) { _, _ in 450_000 } == 2)
        #expect(cluster.run(seconds: 30) { _, _ in 450_000 } > 100)
    }

    @available(*, deprecated)
    @Test func `the baseline forgets a slow period`() {
        var cluster = Cluster()
        cluster.run(seconds: 10, isWorking: false) { _, _ in 50_000 }
        cluster.run(seconds: 13, isWorking: false) { _, _ in 4000 }
        #expect(cluster.run(seconds: 5) { _, work in work > 0 ? 8000 : 4000 } < 3)
    }

    @available(*, deprecated)
    @Test func `a stall during the baseline does not excuse that all requests become slower`() {
        var cluster = Cluster()
        #expect(cluster.run(seconds: 19) { index, work in work > 0 ? 8000 : index < 3 ? 90_000 : 4000 } < 3)
    }

    @available(*, deprecated)
    @Test(arguments: [(true, 0.5), (false, 2)])
    func `a rate that no work has tested is not kept`(isBackup: Bool, floor: Double) {
        var cluster = Cluster()
        cluster.isBackup = isBackup
        #expect(cluster.run(seconds: 25) { _, _ in 1000 } == 200)
        #expect(cluster.pacers[0].batchByteLimit(at: cluster.now) == (isBackup ? 64 << 10 : 1600 << 10))
        #expect(cluster.run(seconds: 25, isWorking: false) { _, _ in 1000 } == floor)
        cluster.run(seconds: 25) { _, _ in 1000 }
        cluster.now = cluster.now.advanced(by: TransferPacer.idleTime)
        #expect(cluster.run(seconds: 0.1, isWorking: false) { _, _ in 1000 } == floor)
    }

    @available(*, deprecated)
    @Test func `a trickle of work neither raises the rate nor keeps it high`() {
        var cluster = Cluster()
        #expect(cluster.run(seconds: 19) { _, _ in 1000 } == 200)
        cluster.batchByteCount = 64 << 10
        #expect(cluster.run(seconds: 38) { _, _ in 1000 } < 4)
    }

    @available(*, deprecated)
    @Test func `the baseline of an earlier load is not used`() {
        var cluster = Cluster()
        cluster.run(seconds: 10, isWorking: false) { _, _ in 50_000 }
        cluster.now = cluster.now.advanced(by: .seconds(60))
        #expect(cluster.run(seconds: 4) { _, work in work > 0 ? 8000 : 4000 } < 3)
    }

    @available(*, deprecated)
    @Test func `a backup gives way earlier than a transfer, and further`() {
        for (isBackup, slowdown, rates) in [(true, 1.07, 0.5...0.6), (false, 1.07, 10...200), (false, 1.5, 2...2.4)] {
            var cluster = Cluster()
            cluster.isBackup = isBackup
            let rate = cluster.run(seconds: 95) { index, work in Self.usual(index) * (work > 0 ? slowdown : 1) }
            #expect(rates.contains(rate))
        }
    }

    @available(*, deprecated)
    @Test func `a slow backup does not hold up a transfer`() {
        let bench = Bench(machine: TransferPacer())
        _ = bench.tell(.measured(RequestLatencies(), clusterTime: 0))
        var pauses: [Duration] = []
        for event in [.backedUp(byteCount: 1 << 16), .worked(byteCount: 1 << 16), .backedUp(byteCount: 1 << 16)]
            as [TransferPacer.Event]
        {
            let began = bench.now
            #expect(bench.tell(event) == [.pause] && bench.wait() == [.resume])
            pauses.append(began.duration(to: bench.now))
        }
        #expect(pauses == [.milliseconds(125), .microseconds(31_250), .microseconds(31_250)])
    }

    @available(*, deprecated)
    @Test(arguments: [true, false])
    func `noise does not keep harmless work at the floor`(isBackup: Bool) {
        var cluster = Cluster()
        cluster.isBackup = isBackup
        var (generator, stall) = (SeededGenerator(seed: 1), 0.0)
        let rates = (0..<10).map { _ in
            cluster.run(seconds: 60) { index, _ in
                // One window in ten has a slow sync.
                if index == 0 { stall = generator.chance(1, in: 10) ? 10_000 : 0 }
                return 3000 + Double(generator.below(3000)) + (index < 10 ? stall : 0)
            }
        }
        #expect(rates.sorted()[5] > 50)
    }
}
