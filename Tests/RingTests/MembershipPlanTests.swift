import Ring
import StateMachines
import Testing

@Suite struct MembershipPlanTests {
    @Test func `a plan lists the partitions that a removal moves, and who sends them`() throws {
        let members = makeMembers(5, seed: 3)
        let membership = settled(members, .standard)
        let plan = try MembershipPlan([.remove(members[2].id)], to: membership, configuration: .standard)
        let before = HashRing(membership, configuration: .standard)
        let after = HashRing(Membership(members.filter { $0.id != members[2].id }), configuration: .standard)
        let moved = try #require(RingPlan(from: before, to: after))
        #expect(plan.moves.reduce(0) { $0 + $1.partitions } == moved.transfers)
        #expect(plan.moves.allSatisfy { $0.from != members[2].id && $0.to != members[2].id && $0.from != $0.to })
        #expect(plan.risks.isEmpty && plan.leastCopies == 2)
        for move in plan.moves {
            for partition in move.partitionSet {
                #expect(after.ownerIDs(of: partition).contains(move.to))
                #expect(!before.ownerIDs(of: partition).contains(move.to))
            }
        }
    }

    @Test func `a removal risks local writes if another owner of its site is down, or removed too`() throws {
        let (members, ring) = (makeMembers(6, zones: 2, seed: 3), try makeConfiguration(16, 6))
        func plan(removing removed: [Int], down: Int? = nil) throws -> [Int] {
            let plan = try MembershipPlan(
                removed.map { .remove(members[$0].id) }, to: settled(members, ring), configuration: ring
            ) { $0 != down.map { members[$0].id } }
            return [plan.partitionsAtRisk, plan.partitionsLosingLocalQuorum, plan.partitionsLosingQuorum]
        }
        #expect(try plan(removing: [0], down: 1) == [0, 0, 0])
        #expect(try plan(removing: [0, 1]) == [0, 0, 0])
        #expect(try plan(removing: [0], down: 2) == [16, 0, 0])
        #expect(try plan(removing: [0, 2]) == [16, 16, 0])
    }

