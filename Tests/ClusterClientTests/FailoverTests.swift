import Causality
import ClusterClient
import ClusterMessages
import Coordinator
import MetricsTestKit
import RPCFraming
import Ring
import StateMachines
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct FailoverTests {
    private static let dot = Dot(actor: ActorID(node: memberID(0), epoch: 1), counter: 1)

    /// What the fake members share: their table, and which of them misbehaves.
    private final class Cluster: Sendable {
        let state = Mutex((table: ByteBuffer(), first: -1))
        /// Whether the first member has left a put unanswered. From then on, it does not answer probes either.
        private let hangs = Atomic(false)

        func answer(
            _ kind: FrameKind, _ payload: ByteBuffer, at index: Int, fault: (KeyRequest) -> FakeNode.Answer?
        ) -> FakeNode.Answer {
            var payload = payload
            let (table, first) = state.withLock { $0 }
            if index == first, hangs.load(ordering: .relaxed) { return .silence }
            guard kind == .request, let request = try? KeyRequest(decoding: &payload) else { return .bytes(table) }
            if index == first, let answer = fault(request) {
                if case (.put, .silence) = (request, answer) { hangs.store(true, ordering: .relaxed) }
                return answer
            }
            if case .get = request { return .response(.absent) }
            return .response(.written(dot: FailoverTests.dot, object: nil))
        }
    }

    /// Runs a test with a running client of three members, in the order of the replicas of `key`. The first one answers
    /// as `fault` says.
    private func withMembers(
        configure: (inout ClientConfiguration) -> Void = { _ in },
        fault: @escaping @Sendable (KeyRequest) -> FakeNode.Answer?,
        _ body: (ToystoreClient, [FakeNode]) async throws -> Void
    ) async throws {
        let cluster = Cluster()
        var nodes: [FakeNode] = []
        for index in 0..<3 {
            nodes.append(try await .start(id: memberID(index)) { cluster.answer($0, $1, at: index, fault: fault) })
        }
        let table = RoutingTable(ring(of: nodes.map(\.endpoint)))
        let order = table.replicas(of: key).map { Int($0) }
        cluster.state.withLock {
            table.encode(into: &$0.table)
            $0.first = order[0]
        }
        func configureAll(_ configuration: inout ClientConfiguration) {
            // A loaded machine must not make a member look silent.
            configuration.silenceLimit = .seconds(30)
            configure(&configuration)
        }
        try await withClient(of: nodes[order[2]].endpoint, configure: configureAll) { client in
            async let _ = client.run()
            while client.responsiveMemberCount < 3 { try await Task.sleep(for: .milliseconds(5)) }
            try await body(client, order.map { nodes[$0] })
        }
        for node in nodes { await node.stop() }
    }

    private static func endsPuts(_ request: KeyRequest) -> FakeNode.Answer? {
        if case .put = request { .end } else { nil }
    }

    @Test func `a read that its node does not answer is hedged, and counted`() async throws {
        let backend = TestMetrics()
        try await withMembers(configure: { $0.metricsFactory = backend }, fault: { _ in .silence }) { client, _ in
            _ = try await client.get(key)
        }
        #expect(try backend.expectCounter("toystore_client_hedges_total").totalValue >= 1)
        let labels = [("operation", "get"), ("outcome", "ok")]
        #expect(try backend.expectTimer("toystore_client_request_duration_seconds", labels).values.count == 1)
    }

    @Test func `a plain write whose connection is lost reaches no other member`() async throws {
        try await withMembers(fault: Self.endsPuts) { client, nodes in
            let failure = await failure { () async throws(ClientFailure) in _ = try await client.put(key, for: key) }
            #expect(failure?.outcome == .unknown)
            #expect(nodes.map(\.requests.count) == [1, 0, 0])
        }
    }

    @Test func `a write that has read its context first is repeated with that context`() async throws {
        func configure(_ configuration: inout ClientConfiguration) {
            (configuration.readsBeforePlainWrites, configuration.writeRetries) = (true, .afterFailure)
        }
        try await withMembers(configure: configure, fault: Self.endsPuts) { client, nodes in
            try await client.put(key, for: key)
            let contexts = nodes.map { node in
                node.requests.compactMap { if case .put(let put) = $0 { put.seeing } else { nil } }
            }
            #expect(contexts == [[.seen(CausalContext())], [.seen(CausalContext())], []])
        }
    }

    @Test func `a write with a context is hedged if its node hangs and the configuration allows it`() async throws {
        func configure(_ configuration: inout ClientConfiguration) {
            (configuration.writeRetries, configuration.silenceLimit) = (.afterSilence, .milliseconds(200))
            configuration.timeout = .seconds(20)
        }
        try await withMembers(configure: configure, fault: { _ in .silence }) { client, nodes in
            // On a loaded machine, the first member may look silent beforehand, and is then not asked.
            while nodes[0].requests.isEmpty { try await client.put(key, for: key, seeing: .seen(CausalContext())) }
            let puts = nodes.flatMap(\.requests).compactMap { if case .put(let put) = $0 { put } else { nil } }
            #expect(puts.count >= 2 && puts.allSatisfy { $0.seeing == .seen(CausalContext()) })
        }
    }

    @Test func `by default, neither an update nor a write with a context is applied twice`() async throws {
        for isUpdate in [true, false] {
            try await withMembers(fault: Self.endsPuts) { client, nodes in
                await #expect(throws: ClientFailure.self) {
                    if isUpdate {
                        try await client.update(key) { _ in key }
                    } else {
                        try await client.put(key, for: key, seeing: .seen(CausalContext()))
                    }
                }
                #expect(nodes.flatMap(\.requests).count { if case .put = $0 { true } else { false } } == 1)
            }
        }
    }

    @Test(arguments: [FakeNode.Answer.end, .failure(.timeout(required: 2, available: 1, outcome: .unknown))])
    func `an atomic operation with an unknown outcome is never repeated`(_ fault: FakeNode.Answer) async throws {
        func configure(_ configuration: inout ClientConfiguration) {
            (configuration.readsBeforePlainWrites, configuration.writeRetries) = (true, .afterSilence)
        }
        try await withMembers(configure: configure, fault: { if case .atomic = $0 { fault } else { nil } }) {
            client, nodes in
            var steps = 0
            let failure = await #expect(throws: AtomicFailure.self) {
                try await client.updateAtomically(key) { _ in
                    steps += 1
                    return key
                }
            }
            #expect(failure?.outcome == .unknown && steps == 1)
            #expect(nodes.flatMap(\.requests).count { if case .atomic = $0 { true } else { false } } == 1)
        }
    }

    @Test func `an atomic operation that was not applied goes to the next replica`() async throws {
        let refusal = RequestFailure.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied)
        try await withMembers(fault: { _ in .failure(refusal) }) { client, nodes in
            try await client.put(key, for: key, if: .absent)
            #expect(nodes.map(\.requests.count) == [1, 1, 0])
        }
    }

    @Test func `an atomic update reads strictly, and is not applied if that fails`() async throws {
        let node = try await FakeNode.start { _, _ in .bytes(ByteBuffer()) }
        try await withClient(of: node.endpoint) { client in
            let failure = await #expect(throws: AtomicFailure.self) {
                try await client.updateAtomically(key) { _ in key }
            }
            #expect(failure?.outcome == .notApplied && failure?.cause.outcome == .unknown)
        }
        #expect(node.requests.map(\.options.sloppy) == [false] && node.requests.first?.options.read == .quorum)
        await node.stop()
    }

    @Test func `an atomic update that always meets another write ends`() async throws {
        let node = try await FakeNode.start { _, payload in
            var payload = payload
            guard case .atomic = try? KeyRequest(decoding: &payload) else { return .response(.absent) }
            return .response(.failed(.preconditionFailed))
        }
        try await withClient(of: node.endpoint) { client in
            // On a loaded machine, the time can also end during a request.
            await #expect(throws: AtomicFailure.self) {
                try await client.updateAtomically(key, timeout: .milliseconds(200)) { _ in key }
            }
        }
        await node.stop()
    }

    @Test func `another node at a member's address gets no request`() async throws {
        let stranger = try await FakeNode.start(.absent)
        var table = ByteBuffer()
        RoutingTable(ring(of: [stranger.endpoint])).encode(into: &table)
        let given = try await FakeNode.start { [table] kind, _ in kind == .query ? .bytes(table) : .response(.absent) }
        try await withClient(of: given.endpoint) { client in
            async let _ = client.run()
            // The second connection shows that the first probe has ended.
            while stranger.connectionCount < 2 { try await Task.sleep(for: .milliseconds(5)) }
            _ = try await client.get(key)
        }
        #expect(stranger.requests.isEmpty && given.requests.count == 1)
        await stranger.stop()
        await given.stop()
    }

    @Test func `the end of run closes the client, and closing it ends run`() async throws {
        try await withClient(of: try deadEndpoint()) { client in
            let running = Task { await client.run() }
            running.cancel()
            await running.value
            #expect(await failure { () async throws(ClientFailure) in _ = try await client.get(key) } == .closed)
            await client.run()
        }
    }

    @Test func `addresses may be those of IPv6, and others are rejected`() throws {
        _ = try ToystoreClient(addresses: ["[::1]:27311", "::1", "localhost:7400"])
        #expect(throws: ClientFailure.self) { try ToystoreClient(addresses: ["http://localhost"]) }
    }
}
