import StateMachines
import Testing

@testable import LoadControl

@Suite struct BatchCostTests {
    /// Returns how many of many writes from different connections begin at once.
    private func begun(withItems count: UInt8) -> Int {
        var queue = AdmissionQueue(eventLoops: 1, byteLimit: 64 << 20)
        var demand = Demand(.write, byteCount: 100, principal: 0, patience: 1_000_000_000)
        demand.itemCount = count
        return (0..<1000).count { _ in
            let connection = queue.open()
            return if case .begin = queue.enter(demand, from: connection, at: .zero) { true } else { false }
        }
    }

    @Test func `a batch takes the room of its items`() {
        #expect(abs(25 * begun(withItems: 25) - begun(withItems: 1)) <= 50)
    }
}
