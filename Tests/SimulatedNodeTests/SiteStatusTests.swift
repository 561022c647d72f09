import Coordinator
import NodeControl
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing

@testable import ClusterMessages
@testable import ClusterSimulator
@testable import NodeRequests

/// What the status says about sites. The hosts are in `zone-0`, `zone-1` and so on, in turn.
@Suite struct SiteStatusTests {
    private func sites(_ zones: Int, hosts: Int, replicas: Int, hintLimit: Int = 1000) throws -> VirtualCluster {
        let ring = try #require(RingConfiguration(partitions: 8, replicas: replicas))
        return try VirtualCluster.resting(hosts) { ($0.ring, $0.zones, $0.hintLimit) = (ring, zones, hintLimit) }
    }

    private func cutOff(zone: Int, of zones: Int, in cluster: VirtualCluster) {
        let all = cluster.hosts.indices
        cluster.partition(all.filter { $0 % zones == zone }, from: all.filter { $0 % zones != zone })
        cluster.run(.seconds(15))
    }

    private func write(_ keys: Range<Int>, in cluster: VirtualCluster) throws {
        for key in keys {
            #expect(try cluster.put("\(key)", "value", of: 0, RequestOptions(write: .count(2))).dot != nil)
        }
        cluster.run(.seconds(1))
    }

    private func site(_ zone: Int, in cluster: VirtualCluster) throws -> SiteStatus {
        try #require(try cluster.status(at: 0).sites?.first { $0.name == "zone-\(zone)" })
    }

    @Test func `a cut between two sites is said once, with what is served and what is not`() throws {
        let cluster = try sites(2, hosts: 6, replicas: 6)
        #expect(try cluster.status(at: 0).notes == [] && cluster.problems(at: 0) == [])
        cutOff(zone: 1, of: 2, in: cluster)
        let problems = try cluster.problems(at: 0)
        #expect(problems.map(\.kind) == ["quorum", "unreachable"])
        #expect(
            problems.first?.message.hasPrefix("without the site zone-1, what needs a majority is not served: ") == true)
        let absence = "the site zone-1 cannot be reached; plain keys are still served with local quorums: "
        #expect(problems.last?.message.hasPrefix(absence) == true)
        #expect(!problems.contains { $0.message.contains("remove") || $0.message.contains("host-") })

