import Causality
import RowGroups
import StateMachines
import Testing

@testable import NodeRequests

@Suite struct LeadsTests {
    private func lead(for key: ByteBuffer) -> Leads.Lead {
        Leads.Lead(position: Vote.Position(.zero), end: Leads.end(for: key, preparedAt: .zero))
    }

    @Test(arguments: [(false, 0, true), (false, 1, false), (true, 86_400, true)])
    func `a lead is taken once: within a second, or for a head at any time`(isHead: Bool, seconds: Int, holds: Bool) {
        var leads = Leads()
        let (name, now) = (ByteBuffer(string: "key"), Instant.zero.advanced(by: .seconds(seconds)))
        leads.add(lead(for: isHead ? GroupKeys.standard.head(of: name) : name), for: 1)
        #expect((leads.take(1, at: now) != nil) == holds)
        #expect(leads.take(1, at: now) == nil)
    }

    @Test func `only the latest few thousand are kept`() {
        var leads = Leads()
        for token in 0..<UInt64(10_000) { leads.add(lead(for: ByteBuffer(string: "key")), for: token) }
        #expect((0..<UInt64(10_000)).filter { leads.take($0, at: .zero) != nil } == Array(6144..<10_000))
    }
}
