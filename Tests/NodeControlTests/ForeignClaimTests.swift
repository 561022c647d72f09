import Ring
import StateMachines
import Testing

@testable import NodeControl

@Suite struct ForeignClaimTests {
    private static func member(_ number: UInt64, port: UInt16) -> Member {
        Member(
            id: NodeID(high: number, low: number), name: "n\(port)", host: "host", port: port, state: .up,
            holdings: .all(of: 16))
    }

    private let old: Member = member(1, port: 1)
    private let current: Member = member(2, port: 1)
    private let peer: Member = member(3, port: 2)

    @Test func `between clusters at the same addresses, a claim ends with the calls or with its member`() {
        let own = Membership([Self.member(4, port: 1), Self.member(5, port: 2)])
        var other = Membership([old, current, peer])
        other.apply(.remove(old.id))
        var claim = ForeignClaim()
        claim.noteCall(of: old.id, in: other, own: own, at: .zero)
        #expect(claim.explanation == nil)
        for id in [current.id, old.id] { claim.noteCall(of: id, in: other, own: own, at: .zero) }
        claim.expire(at: Instant.zero.advanced(by: .seconds(59)))
        #expect(claim.explanation?.contains("the member n1 of another cluster") == true && claim.lasting == nil)

        var lapsed = claim
        lapsed.expire(at: Instant.zero.advanced(by: .seconds(60)))
        other.apply(.remove(current.id))
        claim.noteCall(of: current.id, in: other, own: own, at: .zero)
        #expect([lapsed, claim] == [ForeignClaim(), ForeignClaim()])
    }

    @Test func `only a restarted node whose cluster has members of its own serves at a claimed address`() {
        let node: Member = Self.member(4, port: 1)
        func claim(beside ports: [UInt16], isRestart: Bool) -> ForeignClaim {
            var claim = ForeignClaim()
            claim.noteCall(
                of: current.id, in: Membership([current, peer]),
                own: Membership([node] + ports.map { Self.member(10 + UInt64($0), port: $0) }),
                restarted: isRestart ? node.id : nil, at: .zero)
            return claim
        }
        let refusing: [ForeignClaim] = [
            claim(beside: [], isRestart: true), claim(beside: [2], isRestart: true),
            claim(beside: [3], isRestart: false),
        ]
        #expect(refusing.allSatisfy { $0.explanation != nil && $0.note == nil })
        var serving: ForeignClaim = claim(beside: [3], isRestart: true)
        #expect(serving.explanation == nil && serving.lasting == nil && serving.note?.contains("member n1") == true)
        serving.expire(at: Instant.zero.advanced(by: .seconds(60)))
        #expect(serving == ForeignClaim())
    }

    @Test func `the claim of a cluster with further members outlasts its calls and an eviction`() {
        let own = Membership([Self.member(4, port: 1)])
        var other = Membership([current, peer])
        var claim = ForeignClaim()
        claim.noteCall(of: current.id, in: other, own: own, at: .zero)
        other.apply(.remove(current.id))
        claim.noteCall(of: current.id, in: other, own: own, at: .zero)
        claim.expire(at: Instant.zero.advanced(by: .seconds(86400)))
        #expect(claim.lasting == ForeignClaim.Expected(id: current.id, name: "n1") && claim.explanation != nil)
    }
}
