import Foundation
import Hashing
import NodeRuntime
import Testing
import Toystore

@Suite("The client, with real nodes", .timeLimit(.minutes(2)))
struct ClientTests {
    private func start(seeds: [String]) async throws -> ToystoreNode {
        var configuration = try ServerConfiguration.inMemory(seeds: seeds)
        configuration.eventLoops = 1
        if seeds.isEmpty { (configuration.partitions, configuration.hash) = (16, .md5) }
        return try await ToystoreNode.start(configuration, logger: quiet)
    }

    /// Returns whether each of some puts was received by the first owner of its key.
    private func putsReachTheirCoordinators(_ client: ToystoreClient) async throws -> Bool {
        func counts() async throws -> [String: Int] {
            Dictionary(uniqueKeysWithValues: try await client.status().members.map { ($0.id, $0.load?.puts ?? 0) })
        }
        var expected = try await counts()
        for key in (0..<40).map({ "key \($0)" }) {
            expected[try await client.locate(key).owners[0].id, default: 0] += 1
            try await client.put("value", for: key)
        }
        return try await counts() == expected
    }

    @Test func `it follows the membership, and no put is forwarded, whatever the hash function`() async throws {
        var nodes = [try await start(seeds: [])]
        var configuration = ClientConfiguration()
        configuration.refreshInterval = .milliseconds(20)
        configuration.timeout = .seconds(30)
        let client = try ToystoreClient(addresses: [nodes[0].address], configuration: configuration)
        async let _ = client.run()
        try await client.put("value", for: "first")
        for _ in 0..<3 { nodes.append(try await start(seeds: [nodes[0].address])) }
        for node in nodes { try await node.whenServing() }
        while try await !putsReachTheirCoordinators(client) {}

        // The only node that the client was given.
        await nodes[0].stop()
        #expect(try await client.get("first").latest?.text == "value")
        #expect(try await client.ring().partitions == 16)
        for node in nodes { await node.stop() }
    }

    @Test func `it plans and commits changes, as an embedded node does`() async throws {
        try await withNodes(1) { nodes in
            let client = try ToystoreClient(addresses: [nodes[0].address])
            #expect(try await client.ring() == nodes[0].ring())
            #expect(try await client.locate("key") == nodes[0].locate("key"))
            #expect(try await client.plan([.leave("nobody")]).outcome == .invalid)
            let first = try #require(try await client.plan([.weight(200, of: nodes[0].name)]).plan)
            #expect(try await client.commit(first).outcome == .applied)
            let second = try #require(try await nodes[0].plan([.zone("b", of: nodes[0].name)]).plan)
            #expect(try await nodes[0].commit(second).outcome == .applied)
            let member = try await client.status().members[0]
            #expect(member.weight == 200 && member.zone == "b")
            await client.close()
        }
    }

    @Test(arguments: [false, true])
    func `concurrent updates lose nothing, and an update merges siblings or deletes`(isClient: Bool) async throws {
        try await withStore(isClient: isClient) { store in
            let options = RequestOptions(timeout: .seconds(60))
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<20 {
                    group.addTask {
                        try await store.update("count", as: Int.self, options: options) { ($0.max() ?? 0) + 1 }
                    }
                }
            }
            #expect(try await store.get("count", as: Int.self) == 20)

            for text in ["a", "b", "b"] { try await store.put(text, for: "text", seeing: .seen(CausalContext())) }
            #expect(try await store.update("text") { $0.compactMap(\.text).sorted().joined() } == "ab")
            #expect(try await store.get("text").values.map(\.text) == ["ab"])
            await #expect(throws: DecodingError.self) { try await store.update("text", as: Int.self) { $0.first } }
            try await store.update("text") { _ in nil }
            #expect(try await store.get("text").values.isEmpty)
        }
    }

    @Test(arguments: [false, true])
    func `a batch returns its results in order, and data and JSON come back as they were written`(isClient: Bool)
        async throws
    {
        try await withStore(isClient: isClient) { store in
            let keys = (0..<300).map { "key \($0)" }
            let written = await store.put(Dictionary(uniqueKeysWithValues: zip(keys + [""], keys + ["no key"])))
            #expect(written.filter { (try? $0.value.get()) == nil }.map(\.key) == [""])
            #expect(try await store.get(keys: keys).map { $0.latest?.text } == keys)

            try await store.put(Data([0, 255]), for: "data")
            #expect(try await store.get("data").latest?.data == Data([0, 255]))
            try await store.put(json: ["milk": 2], for: "json")
            #expect(try await store.get("json", as: [String: Int].self) == ["milk": 2])
            #expect(try await store.get("json").latest?.contentType == "application/json")
        }
    }
}
