import FoundationEssentials
import Ring
import StateMachines
import Testing

@testable import ClusterMessages
@testable import NodeControl

@Suite struct RequestedChangeTests {
    private static func member(_ high: UInt64, _ name: String) -> Member {
        Member(
            id: NodeID(high: high, low: 1), name: name, host: "10.0.0.1", port: 7400, state: .up, holdings: .none(of: 1)
        )
    }

    /// Two members are called n2: a dead one, and its successor.
    private static let membership: Membership = {
        var membership = Membership([
            member(0x1111_0000_0000_0000, "n1"), member(0x2222_0000_0000_0000, "n2"),
            member(0x2222_ff00_0000_0000, "n2"), member(0x3333_0000_0000_0000, "n3"),
        ])
        membership.apply(.remove(NodeID(high: 0x3333_0000_0000_0000, low: 1)))
        return membership
    }()
    private static let dead = membership.records[1].id
    private static let new = membership.records[2].id

    private func result(_ change: RequestedChange, bothReachable: Bool = false) -> Result<
        MembershipChange, MembershipRequestFailure
    > {
        do throws(MembershipRequestFailure) {
            return .success(
                try change.resolved(in: Self.membership) { bothReachable || $0.id != Self.dead })
        } catch {
            return .failure(error)
        }
    }

    private func reason(_ change: RequestedChange, bothReachable: Bool = false) -> String {
        if case .failure(let failure) = result(change, bothReachable: bothReachable) { failure.reason } else { "" }
    }

    @Test func `members are found by name, by ID and by its first digits`() {
        let first = Self.membership.records[0].id
        for text in ["n1", "1111", "\(first)", "\(first)".uppercased()] {
            #expect(result(.remove(text)) == .success(.remove(first)))
        }
        #expect(result(.weight(50, of: "n1")) == .success(.setWeight(first, 50)))
        #expect(result(.zone("b", of: "n1")) == .success(.setZone(first, "b")))
        #expect(result(.admit("n1")) == .success(.admit(first)))
    }

    @Test func `of two members with one name, a removal means the dead one, and a weight the other`() {
        #expect(result(.remove("n2")) == .success(.remove(Self.dead)))
        #expect(result(.weight(5, of: "n2")) == .success(.setWeight(Self.new, 5)))
        #expect(reason(.remove("n2"), bothReachable: true).hasPrefix("n2 can be several members: \(Self.dead) at "))
        #expect(reason(.remove("2222")).hasSuffix("use the beginning of the ID"))
        #expect(result(.remove("2222ff")) == .success(.remove(Self.new)))
    }

    @Test func `a node cannot take its own place`() {
        #expect(
            reason(.replace("n1", with: "1111"))
                == "n1 names only the node that is to take its place; the other members are n2")
    }

    @Test func `a repeated removal does not remove the successor`() throws {
        var membership = Self.membership
        membership.apply(.remove(Self.dead))
        func remove(_ text: String) throws(MembershipRequestFailure) -> MembershipChange {
            try RequestedChange.remove(text).resolved(in: membership) { _ in true }
        }
        let failure = try #require(throws: MembershipRequestFailure.self) { try remove("n2") }
        #expect(failure.reason.hasSuffix("remove it by its ID, \(Self.new)"))
        #expect(try remove("\(Self.new)") == .remove(Self.new))
    }

    @Test func `a change that makes no sense has a reason`() {
        #expect(reason(.remove("n9")) == "there is no member n9; the members are n1, n2")
        #expect(reason(.remove("n3")) == "there is no member n3; the members are n1, n2")
        #expect(reason(.remove("111")).hasPrefix("there is no member 111"), "three digits are too few")
        for weight in [0, -1, 10_001, .max] {
            #expect(reason(.weight(weight, of: "n1")) == "a weight must be from 1 to 10000")
        }
        #expect(reason(.zone(String(repeating: "z", count: 65), of: "n1")) == "a zone must have at most 64 bytes")
    }

    @Test func `a departure can be cancelled by name until the member has left`() {
        let first = Self.membership.records[0].id
        #expect(result(.leave("n1")) == .success(.leave(first)))
        #expect(result(.stay("n1")) == .success(.stay(first)))
        var membership = Self.membership
        membership.apply(.leave(first))
        membership.amend(first) { $0.state = .left }
        for text in ["n1", "\(first)"] {
            #expect(
                throws: MembershipRequestFailure("\(text) has left already, and can only join again", isTooLate: true)
            ) {
                try RequestedChange.stay(text).resolved(in: membership) { _ in true }
            }
        }
    }

    @Test func `a replacement of the same name takes the place of the dead member`() {
        #expect(
            result(.replace("n2", with: "2222ff")) == .success(.replace(Self.dead, with: Self.new, isAlive: false)))
        #expect(result(.replace("n1", with: "2222ff")) == .success(.replace(id("n1"), with: Self.new, isAlive: true)))
    }

    private func id(_ name: String) -> NodeID { Self.membership.records.first { $0.name == name }?.id ?? .zero }

    @Test(arguments: [
        (RequestedChange.leave("a"), #"{"leave":"a"}"#), (.stay("a"), #"{"stay":"a"}"#),
        (.remove("a"), #"{"remove":"a"}"#), (.replace("a", with: "b"), #"{"replace":"a","with":"b"}"#),
        (.weight(5, of: "a"), #"{"of":"a","weight":5}"#), (.zone("b", of: "a"), #"{"of":"a","zone":"b"}"#),
        (.admit("a"), #"{"admit":"a"}"#),
    ])
    func `each change has its own JSON`(change: RequestedChange, json: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        #expect(String(decoding: try encoder.encode(change), as: UTF8.self) == json)
        #expect(try JSONDecoder().decode(RequestedChange.self, from: Data(json.utf8)) == change)
    }

    @Test func `an object with the keys of several changes, or of none, is rejected`() {
        for json in [
            #"{"remove":"a","weight":5}"#, #"{"replace":"a"}"#, "{}", #"{"of":"a"}"#,
            #"{"of":"a","zone":"b","weight":5}"#,
        ] {
            #expect(throws: DecodingError.self) {
                try JSONDecoder().decode(RequestedChange.self, from: Data(json.utf8))
            }
        }
    }
}
