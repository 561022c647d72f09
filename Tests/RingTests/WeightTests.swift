import Ring
import StateMachines
import Testing

@Suite struct WeightTests {
    /// Three members for each of the weights 1, 2 and 4, in one zone or with each weight in each of three.
    private func members(zones: Int, seed: UInt64) -> Membership {
        var generator = SeededGenerator(seed: seed)
        return Membership(
            (0..<9).map { makeMember(NodeID(from: &generator), zone: "\($0 % zones)", weight: 100 << ($0 / 3)) })
    }

    @Test(arguments: [1, 3], 1...8 as ClosedRange<UInt64>)
    func `with weights of 1, 2 and 4, every member is within 5 percent of its share`(zones: Int, seed: UInt64) {
        let ring = HashRing(members(zones: zones, seed: seed), configuration: .standard)
        for (index, member) in ring.members.enumerated() {
            let share = 3072 * Double(member.weight) / 2100
            #expect((0.95 * share...1.05 * share).contains(Double(ring.ownedCount(of: MemberIndex(index)))))
        }
    }

    @Test(arguments: [1, 3], 1...8 as ClosedRange<UInt64>)
    func `a change of a weight moves little more than it has to`(zones: Int, seed: UInt64) throws {
        var membership = members(zones: zones, seed: seed)
        let before = HashRing(membership, configuration: .standard)
        membership.apply(.setWeight(try #require(membership.records.first { $0.weight == 100 }).id, 200))
        let after = HashRing(membership, configuration: .standard)
        let least = (0..<9).reduce(0) { $0 + max(after.ownedCount(of: $1) - before.ownedCount(of: $1), 0) }
        #expect(try #require(RingPlan(from: before, to: after)).transfers * 100 <= least * 110)
    }

    @Test func `placement stays that of an earlier release until the last member is upgraded`() {
        var membership = members(zones: 1, seed: 1)
        let upgraded = HashRing(membership, configuration: .standard)
        let ids = membership.records.map(\.id)
        for id in ids { membership.amend(id) { $0.softwareVersion = "0.2.0" } }
        var ring = HashRing(membership, configuration: .standard)
        for id in ids {
            membership.amend(id) { $0.softwareVersion = Release.version }
            let next = HashRing(membership, configuration: .standard, after: ring)
            #expect((RingPlan(from: ring, to: next)?.transfers == 0) == (id != ids.last))
            ring = next
        }
        #expect(RingPlan(from: ring, to: upgraded)?.transfers == 0)
    }
}
