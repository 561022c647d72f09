import Testing
import Toystore

@Suite("Ordered listings and feeds of an embedded node and of a client", .serialized, .timeLimit(.minutes(1)))
struct QueryTests {
    private func check(ranges store: some KeyValueStore) async throws {
        func keys(_ entries: some AsyncSequence<RangePage.Entry, ClientFailure>) async throws -> [String] {
            var keys: [String] = []
            for try await entry in entries { keys.append(String(buffer: entry.key) + (entry.read?.latest?.text ?? "")) }
            return keys
        }
        for key in ["t/c", "t/a", "u", "t/d", "t/b", "s", "t/gone"] { try await store.put("!", for: key) }
        try await store.delete("t/gone")
        #expect(try await keys(store.entries(RangeRequest(limit: 2))) == ["s", "t/a", "t/b", "t/c", "t/d", "u"])
        #expect(try await keys(store.entries(prefix: "t/", from: "t/b")) == ["t/b!", "t/c!", "t/d!"])
        #expect(try await keys(store.entries(prefix: "t/", to: "t/c", reversed: true)) == ["t/b!", "t/a!"])
        await #expect(throws: ClientFailure.self) { try await keys(store.entries(prefix: "", from: "b", to: "a")) }

        await #expect(throws: ClientFailure.self) {
            try await keys(store.entries(prefix: "", options: RequestOptions(read: .count(9))))
        }

        // The context of an entry is good for a write.
        let read = try #require(try await store.perform(RangeRequest(includesValues: true)).entries.first?.read)
        try await store.put("new", for: "s", seeing: read.seen)
        #expect(try await store.get("s").values.map(\.text) == ["new"])
    }

    private func check(feeds store: some KeyValueStore) async throws {
        try await store.put("old", for: "t/a")
        let listing = try await store.perform(RangeRequest(prefix: ByteBuffer(string: "t/"), beginsFeed: true))
        let cursor = try #require(listing.changes)
        var feed = store.changes(prefix: "t/", after: cursor).makeAsyncIterator()
        try await store.put("other", for: "u")
        try await store.put("new", for: "t/b", timeToLive: .seconds(3600))
        let put = try #require(try await feed.next())
        #expect(String(buffer: put.key) == "t/b" && put.read.latest?.text == "new" && put.read.latest?.expiry != nil)

        async let deletion = store.delete("t/a")
        let deleted = try #require(try await feed.next())
        #expect(String(buffer: deleted.key) == "t/a" && deleted.read.values.isEmpty)
        _ = try await deletion
        let rest = try await store.perform(
            ChangesRequest(prefix: ByteBuffer(string: "t/"), cursor: deleted.cursor, wait: .milliseconds(10)))
        #expect(rest.changes.isEmpty)
    }

    private func check(manyFeeds store: some KeyValueStore) async throws {
        let cursor = try await store.perform(ChangesRequest()).cursor
        try await store.put(String(repeating: "x", count: 1_000_000), for: "large")
        let count = try await withThrowingTaskGroup { group in
            for _ in 0..<96 {
                group.addTask { try await store.changes(prefix: "", after: cursor).first { _ in true } != nil }
            }
            return try await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        #expect(count == 96)
    }

    @Test("Entries come in the order of their keys, in both directions", arguments: [false, true])
    func ranges(isClient: Bool) async throws {
        try await withStore(isClient: isClient) { try await check(ranges: $0) }
    }

    @Test("A feed continues a listing with puts and deletes", arguments: [false, true])
    func feeds(isClient: Bool) async throws {
        try await withStore(isClient: isClient) { try await check(feeds: $0) }
    }

    @Test("A feed of an embedded node ends when it is cancelled, and when the node stops")
    func ends() async throws {
        try await withNodes(1) { nodes in
            let cursor = try await nodes[0].perform(ChangesRequest()).cursor
            let feeds = (0..<2).map { _ in
                Task { for try await _ in nodes[0].changes(prefix: "", after: cursor) {} }
            }
            feeds[0].cancel()
            await #expect(throws: FeedFailure.self) { try await feeds[0].value }
            await nodes[0].stop()
            await #expect(throws: FeedFailure.failed(.closed)) { try await feeds[1].value }
        }
    }

    @Test("A client's feed continues at another member when its only given node stops")
    func failover() async throws {
        try await withNodes(3) { nodes in
            let client = try ToystoreClient(addresses: [nodes[2].address])
            async let _ = client.run()
            while client.responsiveMemberCount < 3 { await Task.yield() }
            let cursor = try await client.perform(ChangesRequest()).cursor
            async let first = client.changes(prefix: "", after: cursor).first { _ in true }
            await nodes[2].stop()
            try await nodes[0].put("value", for: "key")
            let change = try await first
            #expect(change?.read.latest?.text == "value")
        }
    }

    @Test("A large value reaches more feeds of one client than its connection can queue at once")
    func manyFeeds() async throws {
        try await withStore(isClient: true) { try await check(manyFeeds: $0) }
    }

    @Test("A cursor of another cluster is a resync")
    func resync() async throws {
        try await withNodes(1) { others in
            let cursor = try await others[0].perform(ChangesRequest()).cursor
            try await withStore(isClient: true) { store in
                let failure = await #expect(throws: FeedFailure.self) {
                    try await store.perform(ChangesRequest(cursor: cursor))
                }
                #expect(failure == .resync("the cursor knows none of the members of this cluster"))
            }
        }
    }
}
