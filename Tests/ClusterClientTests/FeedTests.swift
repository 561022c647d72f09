import Causality
import ClusterClient
import Coordinator
import KeyQueries
import RPCFraming
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct FeedTests {
    private static let unavailable = RequestFailure.unavailable(
        required: 2, available: 1, missing: [], outcome: .notApplied)

    /// Returns a cursor that a number tells from others.
    private static func cursor(_ number: Int) -> ChangeCursor {
        ChangeCursor(clusterID: 1, generation: .first, formerMembers: number)
    }

    private static func page(_ keys: [String], cursor number: Int) -> FakeNode.Answer {
        var page = ListedChanges(cursor: cursor(number))
        page.changes = keys.map { KeyState(key: ByteBuffer(string: $0), object: Object()) }
        return answer(.changes(page))
    }

    private static func answer(_ answer: QueryAnswer) -> FakeNode.Answer {
        var bytes = ByteBuffer()
        answer.encode(into: &bytes)
        return .bytes(bytes)
    }

    /// Starts a node that answers each request of a feed by the number of its cursor, and finds no key.
    private func node(_ answer: @escaping @Sendable (Int?) -> FakeNode.Answer) async throws -> FakeNode {
        try await FakeNode.start { kind, payload in
            var payload = payload
            guard kind == .keys, case .changes(let request)? = try? KeyQuery(decoding: &payload) else {
                return .response(.absent)
            }
            return answer(request.cursor?.formerMembers)
        }
    }

    /// Returns the changes of a feed, and the failure that has ended it.
    private func drain(_ feed: ChangeSequence<ToystoreClient>) async -> (changes: [KeyChange], end: FeedFailure?) {
        var changes: [KeyChange] = []
        do {
            for try await change in feed { changes.append(change) }
            return (changes, nil)
        } catch {
            return (changes, error)
        }
    }

    @Test func `only the last change of a page has its cursor, and a resync ends the feed`() async throws {
        let node = try await node { number in
            switch number {
            case nil: Self.page([], cursor: 1)
            case 1: Self.page(["a", "b", "c"], cursor: 2)
            case 2: Self.page([], cursor: 3)
            case 3: Self.page(["d", "e"], cursor: 4)
            default: Self.answer(.resync("gone"))
            }
        }
        try await withClient(of: node.endpoint) { client in
            let (changes, end) = await drain(client.changes(prefix: ""))
            #expect(changes.map { String(buffer: $0.key) } == ["a", "b", "c", "d", "e"])
            #expect(changes.map(\.cursor) == [1, 1, 2, 3, 4].map(Self.cursor))
            #expect(end == .resync("gone"))
        }
        #expect(node.feedRequests.map { $0.wait > .seconds(10) } == [false, true, true, true, true])
        #expect(node.feedRequests.allSatisfy { $0.isRepeated })
        await node.stop()
    }

    @Test func `a feed moves past failing nodes with the same cursor, even without a budget`() async throws {
        let failing = [
            try await node { _ in Self.answer(.failed(Self.unavailable)) }, try await node { _ in .end },
            try await node { _ in .failure(Self.unavailable) }, try await node { _ in .bytes(ByteBuffer()) },
        ]
        let sound = try await node { $0 == 1 ? Self.page(["a"], cursor: 2) : Self.answer(.resync("end")) }
        var configuration = ClientConfiguration()
        configuration.retryBudget = RetryBudget(reserve: 0)
        let client = try ToystoreClient(
            nodes: [try deadEndpoint()] + failing.map(\.endpoint) + [sound.endpoint], configuration: configuration
        )
        let (changes, end) = await drain(client.changes(prefix: "", after: Self.cursor(1)))
        #expect(changes.map(\.cursor) == [Self.cursor(2)] && end == .resync("end"))
        #expect(failing.map { $0.feedRequests.map(\.cursor) } == Array(repeating: [Self.cursor(1)], count: 4))
        await client.close()
        for node in failing + [sound] { await node.stop() }
    }

    @Test func `after a node has not answered in time, the next page is requested from another`() async throws {
        let hanging = try await node { $0 == nil ? Self.page([], cursor: 1) : .silence }
        let sound = try await node { _ in Self.page([], cursor: 2) }
        try await withClient(of: hanging.endpoint, sound.endpoint) {
            $0.timeout = .seconds(1)
        } _: { client in
            // A wait extends the time of a request, so only the second one is short of time. Its connection is open.
            let cursor = try await client.perform(ChangesRequest(wait: .seconds(30))).cursor
            await #expect(throws: FeedFailure.self) { try await client.perform(ChangesRequest(cursor: cursor)) }
            let page = try await client.perform(ChangesRequest(cursor: cursor, wait: .seconds(30)))
            #expect(page.cursor == Self.cursor(2))
        }
        // The client can give a request up before the node has read it.
        while hanging.feedRequests.count < 2 { try await Task.sleep(for: .milliseconds(5)) }
        #expect(hanging.feedRequests.map(\.cursor) == [nil, Self.cursor(1)])
        for node in [hanging, sound] { await node.stop() }
    }

    @Test func `a long poll neither makes its node silent nor takes the room of other requests`() async throws {
        let (first, second) = (try await node { _ in .silence }, try await node { _ in .silence })
        try await withClient(of: first.endpoint, second.endpoint) {
            ($0.requestLimit, $0.silenceLimit) = (1, .milliseconds(4))
        } _: { client in
            let feed = Task { await drain(client.changes(prefix: "", after: Self.cursor(1))).end }
            while first.feedRequests.isEmpty { await Task.yield() }
            // The silence limit has to pass.
            try await Task.sleep(for: .milliseconds(20))
            let read = try await client.get(key)
            #expect(read.values.isEmpty && first.requests.count == 1 && second.connectionCount == 0)
            feed.cancel()
            #expect(await feed.value == .failed(.cancelled(isSent: true)))
        }
        for node in [first, second] { await node.stop() }
    }

    @Test func `closing the client ends a feed that waits`() async throws {
        let node = try await node { _ in .silence }
        try await withClient(of: node.endpoint) { client in
            let feed = Task { await drain(client.changes(prefix: "")).end }
            while node.feedRequests.isEmpty { await Task.yield() }
            await client.close()
            #expect(await feed.value == .failed(.closed))
        }
        await node.stop()
    }

    @Test func `a denial and an invalid request end a feed`() async throws {
        let node = try await node { _ in .failure(.denied("no grant")) }
        try await withClient(of: node.endpoint) { client in
            #expect(await drain(client.changes(prefix: "")).end == .failed(.failed(.denied("no grant"))))
            let end = await drain(client.changes(prefix: String(repeating: "k", count: 5000))).end
            #expect(end?.description.contains("4096") == true)
        }
        #expect(node.feedRequests.count == 1)
        await node.stop()
    }

    @Test func `a state that no frame can hold ends a feed`() async throws {
        let node = try await node { _ in .failure(.tooLarge(limit: 16)) }
        try await withClient(of: node.endpoint) { client in
            #expect(await drain(client.changes(prefix: "")).end == .failed(.failed(.tooLarge(limit: 16))))
        }
        await node.stop()
    }

    @Test func `a listing goes past empty pages, judges values at the page's time, and cannot loop`() async throws {
        let next = RangeCursor(key: key, changes: nil)
        let node = try await FakeNode.start { _, payload in
            var (payload, page) = (payload, ListedRange(time: 5000))
            guard case .range(let request)? = try? KeyQuery(decoding: &payload) else { return .end }
            if request.after == nil || request.isReversed {
                page.next = next
                return Self.answer(.range(page))
            }
            var object = Object()
            for expiry: UInt64 in [4000, 6000] {
                _ = object.write(
                    .value(key, contentType: ""), expiry: expiry, timestamp: HybridTimestamp(milliseconds: expiry / 2),
                    seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 1, low: expiry), epoch: 1))
            }
            page.entries = [KeyState(key: key, object: object)]
            return Self.answer(.range(page))
        }
        try await withClient(of: node.endpoint) { client in
            var expiries: [[UInt64?]?] = []
            for try await entry in client.entries(prefix: "") { expiries.append(entry.read?.values.map(\.expiry)) }
            #expect(expiries == [[6000]])
            await #expect(throws: ClientFailure.malformedAnswer(from: node.endpoint, .invalid("cursor"))) {
                for try await _ in client.entries(prefix: "", reversed: true) {}
            }
        }
        await node.stop()
    }
}
