import Ring
import StateMachines
import Testing

/// Memberships are written with a letter for the zone of each member.
@Suite struct SiteLayoutTests {
    private func members(_ zones: String) -> [Member] {
        zones.enumerated().map { makeMember(makeID(UInt64($0 + 1)), zone: $1 == "-" ? "" : "\($1)") }
    }

    @Test(arguments: 0..<100 as Range<UInt64>)
    func `each zone has as many owners of every partition as the layout says`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let zoneCount = 1 + generator.below(4)
        var records = makeMembers(1 + Int(generator.below(12)), seed: seed)
        for index in records.indices {
            records[index].zone = "\(generator.below(zoneCount))"
            records[index].weight = 1 + UInt32(generator.below(400))
        }
        let ring = HashRing(Membership(records), configuration: try makeConfiguration(32, 1 + Int(generator.below(9))))
        #expect(ring.siteLayout.zones.map(\.name) == Set(records.map(\.zone)).sorted())
        for zone in ring.siteLayout.zones {
            let counts = ring.partitions.map { partition in
                ring.ownerIDs(of: partition).count { id in records.contains { $0.id == id && $0.zone == zone.name } }
            }
            #expect(counts.allSatisfy(zone.owners.contains), "\(zone): \(counts)")
        }
    }

    @Test(arguments: [
        ("aaabbb", 6, "ab", ""), ("aaaaabbb", 6, "ab", ""), ("aaabb", 6, "ab", "b"), ("aaaaab", 6, "a", ""),
        ("aaabbbc", 6, "ab", "ab"), ("aaabbbc", 7, "ab", ""), ("aaaabbbbc", 7, "ab", ""), ("aaabbbcc", 7, "abc", "abc"),
        ("aaabbbccc", 9, "abc", ""), ("aaaaaa", 6, "", ""), ("aaa---", 6, "a", ""), ("aabbc", 5, "", "ab"),
        ("abc", 3, "", ""),
    ])
    func `a site has two owners or more, and is frail with two`(
        zones: String, replicas: Int, sites: String, frail: String
    ) {
        let layout = SiteLayout(members(zones), replicas: replicas)
        #expect(layout.sites.joined() == sites && layout.frailZones.map(\.name).joined() == frail)
    }

    @Test func `a plan that shrinks a site has a risk, unless the site keeps three owners, or ends`() throws {
        func risks(_ zones: String, _ changes: MembershipChange...) throws -> [MembershipPlan.Risk: Int] {
            let ring = try makeConfiguration(16, 6)
            return try MembershipPlan(changes, to: settled(members(zones), ring), configuration: ring).risks
        }
        let first = makeID(1)
        #expect(try risks("aaabbbb", .leave(first)) == [.smallerSite: 2])
        #expect(try risks("aaabbbb", .remove(first)) == [.smallerSite: 2])
        #expect(try risks("aaabbb", .setZone(first, "b")) == [.smallerSite: 2])
        #expect(try risks("aaaabbb", .setZone(first, "c")) == [.smallerSite: 2])
        #expect(try risks("aabbbbb", .leave(first)) == [.smallerSite: 1])
        #expect(try risks("aaaabbb", .leave(first)) == [:])
        #expect(try risks("aaaabbbb", .setWeight(first, 1)) == [:])
        #expect(try risks("caaabbb", .setZone(first, "a")) == [.fewerZones: 2])
        #expect(try risks("aaabbbbbb", .leave(first), .leave(makeID(2)), .leave(makeID(3))) == [.fewerZones: 1])
    }
}
