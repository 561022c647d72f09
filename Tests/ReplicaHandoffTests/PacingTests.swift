import StateMachines
import Testing

@testable import ReplicaHandoff

@Suite struct PacingTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a percentile is within an eighth of the exact one`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let values = (0..<500).map { _ in 70_000 + Int64(generator.below(1 << (12 + seed))) } + [-1, .max]
        var latencies = RequestLatencies()
        for value in values {
            latencies.record(from: .zero, to: Instant(nanoseconds: value))
        }
        for (percent, rank) in [(99, 5), (90, 50)] {
            let found = latencies.percentile(percent)
            #expect((found / 9 * 8...found / 8 * 9).contains(Double(values.sorted(by: >)[rank])))
            #expect(abs(latencies.share(above: found) * 100 - Double(100 - percent)) < 0.001)
        }
    }

    @Test func `a transfer is measured until the former owners have relinquished it`() {
        let pulls = PullBench()
        for (holders, isRunning) in [([2], true), ([1, 2], true), ([1], false)] as [([UInt64], Bool)] {
            _ = pulls.tell(.viewChanged(view(owners: [1], holders: holders)))
            #expect(pulls.machine.context.meter.rate.isRunning == isRunning)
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