    @Test func `removals can lose acknowledged writes if they take two of three copies, even one by one`() throws {
        let members = makeMembers(5, seed: 3)
        let (start, removals) = (settled(members, .standard), members[..<2].map { MembershipChange.remove($0.id) })
        let shared = try #require(start[members[0].id]).holdings.intersection(
            try #require(start[members[1].id]).holdings
        ).count
        let first = try MembershipPlan([removals[0]], to: start, configuration: .standard)
        let second = try MembershipPlan([removals[1]], to: first.result, configuration: .standard)
        let both = try MembershipPlan(removals, to: start, configuration: .standard)
        #expect([first, second, both].map(\.partitionsLosingQuorum) == [0, shared, shared])
    }

    @Test func `a member that gives partitions away sends them`() throws {
        let members = makeMembers(5, seed: 4)
        let plan = try MembershipPlan(
            [.setWeight(members[0].id, 50)], to: settled(members, .standard), configuration: .standard)
        #expect(!plan.moves.isEmpty && plan.moves.allSatisfy { $0.from == members[0].id })
        #expect(plan.leastCopies == 3, "it keeps its copies until the others have theirs")
    }

    @Test func `what would lose data or copies is a risk`() throws {
        let configuration = try makeConfiguration(8, 3)
        var members = (1...4).map { makeMember(makeID($0), zone: $0 < 3 ? "a" : "b", holdings: .none(of: 8)) }
        members[3].holdings = .all(of: 8)
        func risks(_ removed: Int...) throws -> [MembershipPlan.Risk: Int] {
            try MembershipPlan(
                removed.map { .remove(makeID(UInt64($0))) }, to: Membership(members), configuration: configuration
            ).risks
        }
        #expect(try risks(1) == [:])
        #expect(try risks(4) == [.lastCopy: 8])
        #expect(try risks(1, 2) == [.fewerCopies: 2, .fewerZones: 1])
        #expect(try risks(1, 3) == [.fewerCopies: 2])
    }

    @Test func `copies at members that cannot be reached do not count`() throws {
        let configuration = try makeConfiguration(8, 2)
        let members = (1...4).map { makeMember(makeID($0), holdings: $0 < 3 ? .all(of: 8) : .none(of: 8)) }
        func plan(removing number: UInt64, unreachable: UInt64) throws -> MembershipPlan {
            try MembershipPlan([.remove(makeID(number))], to: Membership(members), configuration: configuration) {
                $0 != makeID(unreachable)
            }
        }
        #expect(try plan(removing: 1, unreachable: 2).risks == [.lastCopy: 8])
        let good = try plan(removing: 2, unreachable: 2)
        #expect(good.risks.isEmpty && good.leastCopies == 1)
        #expect(try plan(removing: 3, unreachable: 1).risks.isEmpty, "it has no copy")
    }

    @Test func `impossible changes have a reason`() throws {
        var membership = Membership(makeMembers(2, seed: 5))
        let ids = membership.records.map(\.id)
        func failure(_ changes: [MembershipChange]) -> MembershipPlan.Failure? {
            do throws(MembershipPlan.Failure) {
                _ = try MembershipPlan(changes, to: membership, configuration: .standard)
                return nil
            } catch {
                return error
            }
        }
        let weights = [MembershipChange](repeating: .setWeight(ids[0], 7), count: PlanToken.changeLimit + 1)
        #expect(failure([]) == .wrongCount && failure(weights) == .wrongCount && failure(weights.dropLast()) == nil)
        #expect(failure(ids.map { .remove($0) }) == .nobodyRemains)
        membership.direct(ids[1], .remove)
        for change in [MembershipChange.remove(ids[1]), .setWeight(ids[1], 5), .remove(makeID(9))] {
            #expect(failure([change]) == .notAMember(change))
        }
    }

    @Test func `a plan shows what a zone or an admission moves`() throws {
        var members = makeMembers(6, zones: 2, seed: 8)
        members[5].state = .waiting
        let membership = settled(Array(members.dropLast()), .standard).merging(members[5])
        let admission = try MembershipPlan([.admit(members[5].id)], to: membership, configuration: .standard)
        #expect(admission.moves.contains { $0.to == members[5].id } && admission.risks.isEmpty)
        let others = members[..<5].filter { $0.zone == members[0].zone }.map {
            MembershipChange.setZone($0.id, members[1].zone)
        }
        let zones = try MembershipPlan(others, to: membership, configuration: .standard)
        #expect(zones.risks == [.fewerZones: 1])
        #expect(try PlanToken(text: zones.token.text) == zones.token)
        #expect(try PlanToken(text: admission.token.text) == admission.token)
    }

    @Test func `the longest plan has a token that can be read`() throws {
        let members = makeMembers(2, seed: 9)
        let zone = String(repeating: "z", count: Member.nameByteLimit)
        let changes = [MembershipChange](repeating: .setZone(members[0].id, zone), count: PlanToken.changeLimit)
        let token = try MembershipPlan(changes, to: Membership(members), configuration: .standard).token
        #expect(try PlanToken(text: token.text) == token)
    }

    @Test func `a token stays the same while partitions move, and changes with the members`() throws {
        let members = makeMembers(4, seed: 6)
        let changes: [MembershipChange] = [.remove(members[1].id), .setWeight(members[2].id, 250)]
        func token(_ membership: Membership) throws -> PlanToken {
            try MembershipPlan(changes, to: membership, configuration: .standard).token
        }
        let first = try token(Membership(members))
        #expect(try token(settled(members, .standard)) == first)
        #expect(try token(Membership(members + makeMembers(1, seed: 7))) != first)
        var reweighted = Membership(members)
        reweighted.apply(.setWeight(members[3].id, 101))
        #expect(try token(reweighted) != first)

        #expect(try PlanToken(text: first.text) == first)
        let text = first.text
        for wrong in [
            "", "plan", "AAAAAAAAAAA", String(text.dropLast()), text + "AA", String(repeating: "A", count: 9000),
        ] {
            #expect(throws: DecodingFailure.self) { try PlanToken(text: wrong) }
        }
    }
}
