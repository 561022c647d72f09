import Gossip
import Ring
import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests

/// The first of three members, which is 80 ms from both others.
@Suite struct DistanceWatchTests {
    private let ids = (1...3).map { NodeID(high: 0, low: UInt64($0)) }

    private func time(_ milliseconds: Int) -> Instant { Instant.zero.advanced(by: .milliseconds(milliseconds)) }

    /// Returns the distances after a review in each second.
    private func distances(until seconds: Int) throws -> Distances {
        let members = ids.map { id in
            var member = Member(id: id, name: "\(id.low)", host: "h", port: 7400, state: .up, holdings: .all(of: 32))
            member.softwareVersion = Capabilities.own.announcement(by: Release.version)
            return member
        }
        let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
        let view = ClusterView(ring: ring, own: ids[0], unreachable: [])
        let address = try #require(GossipAddress(host: "h", port: 7400))
        let gossip = SWIM(id: ids[0], address: address, cluster: ClusterTag(rawValue: 1), seed: 1)
        var watch = DistanceWatch()
        for node in ids.dropFirst() {
            for _ in 0..<3 { watch.record(80_000_000, to: node) }
        }
        for second in 0...seconds {
            _ = watch.review(view, by: gossip, wall: 1_000_000 + 1000 * UInt64(second), at: time(1000 * second))
        }
        return watch.distances
    }

    @Test func `a member is far only after a pause of 300 ms and three round trips`() throws {
        let pending = try distances(until: 11)
        #expect(pending.far == [])
        #expect(pending.changes == [Distances.Change(node: ids[0], pause: time(11_000)..<time(11_540))])
        let settled = try distances(until: 12)
        #expect(settled.far == [ids[0]] && settled.changes == [])
    }
}
