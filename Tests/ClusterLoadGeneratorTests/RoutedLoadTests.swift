import ClusterLoadGenerator
import ClusterMessages
import PortFixture
import RPC
import Ring
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct RoutedLoadTests {
    private func plan(_ endpoints: [Endpoint], zones: [String]? = nil) -> LoadPlan {
        let members = endpoints.enumerated().map { index, endpoint in
            Member(
                id: NodeID(high: 1, low: UInt64(index + 1)), name: "n\(index)", host: endpoint.host,
                port: UInt16(endpoint.port), zone: zones?[index] ?? "", state: .up, holdings: .all(of: 16))
        }
        var plan = LoadPlan(targets: [endpoints[0]])
        plan.routes = RoutingTable(
            HashRing(Membership(members), configuration: RingConfiguration(partitions: 16, replicas: 3) ?? .standard))
        (plan.connections, plan.keys, plan.pace, plan.warmup) = (endpoints.count, 200, .closed(inFlight: 1), .zero)
        return plan
    }

    @Test func `each request goes to the first owner of its key`() async throws {
        let nodes = [try await FakeNode(.proper), try await FakeNode(.proper)]
        let plan = plan(nodes.map(\.endpoint))
        let run = try await LoadRun.open(plan, logger: FakeNode.logger)
        _ = await run.writeAllKeys()
        await run.close()
        let routes = try #require(plan.routes)
        for node in nodes {
            let owned = (0..<200).map { RequestMaker.key($0, prefix: plan.prefix) }
                .filter { routes.nodes[Int(routes.replicas(of: $0)[0])].endpoint == node.endpoint }
            #expect(!owned.isEmpty && Set(node.writes.keys) == Set(owned.map { String(buffer: $0) }))
            await node.stop()
        }
    }

    @Test func `requests stay in the zone of the target`() async throws {
        let nodes = [try await FakeNode(.proper), try await FakeNode(.proper), try await FakeNode(.proper)]
        var plan = plan(nodes.map(\.endpoint), zones: ["west", "east", "east"])
        // Every fake node has the ID of the second member, whatever its address is.
        plan.zones = try await LoadRun.zones(ofTargetsOf: plan)
        let run = try await LoadRun.open(plan, logger: FakeNode.logger)
        _ = await run.writeAllKeys()
        await run.close()
        let counts = nodes.map(\.writes.count)
        #expect(plan.zones == ["east"] && counts[0] == 0 && counts[1] > 0 && counts[2] == 200 - counts[1])
        for node in nodes { await node.stop() }
    }

    @Test func `a closed loop goes on if it loses the member that has all its requests`() async throws {
        let (healthy, frozen) = (try await FakeNode(.proper), try await FakeNode(.silent))
        let run = try await LoadRun.open(plan([healthy.endpoint, frozen.endpoint]), logger: FakeNode.logger)
        async let result = run.writeAllKeys()
        do {
            defer { run.stop() }
            // The fake nodes send no event, so it polls until the time limit. Two requests are in flight in all.
            while frozen.requests < 2 { try await Task.sleep(for: .milliseconds(5)) }
            await frozen.stop()
            // These two are lost, and the other keys go to the next replica.
            while healthy.requests < 198 { try await Task.sleep(for: .milliseconds(5)) }
        }
        #expect(await result.lostTargets == [frozen.endpoint])
        await run.close()
        await healthy.stop()
    }

    @Test func `a load begins while a member is down, but not while all are`() async throws {
        let (healthy, down) = (try await FakeNode(.proper), Endpoint(host: "127.0.0.1", port: try reservePort()))
        let run = try await LoadRun.open(plan([healthy.endpoint, down]), logger: FakeNode.logger)
        let result = await run.writeAllKeys()
        #expect(healthy.writes.count == 200 && result.unreachedMembers == [down] && result.lostTargets.isEmpty)
        await run.close()
        await healthy.stop()
        await #expect(throws: LoadFailure.self) { try await LoadRun.open(plan([down]), logger: FakeNode.logger) }
    }

    @Test func `an open loop keeps its limit for each connection`() async throws {
        let nodes = [try await FakeNode(.silent), try await FakeNode(.silent)]
        var plan = plan(nodes.map(\.endpoint))
        (plan.pace, plan.duration, plan.drain) = (.open(rate: 1000, limit: 3), .milliseconds(300), .milliseconds(20))
        let run = try await LoadRun.open(plan, logger: FakeNode.logger)
        #expect(await run.measure().tally.failures <= 6)
        await run.close()
        for node in nodes { await node.stop() }
    }
}
