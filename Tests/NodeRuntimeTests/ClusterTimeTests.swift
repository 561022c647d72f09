import Causality
import Ring
import StateMachines
import Testing

@testable import NodeRuntime

@Suite struct ClusterTimeTests {
    @Test func `no time is certain while too few clocks are compared`() {
        let time = ClusterTime()
        var clock = ClusterClock(own: NodeID(high: 1, low: 1))
        for (others, isCertain) in [(0, true), (2, false), (0, true)] {
            clock.expect(others: others)
            clock.set(wall: Clock.wallMilliseconds(), at: Clock.now())
            time.update(from: clock)
            #expect((time.certainSeconds() > 0) == isCertain)
        }
    }
}
