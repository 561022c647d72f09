import Coordinator
import StateMachines
import Testing

@testable import NodeRequests

@Suite struct CoordinatorClocksTests {
    @Test func `many late replies in a row do not overflow the round trip`() {
        let node = NodeID(high: 1, low: 1)
        var clocks = CoordinatorClocks()
        for _ in 0..<100 {
            clocks.record(lateTime: NodeTime(bootID: 1, instant: .zero), of: node, at: .zero)
            #expect(clocks.patience(with: node, within: 1...1000) == 1000)
        }
    }
}
