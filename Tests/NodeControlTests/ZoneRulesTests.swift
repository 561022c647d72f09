import NodeControl
import Ring
import StateMachines
import Testing

/// Memberships are written with a letter for the zone of each member, and `-` for none. The members are n1, n2 and so
/// on.
@Suite struct ZoneRulesTests {
    private func id(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }

    private func member(_ number: Int, in zone: Character, _ state: MemberState = .up) -> Member {
        Member(
            id: id(number), name: "n\(number)", host: "host", port: 1, zone: zone == "-" ? "" : "\(zone)", state: state,
            holdings: state == .up ? .all(of: 16) : .none(of: 16), softwareVersion: Member.ownSoftwareVersion)
    }

    private func membership(_ zones: some Sequence<Character>) -> Membership {
        Membership(zones.enumerated().map { member($0 + 1, in: $1) })
    }

    /// Returns the obstacle of each node but the first, if they join one after another.
    private func obstacles(_ zones: String, replicas: Int) -> [String?] {
        zones.enumerated().dropFirst().map { count, zone in
            ZoneRules.obstacle(
                toJoin: member(count + 1, in: zone, .joining), in: membership(zones.prefix(count)), replicas: replicas)
        }
    }

    @Test(arguments: [
        ("aaabbbab", 6), ("aaaaaabbb", 6), ("ababab", 6), ("aaabbbccc", 9), ("caaabbbab", 7), ("abcabcabc", 6),
        ("abcdabcdabcd", 6), ("abcabcabc", 5), ("aaabbbcccd", 3), ("------aaa", 6),
    ])
    func `sites and usual zones grow without an operator`(zones: String, replicas: Int) {
        #expect(obstacles(zones, replicas: replicas).compactMap(\.self) == [])
    }

    @Test(arguments: [
        ("aaabbbA", 6, "\"A\" is none of"), ("aaabbB", 6, "\"B\" is none of"), ("aaabbb-", 9, "\"\" is none of"),
        ("aaabbbc", 7, "\"c\" is none of"), ("caaabbbc", 7, "the sites a and b would have only 2 owners"),
    ])
    func `a node waits if its zone cannot be a site, or takes owners from one`(
        zones: String, replicas: Int, reason: String
    ) {
        let all = obstacles(zones, replicas: replicas)
        #expect(all.dropLast().allSatisfy { $0 == nil })
        #expect(all.last??.contains(reason) == true && all.last??.hasSuffix("--admit n\(zones.count)") == true)
    }

    @Test(
        arguments: [
            ("aaabbb", 6, "a", nil), ("aaabbb", 6, "b", "the site a would have only 2 owners"),
            ("aaabbb", 6, "-", "none of"), ("abc", 3, "b", "only 2 zones"), ("abc", 3, "d", nil),
            ("caaabbb", 7, "c", nil),
        ] as [(String, Int, Character, String?)])
    func `a replacement is refused if its plan would be`(zones: String, replicas: Int, zone: Character, reason: String?)
        throws
    {
        var enrolled = membership(zones)
        let replacement = try #require(Replacement(of: "n1", by: "n20", isInMemory: false, in: enrolled))
        enrolled.enroll(member(20, in: zone, .joining))
        let ring = try #require(RingConfiguration(partitions: 16, replicas: replicas))
        switch replacement.outcome(for: id(20), in: enrolled, ring, running: Set((2...20).map(id))) {
        case .takePlace: #expect(reason == nil)
        case .refuse(let text): #expect(reason.map { text.contains($0) } == true && text.contains("--zone a, like n1"))
        case .wait(let text, _): Issue.record("\(text)")
        }
    }

    @Test func `a restart changes the zone only if that moves no member`() {
        let known = membership("aabc")
        func refusal(_ zone: String, _ known: Membership, seed: Membership? = nil) -> String? {
            ZoneRules.refusal(ofRestart: id(3), in: zone, known: known, consulting: [seed].compactMap(\.self))
        }
        #expect(refusal("b", known) == nil)
        #expect(refusal("a", known)?.hasSuffix("--zone b; to move it, run toystore zone n3 \"a\" first") == true)
        #expect(refusal("", known) != nil)

        var moved = known
        moved.apply(.setZone(id(3), "a"))
        #expect(refusal("a", moved) == nil && refusal("b", moved) == nil && refusal("d", moved) == nil)
        #expect(refusal("a", known, seed: moved) == nil && refusal("d", known, seed: moved) != nil)

        #expect(refusal("a", Membership([member(3, in: "b")])) == nil)
        let waiting = Membership([member(1, in: "a"), member(3, in: "b", .waiting)])
        var admitted = waiting
        admitted.apply(.admit(id(3)))
        #expect(refusal("a", waiting) == nil && refusal("a", waiting, seed: admitted) != nil)
    }
}
