import Coordinator
import KeyQueries
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator
@testable import NodeControl

/// The three owners of a key are removed by force from a cluster of six.
@Suite struct LostPartitionTests {
    private let cluster: VirtualCluster
    private let survivor: Int
    private let ring: HashRing
    private let gone: ByteBuffer = ByteBuffer(string: "gone")

    init() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(6)
        _ = try cluster.put("gone", "value", of: 0, RequestOptions(write: .all))
        let owners: [Int] = try cluster.owners(of: "gone")
        for owner in owners { cluster.crash(owner) }
        cluster.run(.seconds(30))
        let survivor: Int = cluster.running[0]
        try cluster.apply(
            owners.map { .remove(cluster.hosts[$0].id) }, through: survivor,
            accepting: Set(MembershipPlan.Risk.allCases))
        cluster.rest()
        (self.cluster, self.survivor) = (cluster, survivor)
        ring = try #require(cluster.hosts[survivor].node).view.ring
    }

    private func partition(of key: ByteBuffer) -> PartitionID { ring.partition(of: ring.tokenSpace.token(of: key)) }

    private func acceptLoss() {
        cluster.world.operate(.acceptPartitions, at: cluster.hosts[survivor])
        cluster.run(.seconds(10))
    }

    @Test func `the requests for a lost key fail at every member until the loss is accepted, and others do not`() throws
    {
        let requests: [KeyRequest] = [
            .get(GetRequest(key: gone)), VirtualCluster.write("gone", "new"),
            .atomic(AtomicCommand(AtomicOperation(.set(gone, contentType: "", .never), if: .absent), on: gone)),
        ]
        let intact: String = try #require(
            (0..<100).map { "key-\($0)" }.first {
                ring.lostPartitions?.contains(partition(of: ByteBuffer(string: $0))) == false
            })
        for host in cluster.running {
            for request in requests {
                #expect(try cluster.ask(request, of: host).failure == .loss(of: partition(of: gone)))
            }
            #expect(try cluster.put(intact, "value", of: host).dot != nil)
        }
        acceptLoss()
        #expect(try cluster.get("gone", of: survivor).values == [])
        #expect(try cluster.put("gone", "new", of: survivor).dot != nil)
    }

    @Test func `listings and feeds fail if they cover a lost partition, until the loss is accepted`() throws {
        let first: PartitionID = try #require(ring.partitions.first { ring.lostPartitions?.contains($0) == true })
        let start: UInt64 = ring.tokens(of: first).lowerBound
        if start > 0 { #expect(try cluster.page(ListRequest(), of: survivor).get().next == start) }
        #expect(try cluster.page(ListRequest(cursor: start), of: survivor) == .failure(.loss(of: first)))
        let queries: [KeyQuery] = [.range(RangeRequest()), .changes(ChangesRequest())]
        func failures() throws -> [RequestFailure] {
            try queries.compactMap {
                if case .failed(let failure) = try cluster.ask($0, of: survivor) { failure } else { nil }
            }
        }
        #expect(try failures() == queries.map { _ in RequestFailure.loss(of: first) })
        acceptLoss()
        #expect(try failures() == [])
        #expect(try cluster.page(ListRequest(cursor: start), of: survivor).get().next == nil)
    }
}
