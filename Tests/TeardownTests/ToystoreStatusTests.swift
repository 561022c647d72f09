import ClusterMessages
import Testing

@testable import Teardown

@Suite struct ToystoreStatusTests {
    private func unrest(_ states: [String], members count: Int) -> String? {
        let members = states.enumerated().map { index, state in
            MemberStatus(
                id: "\(index)", name: "n\(index + 1)", address: "", http: "", zone: "", weight: 100, state: state,
                reachable: state == "up", partitionsOwned: 8, partitionsHeld: 8, answered: true, keys: 0, bytes: 0,
                hintsPending: 0, version: "")
        }
        return ClusterStatus(
            cluster: "", epoch: 1, partitions: 8, replicas: 3, self: "0", members: members, transfers: []
        )
        .unrest(members: count)
    }

    @Test func `only members that have neither left nor been removed are expected`() {
        #expect(unrest(["up", "up", "left", "removed"], members: 2) == nil)
        #expect(unrest(["up", "up", "leaving"], members: 2) == "3 members are known instead of 2")
        #expect(unrest(["up", "leaving"], members: 2) == "n2 is leaving")
        #expect(unrest(["up"], members: 2) == "1 members are known instead of 2")
    }
}
