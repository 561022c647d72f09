import Ring
import StateMachines
import Testing

/// Plans that are applied on two sides of a network partition, each allowed and together not.
@Suite struct ConflictTests {
    private let configuration: RingConfiguration
    private let id = (0...8).map { makeID($0) }

    init() throws {
        configuration = try makeConfiguration(64, 3)
    }

    /// Members 1, 2, …, with a letter for the zone of each.
    private func cluster(_ zones: String) -> Membership {
        settled(zones.enumerated().map { makeMember(id[$0 + 1], zone: "\($1)") }, configuration)
    }

    private func apply(
        _ changes: [MembershipChange], to membership: Membership, risks: Set<MembershipPlan.Risk> = []
    ) throws -> Membership {
        let plan = try MembershipPlan(changes, to: membership, configuration: configuration)
        #expect(Set(plan.risks.keys) == risks)
        return plan.result
    }

    /// Applies both plans at once. The result has to be the same at both sides, and after it was sent.
    private func both(_ left: [MembershipChange], _ right: [MembershipChange], to start: Membership) throws
        -> Membership
    {
        let sides = [try apply(left, to: start), try apply(right, to: start)]
        var (merged, mirrored) = (sides[0], sides[1])
        merged.merge(sides[1])
        mirrored.merge(sides[0])
        var bytes = ByteBuffer()
        merged.encode(into: &bytes)
        #expect(try Membership(decoding: &bytes, knowing: sides[0]) == merged && mirrored == merged)
        #expect(sides.allSatisfy { $0.conflicts.isEmpty && $0.epoch.measure < merged.epoch.measure })
        return merged
    }

    private func placed(_ membership: Membership) -> [UInt64] {
        membership.records.filter(\.effectiveState.isPlaced).map(\.id.low)
    }

    @Test func `of two departures below N, one waits until a member joins`() throws {
        var merged = try both([.leave(id[1])], [.leave(id[2])], to: cluster("aaaa"))
        #expect(merged.conflicts == [.leaveHeldBack(id[1])] && placed(merged) == [1, 3, 4])
        merged = try apply([.setWeight(id[1], 200)], to: merged)
        #expect(merged.conflicts == [.leaveHeldBack(id[1])], "other plans do not decide it")
        merged.enroll(makeMember(id[5], zone: "a", state: .joining))
        #expect(merged.conflicts.isEmpty && placed(merged) == [3, 4, 5])
    }

    @Test func `a departure that is held back can be forced or cancelled`() throws {
        let merged = try both([.leave(id[1])], [.leave(id[2])], to: cluster("aaaa"))
        let forced = try apply([.leave(id[1])], to: merged, risks: [.fewerCopies])
        #expect(forced.conflicts.isEmpty && placed(forced) == [3, 4])
        let cancelled = try apply([.stay(id[1])], to: merged)
        #expect(cancelled.conflicts.isEmpty && placed(cancelled) == [1, 3, 4])
        #expect(placed(try apply([.leave(id[3])], to: merged, risks: [.fewerCopies])) == [1, 4])
    }

    @Test func `if one member has left already or was removed, the other stays`() throws {
        var merged = try both([.leave(id[1])], [.leave(id[2])], to: cluster("aaaa"))
        merged.amend(id[1]) { $0.state = .left }
        #expect(merged.conflicts == [.leaveHeldBack(id[2])])
        #expect(placed(try both([.remove(id[1])], [.leave(id[2])], to: cluster("aaaa"))) == [2, 3, 4])
    }

    @Test func `the last member of a zone stays, and no other`() throws {
        let merged = try both([.leave(id[1]), .leave(id[4])], [.leave(id[5])], to: cluster("aabcc"))
        #expect(merged.conflicts == [.leaveHeldBack(id[4])] && placed(merged) == [2, 3, 4])
    }

    @Test func `removals wait until others hold the last copies`() throws {
        var merged = try both([.remove(id[1]), .remove(id[2])], [.remove(id[3])], to: cluster("aaaaaa"))
        #expect(merged.conflicts == id[1...3].map { .removalHeldBack($0) } && placed(merged) == [4, 5, 6])
        #expect(merged[id[1]]?.effectiveState == .leaving)
        merged.amend(id[4]) { $0.holdings = .all(of: 64) }
        #expect(id[1...3].allSatisfy { merged[$0]?.effectiveState == .removed })
    }

    private func upgraded(_ membership: Membership) -> Membership {
        var result = membership
        for record in membership.records { result.amend(record.id) { $0.softwareVersion = Member.ownSoftwareVersion } }
        return result
    }

    @Test func `removals wait while together they have most copies, once all members know that rule`() throws {
        #expect(try both([.remove(id[1])], [.remove(id[2])], to: cluster("aaaaa")).conflicts.isEmpty)
        let merged = try both([.remove(id[1])], [.remove(id[2])], to: upgraded(cluster("aaaaa")))
        #expect(merged.conflicts == id[1...2].map { .removalHeldBack($0) })
        let insisted = try apply([.remove(id[1])], to: merged)
        #expect(insisted.conflicts == [.removalHeldBack(id[2])], "the other disk may still have the writes")
        #expect(try apply([.remove(id[2])], to: insisted).conflicts.isEmpty)
        var restored = merged
        for member in id[3...4] { restored.amend(member) { $0.holdings = .all(of: 64) } }
        #expect(restored.conflicts.isEmpty)
    }

