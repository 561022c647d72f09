import StateMachines
import Testing

@testable import ReplicaSync

@Suite struct PacingTests {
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
