import Causality
import ClusterClient
import Coordinator
import PortFixture
import RPC
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct RoutingTests {
    private let written = KeyResponse.written(
        dot: Dot(actor: ActorID(node: NodeID(high: 1, low: 1), epoch: 1), counter: 1), object: nil)

    private func put(_ client: ToystoreClient) async -> ClientFailure? {
        await failure { () async throws(ClientFailure) in _ = try await client.put(ByteBuffer(), for: key) }
    }

    private func get(_ client: ToystoreClient) async -> ClientFailure? {
        await failure { () async throws(ClientFailure) in _ = try await client.get(key) }
    }

    @Test func `an unreachable node is skipped, and the first reachable one gets all requests`() async throws {
        let dead = try deadEndpoint()
        let first = try await FakeNode.start(written)
        let second = try await FakeNode.start(written)
        try await withClient(of: dead, first.endpoint, second.endpoint) { client in
            for _ in 0..<3 {
                #expect(await put(client) == nil)
            }
        }
        #expect(first.requests.count == 3)
        #expect(first.connectionCount == 1)
        #expect(second.connectionCount == 0)
        await first.stop()
        await second.stop()
    }

    @Test func `if no node can be reached, the failure names them all, and nothing was written`() async throws {
        let dead = [try deadEndpoint(), try deadEndpoint()]
        try await withClient(of: dead[0], dead[1]) { client in
            let failure = await put(client)
            guard case .unreachable(let nodes)? = failure else {
                Issue.record("\(String(describing: failure))")
                return
            }
            #expect(nodes.map(\.endpoint) == dead)
            #expect(nodes.allSatisfy { $0.reason != nil })
            #expect(failure?.outcome == .notApplied)
        }
    }

    @Test func `a write whose connection is lost is never repeated`() async throws {
        let first = try await FakeNode.start { _, _ in .end }
        let second = try await FakeNode.start(written)
        try await withClient(of: first.endpoint, second.endpoint) { client in
            let failure = await put(client)
            #expect(failure == .noAnswer(from: first.endpoint, .connectionLost(.closedByRemote)))
            #expect(failure?.outcome == .unknown)
        }
        #expect(first.requests.count == 1)
        #expect(second.requests.isEmpty)
        await first.stop()
        await second.stop()
    }

    @Test func `a read whose connection is lost is sent to another node`() async throws {
        let first = try await FakeNode.start { _, _ in .end }
        let second = try await FakeNode.start(.absent)
        try await withClient(of: first.endpoint, second.endpoint) { client in
            #expect(await get(client) == nil)
        }
        #expect(first.requests.count == 1)
        #expect(second.requests.count == 1)
        await first.stop()
        await second.stop()
    }

    @Test func `the client reconnects to a node that has restarted`() async throws {
        let before = try await FakeNode.start(port: reservePort(), .absent)
        try await withClient(of: before.endpoint) { client in
            #expect(await get(client) == nil)
            await before.stop()
            let after = try await FakeNode.start(port: before.endpoint.port, .absent)
            #expect(await get(client) == nil)
            #expect(await put(client) == .malformedAnswer(from: after.endpoint, .invalid("answer to a write")))
            #expect(after.connectionCount == 1)
            await after.stop()
        }
    }

    @Test func `a node of another cluster counts as unreachable`() async throws {
        let node = try await FakeNode.start(cluster: "bears", .absent)
        try await withClient(of: node.endpoint, configure: { $0.clusterName = "toys" }) { client in
            #expect(
                await get(client)
                    == .unreachable([
                        UnreachableNode(endpoint: node.endpoint, reason: .refusedByRemote(.wrongCluster("bears")))
                    ]))
        }
        await node.stop()
    }

    @Test func `a node that hangs in the handshake leaves time for the next`() async throws {
        let mute = try await MuteNode()
        let node = try await FakeNode.start(.absent)
        // Each node gets half of the time, and the handshake's own limit does not end the first attempt.
        try await withClient(of: mute.endpoint, node.endpoint) {
            ($0.timeout, $0.connection.handshakeTimeout) = (.seconds(6), .seconds(60))
        } _: { client in
            #expect(await get(client) == nil)
        }
        try await mute.stop()
        await node.stop()
    }

    @Test func `if the deadline passes while connecting, nothing was sent`() async throws {
        let mute = try await MuteNode()
        try await withClient(of: mute.endpoint, configure: { $0.timeout = .milliseconds(50) }) { client in
            let failure = await put(client)
            #expect(failure == .unreachable([UnreachableNode(endpoint: mute.endpoint, reason: nil)]))
            #expect(failure?.outcome == .notApplied)
        }
        try await mute.stop()
    }

    @Test func `if the deadline passes without a response, the outcome is unknown`() async throws {
        let node = try await FakeNode.start { kind, _ in kind == .query ? .bytes(ByteBuffer(string: "{}")) : .silence }
        try await withClient(of: node.endpoint, configure: { $0.answerGrace = .milliseconds(10) }) { client in
            // This opens the connection, so that the deadline cannot pass before the put is sent.
            _ = try await client.statusJSON()
            let failure = await failure { () async throws(ClientFailure) in
                _ = try await client.put(
                    ByteBuffer(), for: key, options: RequestOptions(timeout: 500_000_000))
            }
            #expect(failure == .noAnswer(from: node.endpoint, .deadlineExceeded))
            #expect(failure?.outcome == .unknown)
        }
        await node.stop()
    }

    @Test func `a cancelled request ends at once, before and after it is sent`() async throws {
        let mute = try await MuteNode()
        let silent = try await FakeNode.start { _, _ in .silence }
        for endpoint in [mute.endpoint, silent.endpoint] {
            try await withClient(of: endpoint) { client in
                for _ in 0..<20 {
                    let request = Task { await put(client) }
                    request.cancel()
                    guard case .cancelled? = await request.value else {
                        Issue.record("not cancelled at \(endpoint)")
                        return
                    }
                }
            }
        }
        try await mute.stop()
        await silent.stop()
    }

    @Test func `concurrent requests share one connection`() async throws {
        let node = try await FakeNode.start(.absent)
        try await withClient(of: node.endpoint) { client in
            let failures = await withTaskGroup(of: ClientFailure?.self) { tasks in
                for _ in 0..<200 {
                    tasks.addTask { await get(client) }
                }
                return await tasks.reduce(into: []) { $0.append($1) }
            }
            #expect(failures.count == 200 && failures.allSatisfy { $0 == nil })
        }
        #expect(node.connectionCount == 1)
        #expect(node.requests.count == 200)
        await node.stop()
    }

    @Test func `five thousand concurrent requests all get their responses`() async throws {
        let node = try await FakeNode.start(.absent)
        try await withClient(of: node.endpoint) { client in
            let failures = await withTaskGroup(of: ClientFailure?.self) { tasks in
                for _ in 0..<5000 {
                    tasks.addTask { await get(client) }
                }
                return await tasks.reduce(into: []) { $0.append($1) }
            }
            #expect(failures.count == 5000 && failures.allSatisfy { $0 == nil })
        }
        #expect(node.connectionCount == 1)
        #expect(node.requests.count == 5000)
        await node.stop()
    }

    @Test func `requests with more bytes than a connection can queue wait, and succeed`() async throws {
        let node = try await FakeNode.start(written)
        let value = ByteBuffer(repeating: 7, count: 1 << 20)
        try await withClient(of: node.endpoint) { client in
            let failures = await withTaskGroup(of: ClientFailure?.self) { tasks in
                for _ in 0..<64 {
                    tasks.addTask {
                        await failure { () async throws(ClientFailure) in _ = try await client.put(value, for: key) }
                    }
                }
                return await tasks.reduce(into: []) { $0.append($1) }
            }
            #expect(failures.allSatisfy { $0 == nil }, "\(failures.compactMap { $0 }.prefix(3))")
        }
        await node.stop()
    }

    @Test func `a request that is still queued at its deadline was not sent`() async throws {
        let node = try await FakeNode.start { _, _ in .silence }
        try await withClient(of: node.endpoint, configure: { $0.requestLimit = 1 }) { client in
            let first = Task { await put(client) }
            while node.requests.isEmpty {
                await Task.yield()
            }
            let second = await failure { () async throws(ClientFailure) in
                _ = try await client.put(ByteBuffer(), for: key, options: RequestOptions(timeout: .milliseconds(20)))
            }
            #expect(second == .busy && second?.outcome == .notApplied)
            first.cancel()
            #expect(await first.value == .cancelled(isSent: true))
        }
        #expect(node.requests.count == 1)
        await node.stop()
    }

    @Test func `a closed client sends nothing, and pending requests fail`() async throws {
        let mute = try await MuteNode()
        try await withClient(of: mute.endpoint) { client in
            let waiting = Task { await put(client) }
            // The request may begin only after the client is closed. It never hangs.
            await client.close()
            #expect(await waiting.value == .closed)
            #expect(await put(client) == .closed)
        }
        try await mute.stop()
    }
}