    @Test func `an operator who has seen the loss of most copies is obeyed`() throws {
        let start = upgraded(cluster("aaaaa"))
        #expect(try apply([.remove(id[1]), .remove(id[2])], to: start).conflicts.isEmpty)
        #expect(try apply([.remove(id[2])], to: apply([.remove(id[1])], to: start)).conflicts.isEmpty)
    }

    @Test func `the loss of last copies is remembered until it is accepted`() throws {
        let removals = id[1...3].map(MembershipChange.remove)
        let start = upgraded(cluster("aaaaaa"))
        var lost = try apply(removals, to: start, risks: [.lastCopy])
        let common = start.records.prefix(3).reduce(PartitionSet.all(of: 64)) { $0.intersection($1.holdings) }
        lost.amend(id[4]) { $0.holdings = .all(of: 64) }
        var later = lost
        for number in UInt64(100)..<400 {
            later.enroll(makeMember(makeID(number), state: .joining))
            later.apply(.remove(makeID(number)))
        }
        #expect(later[makeID(100)] == nil && later.lostPartitions(of: 64) == common, "a loss outlasts generations")
        var accepted = lost
        accepted.acceptLostPartitions()
        #expect(lost.lostPartitions(of: 64) == common && accepted.lostPartitions(of: 64) == nil)
        #expect(lost.epoch.measure < accepted.epoch.measure && accepted.includes(lost))
        for membership in [lost, accepted] {
            var bytes = ByteBuffer()
            membership.encode(into: &bytes)
            #expect(try Membership(decoding: &bytes) == membership)
        }
    }

    @Test func `an operator can insist on removals that are held back`() throws {
        var merged = try both([.remove(id[1]), .remove(id[2])], [.remove(id[3])], to: cluster("aaaaaa"))
        merged = try apply([.remove(id[1]), .remove(id[2])], to: merged)
        #expect(merged.conflicts == [.removalHeldBack(id[3])])
        #expect(try apply([.remove(id[3])], to: merged, risks: [.lastCopy]).conflicts.isEmpty)
    }

    @Test func `if all members were removed, a new one can still get their data`() throws {
        let start = cluster("aa")
        var merged = try apply([.remove(id[1])], to: start, risks: [.fewerCopies])
        merged.merge(try apply([.remove(id[2])], to: start, risks: [.fewerCopies]))
        #expect(placed(merged).isEmpty && merged.refusal(of: .stay(id[1])) == .beingRemoved)
        merged.enroll(makeMember(id[3], state: .joining))
        let replicas = HashRing(merged, configuration: configuration).replicas(of: PartitionID(index: 0))
        #expect(replicas.ownerCount == 1 && replicas.holderCount == 2)
    }

    @Test func `an accepted loss does not bring back members that were removed earlier`() throws {
        let first = try apply([.remove(id[1]), .remove(id[2])], to: cluster("aaaaaa"))
        #expect(try apply([.remove(id[3])], to: first, risks: [.lastCopy]).conflicts.isEmpty)
    }

    @Test func `nobody waits for a removed member whose copies were restored`() throws {
        var start = try apply([.remove(id[7])], to: cluster("aaaaaaa"))
        for record in cluster("aaaaaa").records {
            start.amend(record.id) { $0.holdings = record.holdings }
        }
        start.amend(id[7]) { $0.holdings = .all(of: 64) }
        let merged = try both([.remove(id[1]), .remove(id[2])], [.remove(id[3])], to: start)
        #expect(merged.conflicts == id[1...3].map { .removalHeldBack($0) })
    }

    @Test func `a node whose removal is held back can start if a seed knows that`() throws {
        let start = cluster("aaaaaa")
        let own = try apply([.remove(id[3])], to: start)
        let other = try apply([.remove(id[1]), .remove(id[2])], to: start)
        #expect(own.hasRemoved(id[3], consulting: [start]) && start.hasRemoved(id[3], consulting: [own]))
        #expect(!own.hasRemoved(id[3], consulting: [other]))
    }

    @Test func `the replacement that does not get the seat is reported until the next plan`() throws {
        let start = cluster("aaa").merging(makeMember(id[4], zone: "a", state: .waiting))
            .merging(makeMember(id[5], zone: "a", state: .waiting))
        let merged = try both(
            [.replace(id[1], with: id[4], isAlive: false)], [.replace(id[1], with: id[5], isAlive: false)], to: start)
        #expect(merged.conflicts == [.seatTaken(id[4], wanted: id[1], by: id[5])] && placed(merged) == [2, 3, 4, 5])
        #expect(try apply([.setWeight(id[2], 50)], to: merged).conflicts.isEmpty)
        for record in merged.records {
            let survives = survivesDamage(
                record.directive, seed: 1, encode: { $0.encode(into: &$1) },
                decode: { (buffer) throws(DecodingFailure) in try Directive(decoding: &buffer) })
            #expect(survives)
        }
    }

    @Test(arguments: [Release.version, "0.1.0"])
    func `a departure has a safeguard, whichever release a record names`(version: String) throws {
        var membership = cluster("aabb")
        membership.amend(id[2]) { $0.softwareVersion = version }
        var buffer = ByteBuffer()
        try apply([.leave(id[1])], to: membership)[id[1]]?.directive.encode(into: &buffer)
        #expect(Array(buffer.readableBytesView) == [0, 0, 0, 1, 0x09, 0, 0, 0, 0, 0, 0, 0, 1, 3, 2])
    }
}
