import Causality
import GroupSnapshots
import IdealComponents
import Ring
import StateMachines
import Testing

@testable import ClusterArchive

@Suite struct EmptyPastTests {
    private let cluster: ArchivedCluster

    init() throws {
        cluster = try ArchivedCluster(isEmpty: true)
        cluster.start()
    }

    private func followAndPromote(keys: Int = 3) throws {
        cluster.condition = ClusterCondition(role: .standby)
        try cluster.create("copied")
        try cluster.write("copy", to: 0..<keys)
        cluster.run(3)
        cluster.condition = ClusterCondition(role: .promoted)
    }

    /// Leaves one point with data in a part, and later ones that show no trace of it.
    private func addHistory(in part: String) throws {
        if part == "table" { try cluster.create(part) } else { try cluster.set("old", to: "value", in: part) }
        cluster.run(3)
        if part == "table" { try cluster.drop(part) } else { try cluster.set("old", to: nil, in: part) }
        cluster.run(3)
        try cluster.wait(cluster.logbook.orderBase)
        cluster.run(5)
    }

    @Test(arguments: [false, true])
    func `the window and the status begin after the promotion, and the archive restores`(isLarge: Bool) throws {
        // The base of a large table takes several points, which are partial.
        try followAndPromote(keys: isLarge ? 100 : 1)
        let promotion = cluster.scheduler.time.wall
        cluster.run(30)
        cluster.stop()
        try cluster.judge()
        let index = try cluster.open().index
        let first = try #require(index.points.first)
        #expect(first.time > promotion && first.isWhole != isLarge)
        #expect(try cluster.report().status?.window == index.window && index.window != nil)
    }

    @Test(arguments: ["keys", "db", "table"])
    func `points stay if the cluster has had data of its own`(part: String) throws {
        try addHistory(in: part)
        try followAndPromote()
        cluster.run(10)
        cluster.stop()
        try cluster.judge()
        #expect(try cluster.open().index.points.first?.number == 1)
    }

    @Test func `points stay if one of them cannot be read`() throws {
        try addHistory(in: "keys")
        cluster.files[cluster.names(in: "points")[1]] = ByteBuffer(string: "damaged")
        try followAndPromote()
        cluster.run(10)
        let index = try cluster.open().index
        #expect(try index.points.first?.number == 1 && cluster.restore(only: .keys)["keys"] == cluster.state["keys"])
    }

    @Test func `a cluster that was never a standby keeps its empty points`() throws {
        try cluster.write("value")
        cluster.run(3)
        #expect(try cluster.open().index.points.map(\.number) == [1, 2])
    }
}
