import Hashing
import Ring
import Testing

@Suite struct NamedRingTests {
    private let keys = (0..<2000).map { "key \($0)" }

    @Test func `the order and the repetitions of names do not matter`() {
        let (ring, other) = (HashRing(names: ["a", "b", "c", "d"]), HashRing(names: ["d", "b", "a", "c", "a"]))
        #expect(keys.allSatisfy { ring.owners(of: $0) == other.owners(of: $0) && Set(ring.owners(of: $0)).count == 3 })
        #expect(HashRing(names: []).owners(of: "cart").isEmpty && HashRing(names: [""]).owners(of: "") == [""])
    }

    @Test func `a new name takes its share, and little else moves`() throws {
        let single = try #require(RingConfiguration(replicas: 1))
        let before = HashRing(names: ["a", "b", "c"], configuration: single)
        let after = HashRing(names: ["a", "b", "c", "d"], configuration: single)
        #expect((420...580).contains(keys.count { after.owners(of: $0) == ["d"] }))
        #expect(keys.count { after.owners(of: $0) != before.owners(of: $0) } < 640)
    }

    @Test func `a name's share follows its weight`() throws {
        let single = try #require(RingConfiguration(replicas: 1))
        let ring = HashRing(names: ["a", "b", "c"], weights: ["a": 200, "absent": 1], configuration: single)
        #expect((900...1100).contains(keys.count { ring.owners(of: $0) == ["a"] }))
        #expect((420...580).contains(keys.count { ring.owners(of: $0) == ["b"] }))
    }

    @Test func `the placement is the same in every release`() {
        let ring = HashRing(names: ["a", "b", "c", "d", "e"])
        #expect(
            keys.prefix(8).map { ring.owners(of: $0).joined() } == [
                "acd", "acb", "dbc", "ecb", "cde", "edb", "dec", "cda",
            ])
    }

    @Test func `a ring of names places a key by its own hash function`() throws {
        let ring = HashRing(names: ["a", "b", "c", "d"], configuration: try #require(RingConfiguration(hash: .md5)))
        let standard = HashRing(names: ["a", "b", "c", "d"])
        #expect(keys.contains { ring.owners(of: $0) != standard.owners(of: $0) })
    }
}
