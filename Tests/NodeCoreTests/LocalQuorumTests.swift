import AntiEntropy
import Causality
import Coordinator
import Histories
import KeyQueries
import Ring
import StateMachines
import Testing
import WireFormat

@testable import ClusterSimulator
@testable import NodeCore

/// Requests with local quorums in whole clusters. The simulator's `SiteDrill` checks their promises under faults.
@Suite struct LocalQuorumTests {
    private static let key = ByteBuffer(string: "key")

    private static func put(_ options: RequestOptions) -> KeyRequest {
        .put(PutRequest(key: key, content: ScriptedKey.value, options: options))
    }

    /// Runs a test in a cluster of two sites whose nodes are local by default.
    private func withSites(_ sizes: [Int] = [3, 3], _ body: (SiteCluster) throws -> Void) {
        let sites = SiteCluster(sizes: sizes, seed: 1) { ($0.isLocalByDefault, $0.repair.period) = (true, nil) }
        let violation = sites.play { #expect(throws: Never.self) { try body(sites) } }
        #expect(violation == nil)
    }

    private func failure(of response: Response?) -> RequestFailure? {
        if case .failed(let failure) = response { failure } else { nil }
    }

    @Test func `a local quorum is refused with the name of a member that lacks it`() {
        withSites { sites in
            let (cluster, old) = (sites.cluster, sites.world.hosts[5])
            sites.world.end(old, by: .kill)
            old.softwareVersion = Capabilities.own.subtracting(.localQuorums).announcement(by: Release.version)
            try cluster.restart(old)
            let refusal = RequestFailure.invalid(
                "local quorums: host-5 runs a release that does not support this: upgrade it first")
            #expect(failure(of: cluster.ask(Self.put(.local), of: 0)) == refusal)
            #expect(failure(of: cluster.ask(.get(GetRequest(key: Self.key)), of: 0)) == refusal)
            let listing = cluster.submit(ListRequest(), to: 0)
            cluster.run(for: 100)
            #expect(cluster.listings[listing] == .failure(refusal))
            #expect(failure(of: cluster.ask(Self.put(RequestOptions(write: .quorum)), of: 0)) == nil)
        }
    }

    @Test func `a request that names any count of its own is not made local by its node's default`() {
        withSites { sites in
            sites.cut(1)
            sites.cluster.run(for: 15_000)
            let strict = RequestOptions(sloppy: false)
            #expect(failure(of: sites.cluster.ask(Self.put(strict), of: 0)) == nil)
            #expect(failure(of: sites.cluster.ask(.get(GetRequest(key: Self.key, options: strict)), of: 0)) == nil)
            let requests: [KeyRequest] = [
                Self.put(RequestOptions(write: .quorum)), Self.put(RequestOptions(primaryWrite: .one)),
                Self.put(RequestOptions(durableWrite: .one)),
                .get(GetRequest(key: Self.key, options: RequestOptions(read: .quorum))),
                .get(GetRequest(key: Self.key, options: RequestOptions(primaryRead: .one))),
            ]
            for request in requests {
                guard case .unavailable(4, 3, _, .notApplied) = failure(of: sites.cluster.ask(request, of: 0)) else {
                    Issue.record("\(request) does not ask for four of six")
                    continue
                }
            }
        }
    }

    @Test func `beside a local quorum, PW counts the owners of the site`() {
        withSites { sites in
            sites.cut(1)
            var options = RequestOptions.local
            options.primaryWrite = .all
            #expect(failure(of: sites.cluster.ask(Self.put(options), of: 0)) == nil)
            options.primaryWrite = .count(4)
            #expect(
                failure(of: sites.cluster.ask(Self.put(options), of: 0)) == .unattainable(.pw, required: 4, replicas: 3)
            )
        }
    }

    @Test func `the writes that Redis clients expect to fall back do so at a site that is cut off`() throws {
        let operations = [
            AtomicOperation(.delete, givesWay: .withoutVote),
            AtomicOperation(.expire(.after(milliseconds: 60_000)), givesWay: .withoutMajority),
        ]
        withSites { sites in
            sites.cut(1)
            sites.cluster.run(for: 15_000)
            for operation in operations {
                _ = sites.cluster.ask(Self.put(RequestOptions()), of: 0)
                var write = AtomicOrPlain(AtomicCommand(operation, on: Self.key))
                let read = KeyResponse(try #require(sites.cluster.ask(write.first, of: 1))).answering(operation)
                guard case .send(let request) = write.receive(read, now: { 0 }) else {
                    Issue.record("\(operation.change) gets \(read)")
                    continue
                }
                #expect(KeyResponse(try #require(sites.cluster.ask(request, of: 1))).dot != nil)
            }
        }
    }

    @Test func `a sloppy write uses a fallback of its site before the other site`() {
        withSites([5, 3]) { sites in
            let owners = sites.owners(of: Self.key, at: 0)
            for host in owners.prefix(2) { sites.world.end(host, by: .kill) }
            sites.cluster.run(for: 15_000)
            let began = sites.world.now
            let put = PutRequest(key: Self.key, content: ScriptedKey.value, seeing: .seen(CausalContext()))
            #expect(failure(of: sites.cluster.ask(.put(put), of: owners[2].index)) == nil)
            #expect(sites.world.now - began < sites.trip)
            sites.cluster.run(for: 10)
            #expect(sites.hosts(at: 0).count { sites.copy(of: Self.key, at: $0) != nil } == 3)
        }
    }

    @Test func `a listing that begins a feed needs the usual majority`() {
        withSites { sites in
            sites.cut(1)
            sites.cluster.run(for: 15_000)
            let numbers = [false, true].map { sites.cluster.submit(RangeRequest(beginsFeed: $0), to: 0) }
            sites.cluster.run(for: 10_000)
            let haveFailed = numbers.map { if case .failed = sites.cluster.answers[$0] { true } else { false } }
            #expect(haveFailed == [false, true])
        }
    }

    @Test func `a new member gets the values from its own site`() {
        withSites { sites in
            var generator = SeededGenerator(seed: 1)
            for number in 0..<32 {
                // Batches are compressed.
                let noise = ByteBuffer(bytes: (0..<20_000).map { _ in UInt8.random(in: 0...255, using: &generator) })
                let value = Sibling.Content.value(noise, contentType: "")
                _ = sites.cluster.ask(.put(PutRequest(key: ByteBuffer(string: "\(number)"), content: value)), of: 0)
            }
            sites.cluster.run(for: 1000)
            var bytes = [0, 0]
            sites.world.observer = { host, effects in
                for case .answer(let frame, _) in effects { bytes[sites.site(of: host)] += frame.payload.readableBytes }
            }
            try sites.add(to: 1)
            try sites.comeToRest(within: 60_000)
            #expect(bytes[0] < 100_000 && bytes[1] > 400_000, "\(bytes)")
        }
    }

    @Test(arguments: [0, 4]) func `without an owner in its zone or without zones, it is the usual majority`(zones: Int)
        throws
    {
        let cluster = try VirtualCluster.resting(4) { $0.zones = zones }
        let owners = try cluster.owners(of: "key")
        let other = try #require((0..<4).first { !owners.contains($0) })
        let view = try #require(cluster.hosts[other].node).view
        let token = view.ring.tokenSpace.token(of: Self.key)
        let plan = ReplicaPlan(view: view, token: token, down: DownNodes(), isLocal: true)
        #expect(!plan.isLocal && plan.map.owners.count == 3)
    }
}
