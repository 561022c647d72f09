import Gossip
import StateMachines
import Testing

@Suite("The examples of Gossip and of its driver")
struct GossipExamples {
    private struct Timer {
        var deadline: Instant?

        mutating func set(to deadline: Instant?) { self.deadline = deadline }
    }

    @Test("A member stores its incarnation, and then asks its seed")
    func join() throws {
        var generator = SeededGenerator(seed: 1)
        let address = try #require(GossipAddress(host: "10.0.0.2", port: 7946))
        let seeds = [try #require(GossipAddress(host: "10.0.0.1", port: 7946))]
        let (metadata, highestPersisted, now) = (ByteBuffer(), UInt64(4), Instant.zero)
        // example: gossip
        var gossip = SWIM(
            id: NodeID(from: &generator), address: address, metadata: metadata,
            cluster: ClusterTag(name: "orders"), restoredIncarnation: highestPersisted, seed: generator.next())
        var effects = Effects<GossipEffect>()
        gossip.receive(.join(seeds: seeds), at: now, into: &effects)
        // end
        guard case .persistIncarnation(let incarnation) = effects.takeAll().first else {
            Issue.record("the member does not store its incarnation first")
            return
        }
        #expect(incarnation > highestPersisted)

        var (machine, timer, asked) = (gossip, Timer(), [GossipAddress]())
        let event = GossipEvent.incarnationPersisted(incarnation)
        func carryOut(_ effect: GossipEffect) {
            if case .pushPull(_, let seed) = effect { asked.append(seed) }
        }
        // example: driver
        machine.receive(event, at: now, into: &effects)
        effects.drain { carryOut($0) }
        timer.set(to: machine.nextDeadline)
        // end
        #expect(asked == seeds && timer.deadline != nil)
    }
}
