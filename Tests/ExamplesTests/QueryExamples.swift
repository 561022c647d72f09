import Foundation
import Synchronization
import Testing
import Toystore

@Suite("The examples of ordered listings and feeds", .timeLimit(.minutes(1)))
struct QueryExamples {
    /// A store whose feed loses the change of one key, and says so.
    private final class Forgetful: KeyValueStore {
        let node: ToystoreNode
        let resyncCount = Mutex(0)

        init(_ node: ToystoreNode) { self.node = node }

        func perform(_ get: GetRequest) async throws(ClientFailure) -> ReadResult { try await node.perform(get) }
        func perform(_ put: PutRequest) async throws(ClientFailure) -> WriteResult { try await node.perform(put) }
        func perform(_ list: ListRequest) async throws(ClientFailure) -> KeyPage { try await node.perform(list) }
        func perform(_ range: RangeRequest) async throws(ClientFailure) -> RangePage { try await node.perform(range) }

        func perform(_ request: ChangesRequest) async throws(FeedFailure) -> ChangePage {
            let page = try await node.perform(request)
            guard page.changes.contains(where: { $0.key == ByteBuffer(string: "flag/lost") }) else { return page }
            resyncCount.withLock { $0 += 1 }
            throw .resync("a test wants it")
        }
    }

    @Test("A table is read by its prefix, by a range, and backwards")
    func table() async throws {
        let store = try await ToystoreNode.start(.inMemory())
        try await store.put(json: ["tea"], for: "order/adam/2026-03-05")
        // example: table
        try await store.put(json: ["milk"], for: "order/ada/2026-02-27")
        try await store.put(json: ["eggs"], for: "order/ada/2026-03-14")
        try await store.put(json: ["rice"], for: "order/ada/2026-04-01")

        var march: [String] = []
        for try await order in store.entries(prefix: "order/ada/", from: "order/ada/2026-03", to: "order/ada/2026-04") {
            march += try order.read?.latest?.decoded(as: [String].self) ?? []
        }
        let newest = try await store.entries(prefix: "order/ada/", reversed: true).first { _ in true }
        // end
        #expect(march == ["eggs"] && newest?.key == ByteBuffer(string: "order/ada/2026-04-01"))
        await store.stop()
    }

    @Test("A cache follows puts, deletes and expiry, and is right again after a resync")
    func cache() async throws {
        // example: cache
        actor Cache {
            private var values: [ByteBuffer: StoredValue] = [:]

            func text(of key: String) -> String? {
                guard let value = values[ByteBuffer(string: key)] else { return nil }
                let now = UInt64(Date().timeIntervalSince1970 * 1000)
                return (value.expiry ?? .max) > now ? value.text : nil
            }

            /// Keeps the cache right until the task is cancelled.
            func follow(_ prefix: String, in store: some KeyValueStore) async throws {
                while true {
                    let cursor = try await load(prefix, from: store)
                    do {
                        for try await change in store.changes(prefix: prefix, after: cursor) {
                            values[change.key] = change.read.latest
                        }
                    } catch FeedFailure.resync {
                        continue
                    }
                }
            }

            private func load(_ prefix: String, from store: some KeyValueStore) async throws -> ChangeCursor? {
                var request = RangeRequest(prefix: ByteBuffer(string: prefix), includesValues: true, beginsFeed: true)
                var listed: [ByteBuffer: StoredValue] = [:]
                while true {
                    let page = try await store.perform(request)
                    for entry in page.entries { listed[entry.key] = entry.read?.latest }
                    guard let next = page.next else {
                        values = listed
                        return page.changes
                    }
                    request.after = next
                }
            }
        }
        // end
        let (node, cache) = (try await ToystoreNode.start(.inMemory()), Cache())
        func wait(until key: String, is text: String?) async throws {
            while await cache.text(of: key) != text {
                try Task.checkCancellation()
                await Task.yield()
            }
        }
        for key in ["flag/kept", "flag/deleted", "flag/lost"] { try await node.put("old", for: key) }
        let store = Forgetful(node)
        let following = Task { try await cache.follow("flag/", in: store) }
        try await wait(until: "flag/lost", is: "old")
        try await node.put("new", for: "flag/kept")
        try await node.delete("flag/deleted")
        try await wait(until: "flag/kept", is: "new")
        try await wait(until: "flag/deleted", is: nil)

        try await node.delete("flag/lost")
        try await wait(until: "flag/lost", is: nil)
        #expect(store.resyncCount.withLock { $0 } > 0)
        #expect(await cache.text(of: "flag/kept") == "new")

        try await node.put("brief", for: "flag/kept", timeToLive: .milliseconds(300))
        try await wait(until: "flag/kept", is: nil)
        following.cancel()
        await #expect(throws: (any Error).self) { try await following.value }
        await node.stop()
    }
}