        cluster.crash(2)
        cluster.run(.seconds(5))
        #expect(try cluster.problems(at: 0).last?.message == "host-2 cannot be reached: start or remove it")
        #expect(try site(0, in: cluster).localQuorum)
        cluster.crash(4)
        cluster.run(.seconds(5))
        #expect(try cluster.status(at: 0).siteAbsence?.contains("some keys lack a local quorum") == true)
    }

    @Test func `of three sites, the two that reach each other serve everything`() throws {
        let cluster = try sites(3, hosts: 9, replicas: 9)
        cutOff(zone: 2, of: 3, in: cluster)
        try write(0..<4, in: cluster)
        let problems = try cluster.problems(at: 0)
        #expect(problems.count == 1 && problems[0].message.contains("and so is all that needs a majority"))
        #expect(try cluster.problems(at: 2).last?.message.hasPrefix("the sites zone-0 and zone-1 cannot be") == true)
        let (reached, cut) = (try site(1, in: cluster), try site(2, in: cluster))
        #expect(reached.pendingWrites == 0 && !reached.allReported && cut.pendingWrites == 12 && cut.allReported)
    }

    @Test func `zones with one owner each are not sites`() throws {
        let cluster = try sites(3, hosts: 3, replicas: 3)
        cutOff(zone: 2, of: 3, in: cluster)
        #expect(try cluster.status(at: 0).sites == nil)
        #expect(try cluster.problems(at: 0).map(\.message) == ["host-2 cannot be reached: start or remove it"])
    }

    /// Without hints, each partition is marked for each owner.
    @Test(arguments: [1000, 0])
    func `a site is behind since its first missed write, also after restarts, until it has all`(hintLimit: Int) throws {
        let cluster = try sites(2, hosts: 6, replicas: 6, hintLimit: hintLimit)
        cutOff(zone: 1, of: 2, in: cluster)
        #expect(try site(1, in: cluster) == SiteStatus(name: "zone-1", reachable: false, localQuorum: false))
        try write(0..<5, in: cluster)
        cluster.run(.seconds(30))
        try write(5..<10, in: cluster)
        let waiting = try site(1, in: cluster)
        #expect(waiting.pendingWrites == 30 && (32...34).contains(waiting.behindSeconds) && !waiting.predatesRestart)

        for host in [0, 2, 4] {
            try cluster.stop(host)
            try cluster.start(host)
        }
        cluster.run(.seconds(20))
        let found = try site(1, in: cluster)
        #expect(found.pendingWrites == 30 && found.predatesRestart)
        #expect(cluster.hosts[0].node?.readiness == .ready(hasQuorum: false))

        cluster.heal()
        cluster.run(.seconds(60))
        #expect(try site(1, in: cluster) == SiteStatus(name: "zone-1", reachable: true, localQuorum: true))
    }

    @Test func `after a kill that has left no hints, it is unknown how far a site is behind`() throws {
        let ring = try #require(RingConfiguration(partitions: 8, replicas: 6))
        let cluster = try VirtualCluster.resting(6) { ($0.ring, $0.zones, $0.repair.period) = (ring, 2, .seconds(60)) }
        cluster.partition([1, 3, 5], from: [0, 2, 4])
        try write(0..<5, in: cluster)
        for host in [0, 2, 4] { cluster.crash(host) }
        for host in [0, 2, 4] { try cluster.start(host) }
        cluster.run(.seconds(20))
        #expect(try site(1, in: cluster).pendingWrites == 0)
        #expect(try site(1, in: cluster).predatesRestart)
        // With a new hint at each member, the earlier writes are still not counted.
        try write(10..<40, in: cluster)
        cluster.run(.seconds(10))
        #expect(try site(1, in: cluster).pendingWrites > 0 && site(1, in: cluster).predatesRestart)
        cluster.heal()
        cluster.run(.seconds(60))
        #expect(try site(1, in: cluster) == SiteStatus(name: "zone-1", reachable: true, localQuorum: true))
    }

    @Test func `hints for the own site do not count for another`() throws {
        let cluster = try sites(2, hosts: 6, replicas: 6)
        cluster.crash(2)
        cluster.run(.seconds(15))
        try write(0..<10, in: cluster)
        cutOff(zone: 1, of: 2, in: cluster)
        try write(10..<12, in: cluster)
        #expect(try site(1, in: cluster).pendingWrites == 6 && site(1, in: cluster).behindSeconds <= 3)
    }

    @Test func `copies at fallback nodes wait for the site too`() throws {
        let cluster = try sites(2, hosts: 8, replicas: 6)
        cutOff(zone: 1, of: 2, in: cluster)
        try write(0..<5, in: cluster)
        let hints = cluster.hosts.reduce(0) { $0 + ($1.node?.reader.hintCount ?? 0) }
        // Each key also has a copy for three owners at the fourth member.
        let waiting = try site(1, in: cluster).pendingWrites
        #expect(waiting == hints + 15)
    }

    @Test(arguments: [(1, 6), (2, 5)])
    func `only a broken link within a site keeps a member from being ready`(farEnd: Int, readyCount: Int) throws {
        let cluster = try sites(2, hosts: 6, replicas: 6)
        cluster.partition([0], from: [farEnd])
        cluster.run(.seconds(15))
        #expect(cluster.hosts[0].node?.view.sick.passesOver(cluster.hosts[0].id) == true)
        #expect(cluster.hosts.count { $0.node?.readiness == .ready(hasQuorum: true) } == readyCount)
    }

    @Test func `a departure that waits for a site does not suggest to remove its members`() throws {
        let cluster = try sites(2, hosts: 8, replicas: 6)
        cutOff(zone: 1, of: 2, in: cluster)
        try cluster.apply([.leave(cluster.hosts[2].id)], through: 0, accepting: Set(MembershipPlan.Risk.allCases))
        cluster.run(.seconds(30))
        let problems = try cluster.problems(at: 0).map(\.message)
        #expect(problems.contains { $0.hasSuffix("wait for the site zone-1") })
        #expect(!problems.contains { $0.contains("remove") })
    }

    @Test(
        arguments: [
            (2, 6, 6, nil, false), (3, 7, 7, "the sites zone-1 and zone-2, where", false),
            (2, 5, 6, "the site zone-1, where some keys have only 2 owners: add 1 member to zone-1", true),
            (3, 6, 6, ": use fewer zones, or move to a new cluster with --replicas 9", false),
            (2, 6, 4, "the zones \"zone-0\" and \"zone-1\", where some keys have only 2 owners: move to a new", false),
        ] as [(Int, Int, Int, String?, Bool)])
    func `the check fails if local quorums cannot outlast one member`(
        zones: Int, hosts: Int, replicas: Int, text: String?, isMadeForSites: Bool
    ) throws {
        let cluster = try sites(zones, hosts: hosts, replicas: replicas)
        for isLocal in [false, true] {
            let problems = try #require(try cluster.status(at: 0) { $0.usesLocalQuorums = isLocal }.problems)
            guard let text, isLocal || isMadeForSites else {
                #expect(problems == [])
                continue
            }
            #expect(problems.map(\.kind) == ["site"] && problems.first?.message.contains(text) == true, "\(problems)")
        }
    }

    @Test func `a note says if local quorums are the usual majority`() throws {
        let cluster = try sites(3, hosts: 3, replicas: 3)
        let status = try cluster.status(at: 0) { $0.usesLocalQuorums = true }
        #expect(status.problems == [] && status.notes?.first?.hasPrefix("local quorums are the usual majority") == true)
        #expect(try cluster.status(at: 0).notes == [])
    }

    @Test func `a seventh member at a third place is not a site, and needs no remedy`() throws {
        let cluster = try sites(2, hosts: 7, replicas: 7)
        try cluster.apply([.setZone(cluster.hosts[6].id, "third")], through: 0)
        cluster.rest()
        let status = try cluster.status(at: 0) { $0.usesLocalQuorums = true }
        #expect(status.sites?.map(\.name) == ["zone-0", "zone-1"] && status.problems == [] && status.notes == [])
        cutOff(zone: 1, of: 2, in: cluster)
        #expect(try cluster.status(at: 0).siteAbsence?.contains("and so is all that needs a majority") == true)
        #expect(try cluster.status(at: 6).siteAbsence?.contains("; all that needs a majority is still served:") == true)
    }

    @Test func `no eviction shrinks a site`() throws {
        let ring = try #require(RingConfiguration(partitions: 8, replicas: 6))
        let cluster = try VirtualCluster.resting(7) { ($0.ring, $0.zones, $0.evictAfter) = (ring, 2, .seconds(30)) }
        cluster.crash(1)
        cluster.run(.seconds(70))
        #expect(cluster.hosts[0].node?.notes.last?.contains("host-1, because a site would have fewer") == true)
    }

    @Test func `the members of the smaller site are far, which needs no note`() throws {
        let cluster = try sites(2, hosts: 7, replicas: 6)
        for (one, other) in cluster.hosts.indices.flatMap({ one in cluster.hosts.indices.map { (one, $0) } })
        where one % 2 != other % 2 {
            cluster.world.network.delays[World.pair(one, other)] = 40_000_000
        }
        cluster.run(.seconds(90))
        #expect(cluster.hosts[0].node?.view.distances.far.count == 3 && cluster.hosts[0].node?.notes == [])
    }
}
