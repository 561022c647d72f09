import Gossip
import NIOCore
import NIOPosix
import PortFixture
import RPC
import StateMachines
import Synchronization
import Testing

@testable import GossipNetwork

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
            ("the advertised", { try await GossipNode(port: 0, advertising: "name") }),
            ("the metadata", { try await GossipNode(port: 0, metadata: ByteBuffer(repeating: 0, count: 513)) }),
        ]
        for (reason, start) in starts {
            let failure = await #expect(throws: GossipNode.StartFailure.self) { _ = try await start() }
            #expect(failure?.description.hasPrefix(reason) == true)
            #expect(failure?.description.contains("--") == false)
        }
        await running.leave()
    }

    @Test func `a join returns with the members, or throws what the seeds have said`() async throws {
        let first = try await GossipNode(port: 0, metadata: ByteBuffer(string: "a"))
        try await first.join(timeout: .seconds(3600))
        let second = try await GossipNode(
            port: 0, seeds: ["localhost:\(first.address.port)"], metadata: ByteBuffer(string: "b"))
        try await second.join(timeout: .seconds(3600))
        #expect(await names(at: second) == ["a", "b"])

        let stranger = try await GossipNode(port: 0, seeds: ["\(first.address)"], cluster: "other")
        let refusal = await #expect(throws: GossipNode.Failure.self) {
            try await stranger.join(timeout: .seconds(3600))
        }
        #expect(
            refusal?.description.hasSuffix("\(first.address): it belongs to another group; check `cluster`") == true)

        let lonely = try await GossipNode(port: 0, seeds: ["127.0.0.1:\(try reservePort())"])
        var reason = ""
        while !reason.contains("connection refused: nothing listens") {
            try Task.checkCancellation()
            let failure = await #expect(throws: GossipNode.Failure.self) {
                try await lonely.join(timeout: .milliseconds(20))
            }
            reason = try #require(failure).description
        }
        for node in [first, second, stranger, lonely] { await node.leave() }
        await #expect(throws: GossipNode.Failure.self) { try await first.join() }
    }

    @Test(arguments: [("192.0.2.1:1", "it is on another machine"), ("[::1]:1", "the other IP version")])
    func `a seed that could not reach a member is not asked, and fails only the join`(seed: String, reason: String)
        async throws
    {
        let node = try await GossipNode(port: 0, seeds: [seed])
        let failure = await #expect(throws: GossipNode.Failure.self) { try await node.join(timeout: .seconds(3600)) }
        #expect(failure?.description.contains(reason) == true)
        await node.leave()
    }

    @Test(arguments: ["127.0.0.1", "localhost"]) func `a member that is its only seed has joined`(host: String)
        async throws
    {
        let port = try reservePort()
        let node = try await GossipNode(port: port, seeds: ["\(host):\(port)"])
        try await node.join(timeout: .seconds(3600))
        await node.leave()
    }

    @Test func `a name's other addresses count beside a member's own, and only names have aliases`() throws {
        let place = try GossipPlace(host: "127.0.0.1", port: 0, advertising: nil)
        var seeds = try SeedList(["all:1", "127.0.0.1:2"], for: place)
        #expect(seeds.addresses[1] == GossipAddress(host: "127.0.0.1", port: 2))
        seeds.note([.itself, .unsuitable("another group")], of: seeds.addresses[0])
        seeds.note([.itself], of: seeds.addresses[1])
        #expect(seeds.reasons == "all:1: another group")
    }

    @Test func `each reader gets the events, also after another was cancelled`() async throws {
        let first = try await GossipNode(port: 0)
        let impatient = Task { for await _ in first.events {} }
        impatient.cancel()
        await impatient.value
        let readers = [first.events, first.events]
        let second = try await GossipNode(port: 0, seeds: ["\(first.address)"])
        for reader in readers {
            #expect(await reader.contains { if case .joined = $0 { true } else { false } })
        }
        try await second.setMetadata(ByteBuffer(string: "ready"))
        await #expect(throws: GossipNode.Failure.self) {
            try await second.setMetadata(ByteBuffer(repeating: 0, count: 513))
        }
        // A later reader goes on where the others have stopped.
        let next = await first.events.compactMap { event -> String? in
            switch event {
            case .joined: "joined again"
            case .changed(let member): String(buffer: member.metadata)
            default: nil
            }
        }.first { _ in true }
        #expect(next == "ready")
        for node in [first, second] { await node.leave() }
    }

    @Test func `a member without seeds joins those that probe its predecessor`() async throws {
        let restarted = try await GossipNode(port: 0)
        let (requests, asked) = AsyncStream<Void>.makeStream()
        let server = try await RPCServer(port: reservePort()) { request in
            asked.yield()
            return request
        }
        let prober = try await GossipSocket.bind(
            host: "127.0.0.1", port: server.endpoint.port, eventLoop: MultiThreadedEventLoopGroup.singleton.next(),
            handlers: GossipSocket.Handlers { _, _ in })
        let pings = prober.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(100)) { _ in
            prober.send(Self.ping(NodeID(high: 2, low: 2)), to: restarted.address)
        }
        #expect(await requests.first { true } != nil)
        pings.cancel()
        await prober.close()
        await server.close()
        await restarted.leave()
    }

    @Test func `an unreachable member is forgotten in time`() async throws {
        let node = try await GossipNode(port: 0, forgettingAfter: .milliseconds(10))
        let nowhere = try #require(GossipAddress(host: "127.0.0.1", port: UInt16(try reservePort())))
        try await introduce(at: nowhere, as: .unreachable, to: node)
        #expect(await node.events.contains { if case .left = $0 { true } else { false } })
        await node.leave()
    }

    @Test func `the others know a member by the address that it advertises`() async throws {
        let first = try await GossipNode(port: 0)
        let port = try reservePort()
        let second = try await GossipNode(port: 0, advertising: "127.0.0.1:\(port)", seeds: ["\(first.address)"])
        try await second.join(timeout: .seconds(3600))
        #expect(await first.members.contains { $0.address.port == port })
        for node in [second, first] { await node.leave() }
    }

    @Test func `a member answers probes while tasks occupy all threads`() async throws {
        final class Flag: Sendable { let isSet = Atomic(false) }
        let node = try await GossipNode(port: 0)
        let target = try #require(await node.members.first).id
        let answer = Flag()
        let prober = try await GossipSocket.bind(
            host: "127.0.0.1", port: 0, eventLoop: MultiThreadedEventLoopGroup.singleton.next(),
            handlers: GossipSocket.Handlers { _, _ in answer.isSet.store(true, ordering: .relaxed) })
        let end = ContinuousClock.now + .seconds(40)
        let pings = prober.eventLoop.scheduleRepeatedTask(initialDelay: .milliseconds(200), delay: .seconds(1)) { _ in
            prober.send(Self.ping(target), to: node.address)
        }
        await withDiscardingTaskGroup { group in
            for _ in 0..<1000 { group.addTask { while !answer.isSet.load(ordering: .relaxed), .now < end {} } }
        }
        #expect(.now < end)
        pings.cancel()
        await prober.close()
        await node.leave()
    }

    private static func ping(_ target: NodeID) -> GossipDatagram {
        GossipDatagram(
            cluster: ClusterTag(name: "gossip"),
            message: .ping(sequence: 1, source: NodeID(high: 1, low: 1), target: target, digest: 0), updates: [])
    }

    /// Tells a member of one that does not run.
    private func introduce(at address: GossipAddress, as status: GossipMember.Status, to node: GossipNode) async throws
    {
        let member = try #require(
            GossipMember(id: NodeID(high: 1, low: 1), address: address, incarnation: 1, status: status))
        var bytes = ByteBuffer()
        GossipState(cluster: ClusterTag(name: "gossip"), sender: member.id, members: [GossipUpdate(member)])
            .encode(into: &bytes)
        let connection = try await RPCClientConnection.connect(to: node.address.endpoint)
        _ = try await connection.call(bytes, timeout: .seconds(50))
        await connection.close()
    }
}
