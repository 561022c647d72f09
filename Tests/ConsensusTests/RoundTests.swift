import Coordinator
import Testing

@testable import Consensus

@Suite struct RoundTests {
    @Test func `while members change, a quorum leaves out at most one of all owners and holders`() {
        let pulling = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 3], fallbacks: [4], reachable: [0, 1, 2, 3, 4])
        let claimed = ReplicaMap(
            owners: [0, 1, 2], holders: [0, 1, 2, 3], fallbacks: [4], reachable: [0, 1, 2, 3, 4])
        for round in [Round(map: pulling, own: 4), Round(map: claimed, own: 4)] {
            #expect(round.own == nil)
            for bits in 0..<UInt64(32) {
                #expect(round.isQuorum(PositionSet(bits: bits)) == ((bits & 15).nonzeroBitCount >= 3))
            }
        }
    }

    @Test func `a round asks the other replicas that can be reached, and knows which ones it lacks`() {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 3], fallbacks: [4], reachable: [0, 1, 3, 4])
        var round = Round(map: map, own: 0)
        #expect(round.peers == [1, 3] && round.requiredCount == 3 && round.isPossible)
        round.settle(0, counts: true)
        round.settle(1, counts: false)
        #expect(round.missing == [1, 2, 3] && !round.isPossible)
    }
}
