import Testing
import Toystore

@Suite("Atomic operations, with real nodes", .timeLimit(.minutes(3)))
struct AtomicTests {
    private static let patience = Duration.seconds(60)

    /// Runs a test with three nodes, and with a client of the last one as the fourth store.
    private func withStores(_ body: ([any KeyValueStore]) async throws -> Void) async throws {
        try await withNodes(3) { nodes in
            let client = try ToystoreClient(addresses: [nodes[2].address])
            async let _ = client.run()
            try await body(nodes + [client])
        }
    }

    /// Runs `count` tasks for each store at once, and returns their results.
    private func race<Value: Sendable>(
        _ count: Int, at stores: [any KeyValueStore],
        _ body: @escaping @Sendable (any KeyValueStore, _ number: Int) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: Value.self) { group in
            for number in 0..<count * stores.count {
                group.addTask { try await body(stores[number % stores.count], number) }
            }
            var values: [Value] = []
            for try await value in group { values.append(value) }
            return values
        }
    }

    /// Returns the failure of an operation, or `nil` if it succeeds.
    private static func failure<Value>(_ body: () async throws -> Value) async throws -> AtomicFailure? {
        do {
            _ = try await body()
            return nil
        } catch let failure as AtomicFailure {
            return failure
        }
    }

    @Test func `concurrent increments and updates add up, and one writer wins a race`() async throws {
        try await withStores { stores in
            let sums = try await race(25, at: stores) { store, _ in
                try await store.increment("count", timeout: Self.patience)
            }
            #expect(sums.sorted() == Array(1...100))

            // JSON has the same text for a number, so both kinds can change one key.
            let mixed = try await race(4, at: stores) { (store, number) -> Int64? in
                if number < 4 { return try await store.increment("mixed", timeout: Self.patience) }
                return try await store.updateAtomically("mixed", as: Int64.self, timeout: Self.patience) {
                    ($0 ?? 0) + 1
                }
            }
            #expect(mixed.compactMap { $0 }.sorted() == Array(1...16))

            let attempts = try await race(5, at: stores) { store, number in
                let failure = try await Self.failure {
                    try await store.put("\(number)", for: "name", if: .absent, timeout: Self.patience)
                }
                return (text: "\(number)", outcome: failure?.outcome)
            }
            #expect(attempts.count { $0.outcome == .conditionFailed } == 19)
            let read = try await stores[0].get("name", options: .init(sloppy: false, timeout: Self.patience))
            #expect(read.values.map(\.text) == attempts.filter { $0.outcome == nil }.map(\.text))
        }
    }

    @Test(arguments: [false, true])
    func `a put or a delete takes effect only if its condition holds`(isClient: Bool) async throws {
        try await withStore(isClient: isClient) { store in
            func isRefused(_ body: () async throws -> WriteResult) async throws -> Bool {
                try await Self.failure(body)?.outcome == .conditionFailed
            }
            #expect(try await isRefused { try await store.put("a", for: "key", if: .present) })
            #expect(try await isRefused { try await store.delete("key", if: .present) })
            try await store.delete("key", if: .absent)
            let first = try await store.put("a", for: "key", if: .absent)
            #expect(try await isRefused { try await store.delete("key", if: .absent) })
            #expect(try await isRefused { try await store.put("b", for: "key", if: .equals("b")) })
            try await store.put("b", for: "key", if: .unchanged(since: first.context), timeToLive: .seconds(3600))
            #expect(try await isRefused { try await store.delete("key", if: .unchanged(since: first.context)) })
            let read = try await store.get("key")
            #expect(read.values.map(\.text) == ["b"] && read.latest?.expiry != nil)
            #expect(read.latest?.contentType == "text/plain; charset=utf-8")

            let foreign = try await Self.failure {
                try await store.delete("other", if: .unchanged(since: read.context))
            }
            #expect(foreign?.outcome == .notApplied && foreign?.description.contains("another key") == true)
            try await store.delete("key", if: .unchanged(since: read.context))
            #expect(try await store.get("key").values.isEmpty)
            try await store.put("c", for: "key", if: .always)
            try await store.delete("key", if: .equals("c"))
            #expect(try await store.get("key").values.isEmpty)
        }
    }

    @Test(arguments: [false, true])
    func `an increment keeps an expiry, and changes nothing but a single number`(isClient: Bool) async throws {
        try await withStore(isClient: isClient) { store in
            #expect(try await store.increment("count", by: -5, timeToLive: .seconds(3600)) == -5)
            let expiry = try await store.get("count").latest?.expiry
            #expect(try await store.increment("count", by: .max, timeToLive: .seconds(9000)) == .max - 5)
            #expect(try await store.get("count").latest?.expiry == expiry && expiry != nil)

            try await store.put("text", for: "text")
            for text in ["1", "2"] { try await store.put(text, for: "siblings", seeing: .seen(CausalContext())) }
            for key in ["count", "text", "siblings"] {
                let before = try await store.get(key)
                #expect(try await Self.failure { try await store.increment(key, by: 6) }?.outcome == .notApplied)
                #expect(try await store.get(key) == before)
            }
            let update = try await Self.failure { try await store.updateAtomically("siblings", as: Int.self) { $0 } }
            #expect(update?.outcome == .notApplied)
            try await store.updateAtomically("count", as: Int64.self) { _ in nil }
            #expect(try await store.get("count").values.isEmpty)
        }
    }

    @Test func `without a majority, nothing is applied, and plain writes go on`() async throws {
        try await withNodes(3) { nodes in
            let client = try ToystoreClient(addresses: [nodes[0].address])
            try await client.increment("count", timeout: Self.patience)
            // The first node needs the value, too.
            _ = try await client.get("count", options: .init(read: .all, sloppy: false, timeout: Self.patience))
            for node in nodes[1...] { await node.stop() }
            while try await nodes[0].locate("count").owners.count(where: \.reachable) > 1 {
                try await Task.sleep(for: .milliseconds(20))
            }
            for store in [nodes[0], client] as [any KeyValueStore] {
                let failures = [
                    try await Self.failure { try await store.increment("count") },
                    try await Self.failure { try await store.put("a", for: "name", if: .absent) },
                    try await Self.failure { try await store.updateAtomically("count", as: Int.self) { _ in 7 } },
                ]
                #expect(failures.map { $0?.outcome } == [.notApplied, .notApplied, .notApplied])
                try await store.put("a", for: "plain", options: .init(write: .one))
                #expect(try await store.get("count", options: .init(read: .one)).latest?.text == "1")
            }
            await client.close()
        }
    }

    @Test func `a store that does not pass atomic operations on refuses them`() async throws {
        struct Plain: KeyValueStore {
            let node: ToystoreNode
            func perform(_ get: GetRequest) async throws(ClientFailure) -> ReadResult { try await node.perform(get) }
            func perform(_ put: PutRequest) async throws(ClientFailure) -> WriteResult { try await node.perform(put) }
            func perform(_ list: ListRequest) async throws(ClientFailure) -> KeyPage { try await node.perform(list) }
        }
        try await withNodes(1) { nodes in
            let failure = try await Self.failure { try await Plain(node: nodes[0]).put("a", for: "key", if: .absent) }
            #expect(failure?.outcome == .notApplied && failure?.description.contains("Plain has no atomic") == true)
            #expect(try await nodes[0].get("key").values.isEmpty)
        }
    }
}
