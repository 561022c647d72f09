import Causality
import Coordinator
import Hashing
import Histories
import KeyQueries
import RPCFraming
import ReplicaSync
import Ring
import RowGroups
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import NodeControl
@testable import NodeRequests
@testable import SimulatedNode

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

    private func failure(of response: KeyResponse?) -> RequestFailure? {
        if case .failed(let failure) = response { failure } else { nil }
    }

    @Test func `the record of an old release does not prevent a local quorum`() {
        withSites { sites in
            let (cluster, old) = (sites.cluster, sites.world.hosts[5])
            sites.world.end(old, by: .kill)
            old.softwareVersion = "0.7.0"
            try cluster.restart(old)
            for request in [Self.put(.local), .get(GetRequest(key: Self.key))] {
                #expect(failure(of: cluster.ask(request, of: 0)) == nil)
            }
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

    @Test func `a site that is cut off deletes for Redis clients, and refuses to renew`() throws {
        withSites { sites in
            sites.cut(1)
            sites.cluster.run(for: 15_000)
            _ = sites.cluster.ask(Self.put(RequestOptions()), of: 0)
            let renewal = AtomicCommand(AtomicOperation(.expire(.after(milliseconds: 60_000))), on: Self.key)
            #expect(failure(of: sites.cluster.ask(.atomic(renewal), of: 1))?.outcome == .notApplied)
            var delete = CountedDelete(of: Self.key)
            let read = try #require(sites.cluster.ask(delete.first, of: 1))
            guard case .send(let request) = delete.receive(read, now: { 0 }) else { throw CancellationError() }
            #expect(sites.cluster.ask(request, of: 1)?.dot != nil)
        }
    }

    @Test func `a sloppy write uses a fallback of its site before the other site`() {
        withSites([5, 5]) { sites in
            let owners = sites.owners(of: Self.key, at: 0)
            for host in owners.prefix(2) { sites.world.end(host, by: .kill) }
            sites.cluster.run(for: 15_000)
            let began = sites.world.now
            let put = PutRequest(key: Self.key, content: ScriptedKey.value, seeing: .seen(CausalContext()))
            #expect(failure(of: sites.cluster.ask(.put(put), of: owners[2].index)) == nil)
            #expect(sites.world.now - began < sites.trip)
            sites.cluster.run(for: 10)
            #expect(sites.hosts(at: 0).count { sites.copy(of: Self.key, at: $0) != nil } == 3)
            sites.cluster.run(for: 50)
            #expect(sites.hosts(at: 1).count { sites.copy(of: Self.key, at: $0) != nil } == 3)
        }
    }

    @Test func `a local listing scans its site, unless it begins a feed`() throws {
        for beginsFeed in [false, true] {
            var draft = RangeDraft(RangeRequest(beginsFeed: beginsFeed), read: .local, view: try view(members: 6))
            #expect(draft.plan(.replicas).count == (beginsFeed ? 6 : 3))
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

    @Test func `a sloppy read asks the fallbacks of its site before the other site`() {
        withSites([5, 5]) { sites in
            let owners = sites.owners(of: Self.key, at: 0)
            _ = sites.cluster.ask(Self.put(.local), of: owners[2].index)
            sites.cluster.run(for: 1000)
            for host in owners.prefix(2) { host.busyUntil = sites.world.now + FaultInjector.second }
            let began = sites.world.now
            #expect(failure(of: sites.cluster.ask(.get(GetRequest(key: Self.key)), of: owners[2].index)) == nil)
            // The fallbacks have no copy, so it turns to the other site after a second fallback delay.
            #expect(sites.world.now - began > 600 * FaultInjector.millisecond)
            #expect(sites.world.now - began < 900 * FaultInjector.millisecond)
        }
    }

    @Test func `a strict read of a key with an atomic write needs a majority of all owners`() {
        withSites { sites in
            _ = sites.cluster.ask(.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: Self.key)), of: 0)
            sites.cluster.run(for: 1000)
            let read = KeyRequest.get(GetRequest(key: Self.key, options: RequestOptions(sloppy: false)))
            #expect(failure(of: sites.cluster.ask(read, of: 0)) == nil)
            sites.cut(1)
            #expect(failure(of: sites.cluster.ask(read, of: 0)) != nil)
        }
    }

    @Test func `a strict write without a context is not applied if it cannot read its site`() {
        withSites { sites in
            let owners = sites.owners(of: Self.key, at: 0)
            _ = sites.cluster.ask(Self.put(RequestOptions(write: .all)), of: 0)
            sites.cut(1)
            for host in owners.dropFirst() {
                RecordDamage.flipValues(of: Self.key, at: host)
                _ = sites.copy(of: Self.key, at: host)
            }
            let response = sites.cluster.ask(Self.put(RequestOptions(sloppy: false)), of: owners[0].index)
            #expect(failure(of: response)?.outcome == .notApplied)
        }
    }

    private func view(members: UInt64) throws -> ClusterView {
        let records = (1...members).map {
            Member(
                id: NodeID(high: 0, low: $0), name: "\($0)", host: "h", port: 1, zone: $0 <= 3 ? "a" : "b",
                state: .up, holdings: .all(of: 16), softwareVersion: Member.ownSoftwareVersion)
        }
        let ring = HashRing(
            Membership(records), configuration: try #require(RingConfiguration(partitions: 16, replicas: 6)))
        return ClusterView(ring: ring, own: records[0].id, unreachable: [])
    }

    @Test(arguments: [2, 100]) func `writes that wait only for a silent site give up their places`(limit: Int) throws {
        var configuration = ShardConfiguration()
        var effects = Effects<RequestEffect>()
        configuration.requestLimit = limit
        var shard = RequestShard(configuration: configuration, view: try view(members: 6))
        let token = shard.view.ring.tokenSpace.token(of: Self.key)
        let placement = ReplicaPlan(view: shard.view, token: token, down: DownNodes()).placement
        let put = PutRequest(key: Self.key, content: .tombstone, seeing: .seen(CausalContext()), options: .local)
        var object = Object()
        let dot = object.write(
            .tombstone, timestamp: .zero, seeing: put.seeing, as: ActorID(node: shard.view.own, epoch: 1))
        var events: [RequestEvent] = [
            .replicaRequest(.coordinate(.plain(put), view: placement, lease: nil), from: .client(1))
        ]
        while !events.isEmpty {
            shard.receive(events.removeFirst(), at: .zero, into: &effects)
            for effect in effects.takeAll() {
                if case .store(let call, .write) = effect {
                    events += [.prepared(call, .written(object: object, dot: dot)), .committed(call, nil)]
                } else if case .send(_, let node, let call) = effect, node.low <= 3 {
                    events.append(.replicaResponse(call, .stored(durable: true)))
                }
            }
        }
        shard.expire(at: Instant(nanoseconds: configuration.fallbackDelay), into: &effects)
        let hints = effects.takeAll().count { if case .store(_, .hint) = $0 { true } else { false } }
        #expect((shard.workCount, hints) == (limit == 2 ? (0, 3) : (1, 0)))
    }

    @Test func `a forwarded write is given back if its partition moves while it reads its site`() throws {
        var shard = RequestShard(configuration: ShardConfiguration(), view: try view(members: 6))
        func handle(_ event: RequestEvent) -> [RequestEffect] {
            var effects = Effects<RequestEffect>()
            shard.receive(event, at: .zero, into: &effects)
            return effects.takeAll()
        }
        let plan = ReplicaPlan(
            view: shard.view, token: shard.view.ring.tokenSpace.token(of: Self.key), down: DownNodes())
        let put = PutRequest(key: Self.key, content: .tombstone, options: .local)
        var pending = handle(
            .replicaRequest(.coordinate(.plain(put), view: plan.placement, lease: nil), from: .client(1)))
        _ = handle(.viewChanged(try view(members: 5)))
        var effects: [RequestEffect] = []
        while !pending.isEmpty {
            switch pending.removeFirst() {
            case .load(let call, _, _, _): pending += handle(.loaded(call, .success(nil)))
            case .send(.read, _, let call): pending += handle(.replicaResponse(call, .copy(nil)))
            case let effect: effects.append(effect)
            }
        }
        guard effects.count == 1, case .answerPeer(.differentView, _) = effects[0] else {
            Issue.record("the write goes on with \(effects)")
            return
        }
    }

    @Test func `a request for a group fails quickly in a cut, and says why`() {
        let sites = SiteCluster(sizes: [3, 3], seed: 1) { _ in }
        sites.world.groups = HostedGroups.Configuration(keys: .standard, limits: GroupLimits()) { _ in
            { (program, _) throws(GroupFailure) in ProgramEnd(program) }
        }
        let violation = sites.play {
            sites.cut(1)
            sites.cluster.run(for: 15_000)
            let began = sites.world.now
            let outcome = sites.cluster.ask(GroupRequest(program: Self.key), on: Self.key, of: sites.world.hosts[0])
            guard case .notApplied(let failure) = outcome else { return _ = Issue.record("\(outcome as Any)") }
            #expect(failure.reason.contains("4 replicas are needed") && sites.world.now - began < FaultInjector.second)
        }
        #expect(violation == nil)
    }

    @Test func `a site serves strict requests in a cut with a member that has not caught up`() {
        let sites = SiteCluster(sizes: [3, 3], seed: 1) { ($0.isLocalByDefault, $0.trustsDisks) = (true, false) }
        let violation = sites.play { () throws(Violation) in
            sites.cut(1)
            sites.world.end(sites.world.hosts[1], by: .kill)
            try sites.cluster.restart(sites.world.hosts[1])
            sites.world.end(sites.world.hosts[2], by: .kill)
            sites.cluster.run(for: 15_000)
            let strict = RequestOptions(sloppy: false)
            for request in [Self.put(strict), .get(GetRequest(key: Self.key, options: strict))] {
                #expect(failure(of: sites.cluster.ask(request, of: 0)) == nil)
            }
        }
        #expect(violation == nil)
    }

    @Test func `lost records count as restored only with the copies of their site`() {
        withSites { sites in
            let (hosts, written) = (sites.world.hosts, WrittenKeys(in: sites.cluster))
            for _ in 0..<60 { written.write(1, RequestOptions(write: .all)) }
            for host in hosts.prefix(2) { sites.world.end(host, by: .kill) }
            var generator = SeededGenerator(seed: 1)
            RecordDamage(.zeroedSector, at: hosts[0], near: "written-3", using: &generator)?.apply()
            try sites.cluster.restart(hosts[0])
            sites.cluster.run(for: 20_000)
            #expect(hosts[0].node?.reader.mayLackRecords == true)
            try sites.cluster.restart(hosts[1])
            sites.cluster.run(for: 20_000)
            #expect(hosts[0].node?.reader.mayLackRecords == false)
        }
    }

    @Test(arguments: [0, 4]) func `without an owner in its zone or without zones, it is the usual majority`(zones: Int)
    {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        (options.zones, options.isLocalByDefault) = (zones, true)
        let violation = ScriptedCluster(options: options, seed: 1).play(nodes: 4) { cluster in
            let owners = ScriptedKey("key", in: cluster).owners
            let other = cluster.world.hosts.firstIndex { host in !owners.contains { $0 === host } } ?? 0
            let put = Self.put(RequestOptions(sloppy: false))
            cluster.world.end(owners[2], by: .kill)
            #expect(failure(of: cluster.ask(put, of: other)) == nil)
            cluster.world.end(owners[1], by: .kill)
            #expect(failure(of: cluster.ask(put, of: other)) != nil)
        }
        #expect(violation == nil)
    }
}
