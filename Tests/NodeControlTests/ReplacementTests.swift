import NodeControl
import Ring
import StateMachines
import Testing

@Suite struct ReplacementTests {
    private let ring = RingConfiguration(partitions: 16, replicas: 3) ?? .standard
    private let own = NodeID(high: 9, low: 9)

    private func id(_ number: UInt64) -> NodeID { NodeID(high: number, low: number) }

    private func member(_ id: NodeID, _ name: String, isNew: Bool = false) -> Member {
        Member(
            id: id, name: name, host: "host", port: 1, state: isNew ? .joining : .up,
            holdings: isNew ? .none(of: 16) : .all(of: 16), softwareVersion: Member.ownSoftwareVersion)
    }

    private var three: Membership { Membership((1...3).map { member(id($0), "n\($0)") }) }

    /// Returns what a new node does, in a few words.
    private func start(
        _ name: String, replacing text: String, in membership: Membership, running: [UInt64], isInMemory: Bool = false
    ) -> String {
        guard let replacement = Replacement(of: text, by: name, isInMemory: isInMemory, in: membership) else {
            return "joins"
        }
        var enrolled = membership
        enrolled.enroll(member(own, name, isNew: true))
        switch replacement.outcome(for: own, in: enrolled, ring, running: Set(running.map(id) + [own])) {
        case .takePlace(let old, let result): return "\(old.name) is \(result[old.id]?.effectiveState ?? .up)"
        case .wait(let reason, _): return "waits: \(reason)"
        case .refuse(let reason): return "refuses: \(reason)"
        }
    }

    @Test func `a start removes a member only if the running ones have every acknowledged write`() {
        #expect(start("n3", replacing: "n3", in: three, running: [1, 2]) == "n3 is removed")
        #expect(start("n4", replacing: "n3", in: three, running: [1, 3]) == "n3 is leaving")
        #expect(start("n3", replacing: "n3", in: three, running: [1]).hasSuffix("toystore remove n2 n3"))
        var unrestored = three
        unrestored.apply(.remove(id(2)))
        unrestored.enroll(member(id(5), "n2", isNew: true))
        #expect(start("n3", replacing: "n3", in: unrestored, running: [1, 5]).hasSuffix("toystore remove n3"))
    }

    @Test func `a node that has waited for a member goes on waiting if an operator removes only that one`() throws {
        var membership = three
        membership.apply(.remove(id(2)))
        let replacement = try #require(Replacement(of: "n3", by: "n3", isInMemory: false, in: membership))
        membership.enroll(member(own, "n3", isNew: true))
        let outcome = replacement.outcome(for: own, in: membership, ring, running: [id(1), own], awaited: [id(2)])
        guard case .wait(let reason, let awaited) = outcome else { throw CancellationError() }
        #expect(reason.hasSuffix("toystore remove n3") && awaited == [id(2), id(3)])
    }

    @Test func `replacements without disks do not hold each other back`() throws {
        var merged = three
        for number in UInt64(2)...3 {
            let (name, new) = ("n\(number)", id(number + 10))
            var membership = three
            let replacement = try #require(Replacement(of: name, by: name, isInMemory: true, in: membership))
            membership.enroll(member(new, name, isNew: true))
            let outcome = replacement.outcome(for: new, in: membership, ring, running: [id(1), new])
            if case .takePlace(_, let result) = outcome { merged.merge(result) }
        }
        #expect(merged.records.count == 5 && merged.conflicts.isEmpty)
    }

    @Test func `a node without a disk does not wait for its predecessor's`() {
        #expect(start("n3", replacing: "n3", in: three, running: [1], isInMemory: true) == "n3 is removed")
        #expect(start("n4", replacing: "n3", in: three, running: [1], isInMemory: true).hasPrefix("waits"))
    }

    @Test func `a setting that may be left over expels nobody`() {
        var membership = three
        membership.enroll(member(id(4), "n4", isNew: true))
        membership.apply(.replace(id(3), with: id(4), isAlive: false))
        #expect(start("n4", replacing: "n3", in: membership, running: [1, 2]) == "joins")
        #expect(start("n4", replacing: "n9", in: membership, running: [1, 2]).contains("there is no member n9"))
        membership.enroll(member(id(5), "n3"))
        #expect(start("n4", replacing: "n3", in: membership, running: [1, 2, 5]).contains("use --replace n4"))
        membership.apply(.remove(id(4)))
        #expect(
            start("n4", replacing: "n3", in: membership, running: [1, 2, 5]).contains("an earlier n4 has replaced"))
        #expect(start("n4", replacing: "\(id(5))", in: membership, running: [1, 2, 5]) == "n3 is leaving")
    }

    @Test func `a name of two dead members is not confused with this node`() {
        var membership = three
        membership.enroll(member(id(4), "n3"))
        let refusal = start("n3", replacing: "n3", in: membership, running: [1, 2])
        #expect(refusal.contains("\(id(4))") && !refusal.contains("\(own)"))
    }
}
