import Causality
import ClusterClient
import ClusterMessages
import Coordinator
import RPCFraming
import StateMachines
import Testing

/// Eight members, of which the even ones are in the east, and three replicas at each site.
@Suite(.timeLimit(.minutes(1))) struct ZoneTests {
    private let table = RoutingTable(ring(of: addresses(8), zones: ["east", "west"], replicas: 6))
    private let east = addresses(8).striding(from: 0)
    private let west = addresses(8).striding(from: 1)
    private let written = KeyResponse.written(
        dot: Dot(actor: ActorID(node: memberID(0), epoch: 1), counter: 1), object: nil)

    private func router(in zone: String?, given: Endpoint) -> Router {
        var router = Router(given: [given], zone: zone, silenceLimit: .milliseconds(100), refreshInterval: .seconds(1))
        router.adopt(table, at: .zero)
        for node in router.beginProbes(at: .zero) { router.endProbe(of: node, isAnswered: true, at: .zero) }
        return router
    }

    @Test func `the zones survive the encoding of a table`() throws {
        var buffer = ByteBuffer()
        table.encode(into: &buffer)
        #expect(try RoutingTable(decoding: &buffer).zones == (0..<8).map { $0 % 2 == 0 ? "east" : "west" })
    }

    @Test func `the replicas of the zone come first, in their order, and then its other members`() {
        let router = router(in: "east", given: west[0])
        for key in (0..<50).map({ ByteBuffer(string: "\($0)") }) {
            let replicas = table.replicas(of: key).map { table.nodes[Int($0)].endpoint }
            let route = router.route(to: .replicas(of: key), at: .zero)
            #expect(
                route.map(\.endpoint).starts(
                    with: replicas.filter(east.contains) + east.filter { !replicas.contains($0) }))
            #expect(router.nearCount(of: route, at: .zero) == 4)
        }
    }

    @Test func `listings and feeds go to the zone, and requests about a given node to that node`() {
        #expect(router(in: "east", given: east[2]).route(to: .anyNode, at: .zero)[0].endpoint == east[2])
        let router = router(in: "west", given: east[0])
        #expect(west.contains(router.route(to: .anyNode, at: .zero)[0].endpoint))
        #expect(west.contains(router.route(to: .feed, at: .zero)[0].endpoint))
        #expect(router.route(to: .givenNodes, at: .zero) == [Destination(east[0])])
    }

    @Test func `without a member of its zone that answers, a client routes as one without a zone`() {
        var (zoned, plain) = (router(in: "east", given: west[0]), router(in: nil, given: west[0]))
        let target = Router.Target.replicas(of: key)
        #expect(router(in: "north", given: west[0]).route(to: target, at: .zero) == plain.route(to: target, at: .zero))
        for member in zoned.members where east.contains(member.endpoint) {
            #expect(east.contains(zoned.route(to: target, at: .zero)[0].endpoint))
            zoned.failed(member, at: .zero)
            plain.failed(member, at: .zero)
        }
        #expect(zoned.route(to: target, at: .zero) == plain.route(to: target, at: .zero))
    }

    @Test func `a request leaves the zone only if no node there answers`() {
        let route = [east[0], east[1], west[0]].map { Destination($0) }
        var budget = RetryBudget()
        func begun() -> Attempts {
            var attempts = Attempts(route: route, nearCount: 2, repetition: .harmless)
            _ = attempts.next()
            return attempts
        }
        var slow = begun()
        #expect(
            [false, false, true].map { slow.hedge(isSilent: $0, budget: &budget)?.node } == [route[1], nil, route[2]])
        let lacking = ClientFailure.failed(.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied))
        for (failure, last) in [(lacking, nil), (.unreachable([]), route[2])] {
            var attempts = begun()
            #expect(attempts.failed(route[0], with: failure, timeLeft: .seconds(1), budget: &budget)?.node == route[1])
            #expect(
                attempts.failed(route[1], with: .unreachable([]), timeLeft: .seconds(1), budget: &budget)?.node == last)
        }
    }

    /// Returns the options that a node with some features gets for a put that reads first.
    private func options(of put: RequestOptions, at features: ProtocolFeatures, overrides: Bool = false) async throws
        -> [String]
    {
        let node = try await FakeNode.start(features: features) { [written] _, payload in
            var payload = payload
            return if case .put? = try? KeyRequest(decoding: &payload) { .response(written) } else {
                .response(.absent)
            }
        }
        func configure(_ configuration: inout ClientConfiguration) {
            (configuration.readsBeforePlainWrites, configuration.overridesLocalDefaults) = (true, overrides)
        }
        try await withClient(of: node.endpoint, configure: configure) {
            _ = try await $0.put("v", for: "key", options: put)
        }
        await node.stop()
        return node.requests.map {
            "\($0.options.read?.description ?? "-") \($0.options.write?.description ?? "-")"
        }
    }

    @Test func `the read before a local write is local`() async throws {
        #expect(try await options(of: RequestOptions(write: .local), at: .localQuorums) == ["local -", "- local"])
    }

    @Test func `a tool names a majority only in place of a node's local default`() async throws {
        let local: ProtocolFeatures = [.localQuorums, .readsLocally, .writesLocally]
        #expect(
            try await options(of: RequestOptions(), at: local, overrides: true) == ["quorum quorum", "quorum quorum"])
        #expect(try await options(of: .local, at: local, overrides: true) == ["local quorum", "local local"])
        #expect(try await options(of: RequestOptions(), at: .localQuorums, overrides: true) == ["- -", "- -"])
        #expect(try await options(of: RequestOptions(), at: local) == ["- -", "- -"])
    }
}

extension [Endpoint] {
    fileprivate func striding(from first: Int) -> [Endpoint] { stride(from: first, to: count, by: 2).map { self[$0] } }
}
