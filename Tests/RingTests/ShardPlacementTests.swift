import Hashing
import StateMachines
import Testing

@testable import Ring

@Suite struct ShardPlacementTests {
    private func members(_ count: Int, zones: Int = 1, seed: UInt64, chooses: Bool = true) -> [Member] {
        makeMembers(count, zones: zones, seed: seed).enumerated().map { index, given in
            var member = given
            member.softwareVersion = Member.ownSoftwareVersion
            if index == 0, chooses { member.chooseBalancedTables() }
            return member
        }
    }

    private func owners(in ring: HashRing) -> [[NodeID]] {
        ShardPlacement.places.map { ring.ownerIDs(of: ring.tokenSpace.partition(of: $0)) }
    }

    private func owners(_ members: [Member]) -> [[NodeID]] {
        owners(in: HashRing(Membership(members), configuration: .standard))
    }

    /// Returns the least and the greatest number of times that a member is named.
    private func range(of names: some Sequence<NodeID>, among members: [Member]) -> ClosedRange<Int> {
        let counts = members.map { member in names.count { $0 == member.id } }.sorted()
        return counts[0]...counts[counts.count - 1]
    }

    @Test(arguments: [
        (3, 1, 64...64, 18...24), (10, 1, 16...22, 6...7), (20, 1, 8...11, 3...4), (21, 3, 8...10, 3...4),
        (40, 1, 4...5, 1...2), (66, 3, 2...3, 0...2),
    ])
    func `equal members get equal shares of shards, and of their runners`(
        count: Int, zones: Int, copies: ClosedRange<Int>, runners: ClosedRange<Int>
    ) {
        for seed: UInt64 in 1...3 {
            let members = members(count, zones: zones, seed: seed)
            let ring = PlacementTests.check(Membership(members), .standard, "seed \(seed)")
            let found = [
                range(of: owners(in: ring).joined(), among: members),
                range(of: owners(in: ring).map { $0[0] }, among: members),
            ]
            #expect([found[0].clamped(to: copies), found[1].clamped(to: runners)] == found, "seed \(seed)")
            let most = ring.members.indices.map { ring.ownedCount(of: MemberIndex($0)) }.max() ?? 0
            #expect(Double(most) <= (1.05 * 3072 / Double(count)).rounded(.up), "seed \(seed)")
        }
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `unequal zones and weights neither break a rule nor take a shard from its owner`(seed: UInt64) {
        var members = members(9 + Int(seed), zones: 2 + Int(seed % 3), seed: seed)
        for index in members.indices { members[index].weight = [50, 100, 200][index % 3] }
        let ring = PlacementTests.check(Membership(members), .standard, "seed \(seed)")
        let shares = Shares(ring.candidates, partitions: 64, replicas: 3).shares
        for (index, share) in zip(ring.candidates.placed, shares) {
            let count = owners(in: ring).joined().count { $0 == ring.members[Int(index)].id }
            #expect(abs(Double(count) - Double(share) / 65_536) <= max(Double(share) / 65_536 / 6, 1))
        }
    }

    @Test func `a member of twice the weight gets twice the shards`() {
        var members = members(11, seed: 1)
        members[3].weight = 200
        #expect(27...37 ~= owners(members).joined().count { $0 == members[3].id })
    }

    @Test(arguments: [1, 2, 8, 64]) func `the rules of placement hold with few partitions`(partitions: Int) throws {
        for count in [1, 2, 4, 7] {
            let membership = Membership(members(count, zones: 1 + count % 3, seed: 5))
            _ = PlacementTests.check(membership, try makeConfiguration(partitions, 3), "\(count) members")
        }
    }

    @Test(arguments: [5, 10, 20]) func `a join moves few further shards`(count: Int) {
        var (moved, needed) = (0, 0)
        for seed: UInt64 in 1...5 {
            let members = members(count + 1, seed: seed)
            let (before, after) = (owners(members.dropLast()), owners(members))
            moved += zip(before, after).map { Set($1).subtracting($0).count }.reduce(0, +)
            needed += after.joined().count { $0 == members[count].id }
        }
        #expect(Double(moved) <= Double(needed) * (1 + Double(count) / 16))
    }

    @Test func `the owners are those that other builds compute`() throws {
        var bytes = ByteBuffer()
        for seed: UInt64 in 1...12 {
            var members = members(5 + 2 * Int(seed), zones: 1 + Int(seed % 4), seed: seed)
            for index in members.indices where seed > 4 { members[index].weight = [25, 100, 400][index % 3] }
            let ring = HashRing(
                Membership(members), configuration: try makeConfiguration(seed % 2 == 0 ? 128 : 1024, 3))
            for partition in ring.partitions { for id in ring.ownerIDs(of: partition) { bytes.writeNodeID(id) } }
        }
        #expect(Murmur3.hash128(bytes).0 == 12_730_365_144_640_771_749)
    }

    @Test func `an upgrade moves nothing, and a member of an earlier release suspends the choice`() {
        let earlier = owners(makeMembers(10, seed: 1))
        var chosen = members(10, seed: 1)
        #expect(owners(members(10, seed: 1, chooses: false)) == earlier && owners(chosen) != earlier)
        let ring = HashRing(Membership(chosen), configuration: .standard)
        chosen[4].softwareVersion = Capabilities.own.subtracting(.balancedTables).announcement(by: "0.6.0")
        #expect(owners(in: HashRing(Membership(chosen), configuration: .standard, after: ring)) == earlier)
        chosen[4].state = .waiting
        #expect(!Membership(chosen).balancesTables)
    }

    @Test func `the choice of a former member counts`() {
        var all = members(11, seed: 1)
        all[0].state = .left
        let before = HashRing(Membership(all.dropFirst()), configuration: .standard)
        #expect(owners(in: HashRing(Membership(all), configuration: .standard, after: before)) != owners(in: before))
    }

    @Test func `a member copies the choice when it joins or starts, if its release knows it`() throws {
        let all = members(4, seed: 1)
        var membership = Membership(all.prefix(3))
        membership.enroll(all[3])
        for (member, version) in zip(all, [Member.ownSoftwareVersion, Capabilities.encryptedVersion, "0.6.0"]) {
            membership.restart(member.id, bootID: 9, wasPublished: true) { $0.softwareVersion = version }
        }
        #expect(all.map { membership[$0.id]?.supports(.choiceOfBalancedTables) } == [true, true, false, true])
        #expect(membership[all[1].id]?.supports(.encryptedDisks) == true)
    }

    @Test func `a plan shows what the choice moves, and outdates other plans`() throws {
        let members = members(10, seed: 1, chooses: false)
        var membership = Membership(members)
        for member in settled(members, .standard).records {
            membership.amend(member.id) { $0.holdings = member.holdings }
        }
        let plan = try MembershipPlan([], balancingTablesAt: members[2].id, to: membership, configuration: .standard)
        #expect(try PlanToken(text: plan.token.text) == plan.token && plan.token.balancesTables)
        #expect(plan.result.balancesTables && 1...150 ~= plan.moves.map(\.partitions).reduce(0, +))
        let tokens = try [membership, plan.result].map {
            try MembershipPlan([.leave(members[0].id)], to: $0, configuration: .standard).token
        }
        #expect(tokens[0] != tokens[1])
    }
}
