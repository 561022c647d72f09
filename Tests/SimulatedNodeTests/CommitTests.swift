import Coordinator
import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator

/// Operators' changes to the membership, in whole clusters.
@Suite struct CommitTests {
    @Test func `a change reaches all members`() throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.crash(3)
        let dead = cluster.hosts[3].id
        let request = try cluster.apply([.remove(dead)], through: 1)
        cluster.rest()
        guard case .applied(let plan)? = cluster.commits[request] else {
            Issue.record("\(String(describing: cluster.commits[request]))")
            return
        }
        #expect(plan.token.changes == [.remove(dead)])
        for index in 0..<3 {
            #expect(cluster.hosts[index].node?.exchange.membership[dead]?.effectiveState == .removed)
        }
    }

    @Test func `a plan for other members is not applied, and the answer has a new one`() throws {
        let cluster = try VirtualCluster.resting(5)
        let ids = cluster.hosts.map(\.id)
        let old = try #require(cluster.hosts[0].node).plan([.setWeight(ids[1], 300)])
        try cluster.apply([.setWeight(ids[2], 200)], through: 0)
        cluster.rest()
        let late = cluster.commit(PlanCommit(old.token), through: 0)
        cluster.rest()
        guard case .outdated(let new)? = cluster.commits[late] else {
            Issue.record("\(String(describing: cluster.commits[late]))")
            return
        }
        #expect(cluster.hosts[0].node?.exchange.membership[ids[1]]?.effectiveWeight == 100)
        let again = cluster.commit(PlanCommit(new.token), through: 0)
        cluster.rest()
        #expect(cluster.commits[again] == .applied(new))
        #expect(cluster.hosts[4].node?.exchange.membership[ids[1]]?.effectiveWeight == 300)
    }

    @Test func `a change with a risk has to name it`() throws {
        let cluster = try VirtualCluster.resting(3)
        let id = cluster.hosts[2].id
        let careless = try cluster.apply([.remove(id)], through: 0)
        cluster.rest()
        guard case .refused(let plan)? = cluster.commits[careless] else {
            Issue.record("\(String(describing: cluster.commits[careless]))")
            return
        }
        #expect(plan.risks == [.fewerCopies: 2])
        #expect(cluster.hosts[0].node?.exchange.membership[id]?.effectiveState == .up)
        cluster.crash(2)
        let forced = try cluster.apply([.remove(id)], through: 0, accepting: [.fewerCopies])
        cluster.rest()
        #expect(cluster.commits[forced] == .applied(plan))
    }

    @Test func `a node whose disk fails says that the outcome is unknown`() throws {
        let cluster = try VirtualCluster.resting(4)
        let id = cluster.hosts[1].id
        cluster.hosts[0].fileSystem.setFaults {
            $0.path.contains("membership") ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        let request = try cluster.apply([.setWeight(id, 400)], through: 0)
        cluster.run(.seconds(1))
        #expect(cluster.commits[request] == .notWritten)
        cluster.hosts[0].fileSystem.setFaults(nil)
        cluster.rest()
        #expect(cluster.hosts[3].node?.exchange.membership[id]?.effectiveWeight == 400)
    }

    @Test func `a node that has just started does not accept changes`() throws {
        let cluster = try VirtualCluster.resting(4)
        let id = cluster.hosts[1].id
        cluster.crash(0)
        try cluster.start(0)
        let early = try cluster.apply([.setWeight(id, 50)], through: 0)
        #expect(cluster.commits[early] == .notReady)
        cluster.rest()
        let late = try cluster.apply([.setWeight(id, 50)], through: 0)
        cluster.rest()
        guard case .applied? = cluster.commits[late] else {
            Issue.record("\(String(describing: cluster.commits[late]))")
            return
        }
    }

    @Test func `two of three members that lost their disks are replaced by new ones once they are removed`() throws {
        let cluster = try VirtualCluster.resting(3)
        for key in 0..<20 {
            #expect(try cluster.put("key-\(key)", "value", of: 0).dot != nil)
        }
        cluster.rest()
        let lost = [cluster.hosts[1].id, cluster.hosts[2].id]
        for index in 1...2 {
            cluster.crash(index)
            try cluster.add(joiningThrough: 0)
            cluster.run(.seconds(20))
        }
        #expect(!cluster.isWhole, "a joiner may need what only the lost members have")
        try cluster.apply(lost.map { .remove($0) }, through: 0)
        cluster.rest()
        #expect(cluster.isAtRest, "\(cluster.summary)")
    }
}
