import Causality
import Coordinator
import Hashing
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator

/// A new owner has pulled a partition, and is cut off with the former owner before the other two know that it holds it.
/// One of those is then removed, so that the two which are cut off are a majority of the remaining holders.
@Suite struct RemovalDuringJoinTests {
    private static let strict = RequestOptions(sloppy: false, timeout: 1_000_000_000)
    private static let joiner = 3

    private let cluster: VirtualCluster
    private let key: String
    private let former: Int
    private let staying: [Int]

    init() throws {
        let cluster = try VirtualCluster.resting(3)
        // A former owner gives up an empty partition without asking the others.
        let keys = (0..<200).map { "key-\($0)" }
        for key in keys { _ = cluster.submit(VirtualCluster.write(key, "old"), to: 0) }
        cluster.rest()
        try cluster.add(joiningThrough: 0)
        let node = try #require(cluster.hosts[Self.joiner].node)
        var cut: (key: String, former: Int)?
        // This is called before the messages leave that would tell the others.
        cluster.onEffects = { [unowned cluster] _, _ in
            guard cut == nil, let held = node.exchange.membership[node.id]?.holdings, !held.isEmpty else { return }
            let ring = node.view.ring
            for key in keys {
                let partition = ring.partition(of: Token(key: ByteBuffer(string: key)))
                guard held.contains(partition),
                    let former = cluster.hosts.firstIndex(where: { !ring.ownerIDs(of: partition).contains($0.id) })
                else { continue }
                cluster.partition([former, Self.joiner], from: [0, 1, 2].filter { $0 != former })
                return cut = (key, former)
            }
        }
        try #require(cluster.run(within: .seconds(60)) { cut != nil })
        (key, former) = try #require(cut)
        staying = [0, 1, 2].filter { $0 != cut?.former }
        self.cluster = cluster
    }

    /// Removes one of the two that have stayed, and reads at the other side.
    private func readAfterRemoval() throws -> [String]? {
        cluster.crash(staying[0])
        try cluster.apply(
            [.remove(cluster.hosts[staying[0]].id)], through: former, accepting: Set(MembershipPlan.Risk.allCases))
        cluster.run(.seconds(5))
        let response = try cluster.get(key, of: former, Self.strict)
        #expect(response.failure == nil, "\(cluster.summary)")
        return response.values
    }

    @Test func `a strict write that such a read would miss is not acknowledged`() throws {
        let response = try cluster.put(key, "new", of: staying[0], Self.strict)
        #expect(try readAfterRemoval() == ["old"])
        #expect(response.failure != nil)
    }

    @Test func `a strict read does not return what such a read would miss`() throws {
        #expect(try cluster.put(key, "new", of: staying[0], RequestOptions(write: .one)).dot != nil)
        let response = try cluster.get(key, of: staying[0], Self.strict)
        #expect(try readAfterRemoval() == ["old"])
        #expect(response.failure != nil)
    }
}
