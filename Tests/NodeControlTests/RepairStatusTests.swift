import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct RepairStatusTests {
    @Test(arguments: [(3000, 3), (nil, nil)] as [(Int?, Double?)])
    func `a key counts once for all its owners, as of the oldest comparison`(age: Int?, seconds: Double?) {
        let members = (1...3).map {
            Member(id: NodeID(high: 1, low: $0), name: "n\($0)", host: "10.0.0.1", port: 7400, holdings: .none(of: 32))
        }
        var statistics: [NodeID: NodeStatistics] = [:]
        for (member, age) in zip(members, [1000, age]) {
            var summary = RepairSummary()
            summary.ageMilliseconds = age
            summary.divergentKeys = [PartitionID(index: 0): 2]
            summary.divergentTokens = [9, 10]
            statistics[member.id, default: NodeStatistics(keys: 2, bytes: 0, hintsPending: 0)].repair = summary
        }
        let status = RepairStatus(of: members, statistics: statistics)
        #expect(status.divergentKeys == 2 && status.divergentTokens == ["9", "10"])
        #expect(status.asOfSeconds == seconds)
        #expect(status.unreported == ["n3"])
    }
}
