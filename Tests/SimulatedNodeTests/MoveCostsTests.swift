import Coordinator
import StateMachines
import Storage
import Testing

@testable import ClusterMessages
@testable import ClusterSimulator
@testable import NodeControl
@testable import Ring
@testable import SimulatedNode

/// What a plan says about the size of the partitions that move, and about the time that it takes.
@Suite struct MoveCostsTests {
    private func statistics(
        of cluster: VirtualCluster, for request: StatisticsRequest = StatisticsRequest(wantsPartitionSizes: true)
    ) -> [NodeID: NodeStatistics] {
        var statistics: [NodeID: NodeStatistics] = [:]
        for host in cluster.hosts {
            guard let node = host.node else { continue }
            statistics[host.id] = node.statistics(for: request)
        }
        return statistics
    }

    @Test func `the size of a move is that of its partitions, however uneven they are`() throws {
        let cluster = try VirtualCluster.resting(5)
        for key in 0..<60 {
            let value = String(repeating: "v", count: key == 0 ? 100_000 : 100)
            #expect(try cluster.put("key-\(key)", value, of: key % 5).dot != nil)
        }
        cluster.run(.seconds(5))
        let node = try #require(cluster.hosts[0].node)
        func plan(_ request: StatisticsRequest) throws -> ChangePlan {
            let answer = node.control.answer(
                PlanRequest(changes: [.weight(50, of: "host-4")]), statistics: statistics(of: cluster, for: request))
            return try #require(answer.plan)
        }
        let planned = try plan(StatisticsRequest(wantsPartitionSizes: true))
        #expect(planned.bytesTotal == planned.moves.reduce(0) { $0 + $1.bytes })
        let estimated = try plan(StatisticsRequest())

        func stored() -> Int {
            cluster.hosts[..<4].reduce(0) { $0 + ($1.node?.reader.usage(of: 0...(.max)).bytes ?? 0) }
        }
        let before = stored()
        try cluster.apply([.setWeight(cluster.hosts[4].id, 50)], through: 0)
        cluster.run(.seconds(30))
        let moved = Double(stored() - before)
        #expect(abs(Double(planned.bytesTotal) / moved - 1) < 0.01, "planned \(planned.bytesTotal), moved \(moved)")
        #expect(abs(Double(estimated.bytesTotal) / moved - 1) > 0.05, "the partitions are too even for this test")
    }

    @Test func `a leaving member and a joining one say how many partitions they have to move`() throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.crash(1)
        let held = try #require(cluster.hosts[3].node?.exchange.membership[cluster.hosts[3].id]?.holdings.count)
        #expect(statistics(of: cluster).values.allSatisfy { $0.partitionsToMove == 0 })
        try cluster.apply([.leave(cluster.hosts[3].id)], through: 0)
        cluster.run(.seconds(1))
        #expect(statistics(of: cluster)[cluster.hosts[3].id]?.partitionsToMove == UInt64(held))
    }

    // MARK: - Without a cluster

    private static let ring = RingConfiguration(partitions: 8, replicas: 2) ?? .standard
    private static let ids = (1...3).map { NodeID(high: 0, low: $0) }
    private static let membership = Membership(
        ids.map {
            Member(id: $0, name: "\($0.low)", host: "10.0.0.1", port: 7400, state: .up, holdings: .all(of: 8))
        })

    private static func numbers(bytes: UInt64, rate: UInt64? = nil, sizes: [UInt64] = []) -> NodeStatistics {
        var numbers = NodeStatistics(keys: 1, bytes: bytes, hintsPending: 0)
        (numbers.inboundRate, numbers.partitionSizes) = (rate, sizes)
        return numbers
    }

    private static func move(_ partitions: [UInt32], to recipient: Int) -> MembershipPlan.Move {
        var set = PartitionSet.none(of: 8)
        for partition in partitions { set.insert(PartitionID(index: partition)) }
        return MembershipPlan.Move(from: ids[0], to: ids[recipient], partitionSet: set)
    }

    @Test func `a sender that has not counted its partitions counts with their average size`() {
        func bytes(_ statistics: [NodeID: NodeStatistics]) -> Double {
            MoveCosts(membership: Self.membership, statistics: statistics).bytes(of: Self.move([1, 7], to: 1))
        }
        let other = Self.numbers(bytes: 8)
        #expect(bytes([Self.ids[0]: Self.numbers(bytes: 80), Self.ids[1]: other]) == 20)
        #expect(bytes([Self.ids[1]: other, Self.ids[2]: Self.numbers(bytes: 24)]) == 4, "the sender did not answer")
        #expect(bytes([:]) == 0)
        let sizes: [UInt64] = [0, 5, 0, 0, 0, 0, 0, .max]
        #expect(bytes([Self.ids[0]: Self.numbers(bytes: 80, sizes: sizes)]) == 5 + Double(UInt64.max))
        #expect(bytes([Self.ids[0]: Self.numbers(bytes: 80, sizes: [1, 2])]) == 2, "the list can be too short")
    }

    @Test func `the slowest recipient determines the time`() {
        let moves = [Self.move([0, 1], to: 1), Self.move([2], to: 2)]
        func seconds(_ first: UInt64?, _ second: UInt64?) -> Double? {
            let statistics = [
                Self.ids[0]: Self.numbers(bytes: 800), Self.ids[1]: Self.numbers(bytes: 0, rate: first),
                Self.ids[2]: Self.numbers(bytes: 0, rate: second),
            ]
            return MoveCosts(membership: Self.membership, statistics: statistics).seconds(for: moves)
        }
        #expect(seconds(100, 10) == 10.75)
        #expect(seconds(10, 100) == 20.75)
        #expect(seconds(nil, 50) == 4.75, "a member without a rate counts with the lowest")
        #expect(seconds(nil, nil) == nil && seconds(0, nil) == nil)
    }
}
