import Gossip
import GossipNetwork
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct GossipNodeTests {
    private func names(at node: GossipNode) async -> [String] {
        await node.members.map { String(buffer: $0.metadata) }.sorted()
    }

    private func wait(until node: GossipNode, knows wanted: [String]) async throws {
        // The suite's time limit ends this loop if the members never match.
        while await names(at: node) != wanted { try await Task.sleep(for: .milliseconds(10)) }
    }

    @Test func `members find each other through a seed, and hear of one that leaves`() async throws {
        let first = try await GossipNode(port: 0, metadata: ByteBuffer(string: "a"))
        let seeds = ["\(first.address)"]
        let second = try await GossipNode(port: 0, seeds: seeds, metadata: ByteBuffer(string: "b"))
        let stranger = try await GossipNode(port: 0, seeds: seeds, cluster: "other", metadata: ByteBuffer(string: "x"))
        let third = try await GossipNode(port: 0, seeds: seeds, metadata: ByteBuffer(string: "c"))
        for node in [first, second, third] { try await wait(until: node, knows: ["a", "b", "c"]) }
        for _ in 0..<2 { await third.leave() }
        try await wait(until: second, knows: ["a", "b"])
        #expect(await names(at: stranger) == ["x"])
        for node in [second, first, stranger] { await node.leave() }

        var story: [String] = []
        for await event in second.events {
            if case .joined(let member) = event, member.address == third.address { story.append("joined") }
            if case .left(let member) = event, member.address == third.address { story.append("left") }
        }
        #expect(story == ["joined", "left"])
    }

    @Test func `a start that cannot work fails with its reason`() async throws {
        let running = try await GossipNode(port: 0)
        let starts: [(String, () async throws -> GossipNode)] = [
            ("cannot listen", { try await GossipNode(port: Int(running.address.port)) }),
            ("the port", { try await GossipNode(port: 70_000) }),
            ("the host", { try await GossipNode(host: "0.0.0.0", port: 0) }),
            ("the seed", { try await GossipNode(port: 0, seeds: ["a b"]) }),
            ("the seed", { try await GossipNode(port: 0, seeds: ["127.0.0.1"]) }),
            ("the metadata", { try await GossipNode(port: 0, metadata: ByteBuffer(repeating: 0, count: 513)) }),
        ]
        for (reason, start) in starts {
            let failure = await #expect(throws: GossipNode.StartFailure.self) { _ = try await start() }
            #expect(failure?.description.hasPrefix(reason) == true)
        }
        await running.leave()
    }
}
