import Causality
import Coordinator
import Gossip
import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator

/// Values expire on time although one of three clocks is wrong.
@Suite struct ClockTests {
    private static let hour: Int64 = 3_600_000

    /// Returns the values of a key that clients of a node see.
    private func visibleValues(_ key: String, by host: Int, of cluster: VirtualCluster) throws -> [String] {
        guard case .found(let object) = try cluster.get(key, of: host) else { return [] }
        let time = try #require(cluster.hosts[host].node?.time)
        return object.liveSiblings(at: time).compactMap { sibling in
            if case .value(let bytes, _) = sibling.content { String(buffer: bytes) } else { nil }
        }
    }

    /// Writes a value with a time to live of 30 s through each node, and expects that every node returns it until then.
    private func expectExpiryInTime(in cluster: VirtualCluster, _ prefix: String) throws {
        for host in 0..<3 {
            let put = PutRequest(
                key: ByteBuffer(string: "\(prefix)-\(host)"),
                content: .value(ByteBuffer(string: "x"), contentType: ""), expiry: .after(milliseconds: 30_000))
            #expect(try cluster.ask(.put(put), of: host).dot != nil)
        }
        for (wait, values) in [(0, ["x"]), (28, ["x"]), (3, [])] {
            cluster.run(.seconds(wait))
            for host in 0..<3 {
                for writer in 0..<3 {
                    let found = try visibleValues("\(prefix)-\(writer)", by: host, of: cluster)
                    #expect(found == values, "\(prefix), written through \(writer), read through \(host)")
                }
            }
        }
    }

    @Test(arguments: [hour, -24 * hour], [0, 1, 2])
    func `a value expires on time although a clock jumps, is wrong at a start, and jumps back`(
        skew: Int64, wrong: Int
    ) throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.hosts[wrong].wallSkew = skew
        try expectExpiryInTime(in: cluster, "jump")
        cluster.crash(wrong)
        cluster.run(.seconds(1))
        try cluster.start(wrong)
        cluster.rest()
        try expectExpiryInTime(in: cluster, "start")
        for host in 0..<3 {
            let offset = try #require(cluster.hosts[host].node?.clockOffset(of: cluster.hosts[wrong].id))
            #expect(abs(offset - skew) < 10)
        }
        cluster.hosts[wrong].wallSkew = 0
        try expectExpiryInTime(in: cluster, "back")
        cluster.run(.seconds(5))
        for host in 0..<3 where host != wrong {
            let changes = cluster.observations.compactMap { entry -> Bool? in
                guard entry.host == host, case .control(.clockChanged(let change, let name)) = entry.observation else {
                    return nil
                }
                #expect(change.node == cluster.hosts[wrong].id && name == "host-\(wrong)")
                return change.isWrong
            }
            #expect(changes == [true, false], "reported once when it becomes wrong, and once when it is right again")
        }
    }

    @Test(arguments: ["0.1.0", Release.version])
    func `acknowledgements contain the clock, whichever release a record names`(version: String) throws {
        let ring = RingConfiguration.standard
        let members = (1...2).map { number in
            Member(
                id: NodeID(high: 0, low: number), name: "n\(number)", host: "10.0.0.\(number)", port: 7400, state: .up,
                holdings: .all(of: ring.partitions), softwareVersion: number == 2 ? version : Release.version)
        }
        let plane = ControlPlane(
            own: members[0].id, membership: Membership(members), restoredIncarnation: 0,
            configuration: ControlConfiguration(cluster: "c", ring: ring), seed: 1)
        var effects = Effects<ControlEffect>()
        plane.set(wall: 1_000_000, at: .zero)
        plane.receive(.start(seeds: []), at: .zero, into: &effects)
        plane.receive(.incarnationPersisted(1 << 20), at: .zero, into: &effects)
        let ping = GossipDatagram(
            cluster: ClusterTag(name: "c", clusterID: ring.clusterID),
            message: .ping(sequence: 7, source: members[1].id, target: members[0].id, digest: 0))
        let address = try #require(GossipAddress(host: members[1].host, port: 7400))
        plane.receive(.datagram(ping, from: address), at: .zero, into: &effects)
        var clocks: [UInt64] = []
        effects.drain { effect in
            if case .send(let datagram, _) = effect, case .acknowledgement = datagram.message {
                clocks.append(datagram.clock)
            }
        }
        #expect(clocks == [1_000_000])
    }

    @Test func `all nodes agree on the time even if two of three clocks are wrong`() throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.hosts[0].wallSkew = Self.hour
        cluster.hosts[2].wallSkew = Self.hour
        cluster.run(.seconds(5))
        try expectExpiryInTime(in: cluster, "majority")
    }
}
