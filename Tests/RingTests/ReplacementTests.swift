import StateMachines
import Testing

@testable import Ring

@Suite struct ReplacementTests {
    /// Returns new members in the zone of ``makeMembers(_:zones:seed:)``.
    private static func makeJoiningMembers(_ count: Int, seed: UInt64) -> [Member] {
        makeMembers(count, seed: seed).map { makeMember($0.id, zone: $0.zone, state: .joining) }
    }

    private static func owners(_ membership: Membership, _ configuration: RingConfiguration) -> [[NodeID]] {
        let ring = HashRing(membership, configuration: configuration)
        return ring.partitions.map { ring.ownerIDs(of: $0) }
    }

    /// Returns a membership after a new member has taken the place of another.
    private static func replacing(
        _ id: NodeID, with replacement: Member, isAlive: Bool = false, in membership: Membership
    ) throws -> Membership {
        var result = membership
        result.merge(replacement)
        let isApplied = result.apply(.replace(id, with: replacement.id, isAlive: isAlive))
        try #require(isApplied)
        return result
    }

    @Test(arguments: 0..<60 as Range<UInt64>)
    func `a replacement gets exactly the partitions of the replaced member, and no others move`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let configuration = try makeConfiguration(1 << Int(generator.below(9)), 1 + Int(generator.below(5)))
        let zones = 1 + generator.below(5)
        let members = (0...generator.below(20)).map { _ in
            makeMember(
                NodeID(from: &generator), zone: "\(generator.below(zones))",
                weight: generator.chance(1, in: 2) ? 100 : UInt32(1 + generator.below(1000)))
        }
        var membership = settled(members, configuration)
        var expected = Self.owners(membership, configuration)
        // From the second on, these can be replacements of replacements.
        for number in 1...3 {
            let placed = membership.records.filter(\.effectiveState.isPlaced)
            let old = try #require(placed.randomElement(using: &generator))
            let new = makeMember(NodeID(from: &generator), zone: old.zone, weight: old.weight, state: .joining)
            let isAlive = generator.chance(1, in: 2)

            if number == 1, isAlive {
                let plan = try MembershipPlan(
                    [.replace(old.id, with: new.id, isAlive: true)], to: Membership(membership.records + [new]),
                    configuration: configuration)
                let owned = expected.count { $0.contains(old.id) }
                #expect(plan.moves.map(\.partitions) == (owned == 0 ? [] : [owned]), "seed \(seed)")
                #expect(plan.moves.allSatisfy { $0.from == old.id && $0.to == new.id }, "seed \(seed)")
                #expect(plan.risks.isEmpty, "seed \(seed)")
            }

            membership = try Self.replacing(old.id, with: new, isAlive: isAlive, in: membership)
            expected = expected.map { owners in owners.map { $0 == old.id ? new.id : $0 } }
            #expect(Self.owners(membership, configuration) == expected, "seed \(seed)")
        }
    }

    @Test func `if operators name different replacements at once, one takes the place and both have owners' shares`()
        throws
    {
        let members = makeMembers(6, seed: 2)
        let new = Self.makeJoiningMembers(2, seed: 3)
        let before = Membership(members)
        for isAlive in [true, false] {
            let sides = try new.map { try Self.replacing(members[0].id, with: $0, isAlive: isAlive, in: before) }
            var (one, other) = (sides[0], sides[1])
            one.merge(sides[1])
            other.merge(sides[0])
            #expect(one == other && one.epoch == other.epoch)
            #expect(one.epoch.measure > max(sides[0].epoch.measure, sides[1].epoch.measure))
            let winner = try #require(new.first { $0.id == one[members[0].id]?.directive.replacement })
            let loser = try #require(new.first { $0.id != winner.id })
            // The same as if the loser had joined on its own.
            var expected = try Self.replacing(members[0].id, with: winner, isAlive: isAlive, in: before)
            expected.merge(loser)
            #expect(Self.owners(one, .standard) == Self.owners(expected, .standard))
            let ring = HashRing(one, configuration: .standard)
            #expect(new.allSatisfy { ring.index(of: $0.id).map(ring.ownedCount(of:)) ?? 0 > 0 })
            #expect(ring.partitions.allSatisfy { Set(ring.ownerIDs(of: $0)).count == 3 })
        }
    }

    @Test func `a place stays vacant until the replacement is known, and a failed replacement can be replaced`() throws
    {
        let members = makeMembers(5, seed: 4)
        let new = Self.makeJoiningMembers(2, seed: 5)
        let before = Membership(members)
        let replaced = try Self.replacing(members[0].id, with: new[0], in: before)
        let unknown = Membership(replaced.records.filter { $0.id != new[0].id })
        #expect(Self.owners(unknown, .standard) == Self.owners(Membership(members.dropFirst()), .standard))

        let again = try Self.replacing(new[0].id, with: new[1], in: replaced)
        let expected = Self.owners(before, .standard).map { $0.map { $0 == members[0].id ? new[1].id : $0 } }
        #expect(Self.owners(again, .standard) == expected)
    }

    @Test func `a replaced member that fails before it has left can be removed, and its place stays taken`() throws {
        let members = makeMembers(5, seed: 6)
        let new = makeMember(makeID(9), state: .joining)
        var membership = try Self.replacing(members[0].id, with: new, isAlive: true, in: Membership(members))
        let expected = Self.owners(membership, .standard)
        membership.amend(new.id) { $0.state = .up }
        var removed = membership
        #expect(removed.apply(.remove(members[0].id)) == true)
        #expect(removed[members[0].id]?.effectiveState == .removed && Self.owners(removed, .standard) == expected)
        #expect(membership.apply(.replace(members[0].id, with: new.id, isAlive: false)) == true)
        #expect(Self.owners(membership, .standard) == expected)
    }

    @Test func `a replacement that would move other partitions is refused`() throws {
        let new = makeMember(makeID(9), state: .joining)
        let members = (1...3).map { makeMember(makeID($0)) }
        func refusal(_ id: UInt64, with replacement: UInt64, in membership: Membership)
            -> MembershipChange.Refusal?
        {
            let change = MembershipChange.replace(makeID(id), with: makeID(replacement), isAlive: true)
            var changed = membership
            let isApplied = changed.apply(change)
            let refusal = membership.refusal(of: change)
            #expect(isApplied == (refusal == nil) && isApplied == (changed != membership))
            return refusal
        }
        let membership = Membership(members + [new])
        #expect(refusal(1, with: 9, in: membership) == nil)
        let waiting = makeMember(makeID(7), state: .waiting)
        #expect(refusal(1, with: 7, in: Membership(members + [waiting])) == nil)
        #expect(refusal(8, with: 9, in: membership) == .notAMember)
        #expect(refusal(1, with: 8, in: membership) == .notJoining, "unknown")
        #expect(refusal(1, with: 2, in: membership) == .notJoining, "up")
        #expect(refusal(9, with: 9, in: membership) == .notJoining, "the same")
        var replaced = membership
        replaced.apply(.replace(makeID(1), with: new.id, isAlive: true))
        #expect(refusal(2, with: 9, in: replaced) == .replacesAnother)

        var old = members[1]
        old.softwareVersion = "0.1.4"
        let mixed = Membership([members[0], old, members[2], new])
        #expect(refusal(1, with: 9, in: mixed) == nil && refusal(2, with: 9, in: mixed) == nil)
        for change in [MembershipChange.leave(old.id), .setWeight(new.id, 50), .setZone(new.id, "b")] {
            #expect(mixed.refusal(of: change) == nil, "the record of an old release blocks nothing")
        }
    }

    @Test func `a waiting member that takes the place of another is admitted, and gets its partitions`() throws {
        let members = makeMembers(5, seed: 8)
        let new = makeMember(makeID(9), zone: members[0].zone, state: .waiting)
        let before = Membership(members + [new])
        let replaced = try Self.replacing(members[0].id, with: new, isAlive: true, in: before)
        #expect(replaced[new.id]?.effectiveState == .joining)
        let expected = Self.owners(before, .standard).map { $0.map { $0 == members[0].id ? new.id : $0 } }
        #expect(Self.owners(replaced, .standard) == expected)
        var stays = replaced
        #expect(stays.apply(.stay(members[0].id)) == true)
        #expect(stays[new.id]?.effectiveState == .joining)
    }

    @Test func `a token carries replacements, and changes once a member has taken the place of another`() throws {
        let members = makeMembers(4, seed: 7)
        let new = makeMember(makeID(9), state: .joining)
        let membership = Membership(members + [new])
        for isAlive in [true, false] {
            let change = MembershipChange.replace(members[0].id, with: new.id, isAlive: isAlive)
            let token = try MembershipPlan([change], to: membership, configuration: .standard).token
            #expect(try PlanToken(text: token.text) == token && token.changes == [change])
        }
        var removed = membership
        removed.apply(.remove(members[0].id))
        var replaced = membership
        replaced.apply(.replace(members[0].id, with: new.id, isAlive: false))
        let tokens = try [removed, replaced].map {
            try MembershipPlan([.remove(members[1].id)], to: $0, configuration: .standard).token
        }
        #expect(tokens[0] != tokens[1])
    }
}
