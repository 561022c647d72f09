import StateMachines
import Testing

@testable import ReplicaHandoff

@Suite struct PacingTests {
    private let bench = Bench(machine: TransferPacer())

    /// Reports windows of 1,000 requests. They take `milliseconds`, except for `slow` of them, a function of the rate
    /// in MiB/s. Returns the last rate in MiB/s.
    @discardableResult
    private func run(
        windows: Int, milliseconds: Int64 = 4, isWorking: Bool = true, slow: (Int) -> Int = { _ in 0 }
    ) -> Int {
        for _ in 0..<windows {
            let end = bench.now.advanced(by: TransferPacer.window)
            if isWorking, bench.tell(.worked(byteCount: Int(bench.machine.rate / 20))) == [.pause] {
                #expect(bench.wait() == [.resume])
            }
            bench.now = end
            var latencies = RequestLatencies()
            let slowCount = slow(Int(bench.machine.rate) >> 20)
            for index in 0..<1000 {
                latencies.record(nanoseconds: milliseconds * (index < slowCount ? 2_000_000 : 1_000_000))
            }
            #expect(bench.tell(.measured(latencies)).isEmpty)
        }
        return Int(bench.machine.rate) >> 20
    }

    @Test func `work pauses only while there are requests, and for at most a second`() {
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)
        #expect(bench.machine.batchByteLimit(at: bench.now) == .max)
        run(windows: 1, isWorking: false)
        #expect(bench.machine.batchByteLimit(at: bench.now) == 64 << 10)
        #expect(bench.tell(.worked(byteCount: 1 << 20)) == [.pause])
        #expect(bench.machine.nextDeadline == bench.now.advanced(by: .milliseconds(125)))
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)
        #expect(bench.machine.nextDeadline == bench.now.advanced(by: .seconds(1)))
        #expect(bench.wait() == [.resume])
        #expect(bench.tell(.worked(byteCount: .max)).isEmpty)
    }

    @Test func `the rate settles where one request in a hundred is late`() {
        run(windows: 20, isWorking: false)
        #expect((38...44).contains(run(windows: 150) { $0 / 4 }))
        #expect((9...11).contains(run(windows: 100) { $0 }))
    }

    @Test func `the rate has a floor, and recovers if requests have become slow for another reason`() {
        run(windows: 20, isWorking: false)
        #expect((1...4).map { run(windows: 1, milliseconds: 10 << $0) } == [4, 2, 2, 2])
        #expect(run(windows: 130, milliseconds: 160) > 100)
    }

    @Test func `a stall during the baseline does not excuse that all requests become slower`() {
        run(windows: 19, isWorking: false)
        run(windows: 1, milliseconds: 100, isWorking: false)
        #expect(run(windows: 5, milliseconds: 8) == 2)
    }

    /// Four fifths of the requests take 4 ms in the baseline, and the others 8 ms.
    @Test(arguments: [(most: 4000, rest: 8000, slows: false), (4300, 8000, true), (4000, 8600, true)])
    func `a backup gives way earlier than a transfer`(microseconds: (most: Int64, rest: Int64, slows: Bool)) {
        for isBackup in [true, false] {
            let bench = Bench(machine: TransferPacer())
            let initial = bench.machine.rate
            for window in 0..<24 {
                let end = bench.now.advanced(by: TransferPacer.window)
                let (most, rest) = window < 20 ? (4000, 8000) : (microseconds.most, microseconds.rest)
                if window >= 20 {
                    #expect(
                        bench.tell(isBackup ? .backedUp(byteCount: 1 << 16) : .worked(byteCount: 1 << 16)) == [.pause])
                    #expect(bench.wait() == [.resume])
                }
                var latencies = RequestLatencies()
                for index in 0..<100 { latencies.record(nanoseconds: 1000 * (index < 80 ? most : rest)) }
                bench.now = end
                _ = bench.tell(.measured(latencies))
            }
            #expect((bench.machine.rate < initial) == (isBackup && microseconds.slows))
        }
    }

    @Test func `the baseline forgets a slow period`() {
        run(windows: 20, milliseconds: 100, isWorking: false)
        run(windows: 100, isWorking: false)
        #expect(run(windows: 1) { _ in 500 } == 4)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a percentile is within an eighth of the exact one`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let values = (0..<500).map { _ in 70_000 + Int64(generator.below(1 << (12 + seed))) } + [.min, .max]
        var latencies = RequestLatencies()
        for value in values {
            latencies.record(nanoseconds: value)
        }
        for (percent, rank) in [(99, 5), (90, 50)] {
            let found = latencies.percentile(percent)
            #expect((found...found / 8 * 9).contains(values.sorted(by: >)[rank]))
        }
    }

    @Test func `a transfer is measured until the former owners have relinquished it`() {
        let pulls = PullBench()
        for (holders, isRunning) in [([2], true), ([1, 2], true), ([1], false)] as [([UInt64], Bool)] {
            _ = pulls.tell(.viewChanged(view(owners: [1], holders: holders)))
            #expect(pulls.machine.meter.isRunning == isRunning)
        }
    }

    @Test func `the rate of a finished transfer is its average, without the time before it`() {
        var meter = RateMeter()
        for (start, byteCount) in [(0, 4000), (100, 8000)] {
            meter.begin(at: .zero.advanced(by: .seconds(start)))
            meter.count(byteCount, at: .zero.advanced(by: .seconds(start + 1)))
            #expect(meter.bytesPerSecond == Double(byteCount))
            meter.end(at: .zero.advanced(by: .seconds(start + 4)))
            #expect(meter.bytesPerSecond == Double(byteCount / 4))
        }
    }
}
