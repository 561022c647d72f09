import Ring
import StateMachines
import Testing

@testable import NodeCore

@Suite struct ForeignClaimTests {
    @Test func `only a member of the other cluster is a claim, and only until the calls end or it is removed`() {
        let (old, current) = (NodeID(high: 1, low: 1), NodeID(high: 2, low: 2))
        var other = Membership(
            [old, current].map { Member(id: $0, name: "n1", host: "host", port: 1, state: .up, holdings: .all(of: 16)) }
        )
        other.apply(.remove(old))
        var claim = ForeignClaim()
        claim.noteCall(of: old, in: other, at: .zero)
        #expect(claim.explanation == nil)
        for id in [current, old] { claim.noteCall(of: id, in: other, at: .zero) }
        claim.expire(at: Instant.zero.advanced(by: .seconds(59)))
        #expect(claim.explanation?.contains("the member n1 of another cluster") == true)

        var lapsed = claim
        lapsed.expire(at: Instant.zero.advanced(by: .seconds(60)))
        other.apply(.remove(current))
        claim.noteCall(of: current, in: other, at: .zero)
        #expect([lapsed, claim].allSatisfy { $0.explanation == nil && $0.nextDeadline == nil })
    }
}
