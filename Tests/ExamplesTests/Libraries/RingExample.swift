import Ring
import Testing

@Suite("The example of Ring")
struct RingExample {
    @Test("The only member owns a key, and does not hold it yet")
    func replicas() {
        let (id, key) = (NodeID(high: 0, low: 1), "cart")
        // example: ring
        var membership = Membership()
        membership.merge(
            Member(
                id: id, name: "a", host: "10.0.0.1", port: 7400, zone: "north", state: .up,
                holdings: .none(of: 1024)))
        let ring = HashRing(membership, configuration: .standard)
        let replicas = ring.replicas(of: ring.partition(of: Token(key: key)))
        for position in replicas.indices {
            let member = ring.members[Int(replicas[position])]
            print(member.name, position < replicas.ownerCount, replicas.holds(at: position))
        }
        // end
        #expect(replicas.count == 1 && replicas.ownerCount == 1 && !replicas.holds(at: 0))
    }
}
