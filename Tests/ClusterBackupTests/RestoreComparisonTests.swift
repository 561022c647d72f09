import Causality
import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import ClusterBackup

@Suite struct RestoreComparisonTests {
    private let entries: [TransferEntry]
    private let manifest: BackupManifest
    private let other: TestCluster

    init() throws {
        let (cluster, directory) = (try TestCluster(), try BackupDirectory())
        for key in ["a", "b", "c"] { try cluster.write(key, "old") }
        manifest = try cluster.backUp(into: directory).0
        (entries, other) = (try directory.entries(), try TestCluster(id: 2))
    }

    private func comparison() throws -> RestoreComparison {
        var comparison = RestoreComparison()
        let ring = other.description.makeRing()
        let responses = try zip(other.members, comparison.requests(for: entries, in: ring)).map {
            try $0.serve($1, in: ring)
        }
        let isAnswered = comparison.handle(
            RestoreReplies(of: other.members.map(\.id), responses), for: entries, in: ring)
        try #require(isAnswered)
        return comparison
    }

    @Test func `a cluster with other keys has a history of its own, unless they are deleted`() throws {
        try other.write("x", "own")
        #expect(try comparison().mixesHistories(hasKeys: true))
        #expect(try !comparison().mixesHistories(hasKeys: false))
    }

    @Test func `keys that would get siblings or come back are counted`() throws {
        try other.write("a", "own")
        try other.write("b", nil)
        #expect(try comparison().conflictCount == 2)
        #expect(try comparison().mixesHistories(hasKeys: false))
    }

    @Test func `an interrupted restore can go on, until the cluster writes a key that it has not reached`() throws {
        _ = try other.restore(Array(entries.prefix(1)), .mergeRegardlessOfReaping)
        try other.write(entries[0].key.text, "later")
        try other.write("x", "own")
        #expect(try !comparison().mixesHistories(hasKeys: true))
        try other.write(entries[1].key.text, "own")
        #expect(try comparison().mixesHistories(hasKeys: true))
    }

    @Test func `an archive is merged only into another cluster, and only by choice if that has reaped`() throws {
        var cluster = other.description
        let own = cluster.configuration.clusterID
        func course(of id: UInt64, _ choice: RestorePlan.Choice) throws -> RestoreCourse {
            try RestorePlan(forArchiveOf: id, into: cluster, with: .keys, choice: choice).course
        }
        #expect(throws: RestoreRefusal.archiveInOwnCluster) { try course(of: own, .open) }
        #expect(throws: RestoreRefusal.archiveInOwnCluster) { try course(of: own, .revive) }
        #expect(try course(of: own, .quarantine) == .quarantine)
        #expect(try course(of: ~own, .open) == .mergeUntilFirstReaping)
        cluster.generation = ReapGeneration(4)
        #expect(throws: RestoreRefusal.otherClusterHasReaped) { try course(of: ~own, .open) }
        #expect(try course(of: ~own, .revive) == .mergeRegardlessOfReaping)
    }

    @Test func `a merge into another cluster in use is comparisoned, and refused unless the operator has chosen it`()
        throws
    {
        func plan(_ contents: RestorePlan.Contents, choice: RestorePlan.Choice = .open) throws -> RestorePlan {
            try RestorePlan(for: manifest, into: other.description, with: contents, choice: choice)
        }
        let plans = try [
            plan(.nothing), plan(.perhapsTombstones), plan(.keys, choice: .revive), plan(.keys, choice: .quarantine),
        ]
        #expect(plans.map(\.needsComparison) == [false, true, true, false])
        #expect(try !RestorePlan(for: manifest, into: manifest.cluster, with: .keys, choice: .open).needsComparison)

        try plan(.perhapsTombstones).check(comparison())
        #expect(throws: RestoreRefusal.mixedHistories(conflictCount: 0)) { try plan(.keys).check(comparison()) }
        try plan(.keys, choice: .revive).check(comparison())
    }

    @Test func `a cluster is empty only if every member reports that`() {
        let others: [(keys: Int, tombstones: Int?)] = [(0, 0), (0, nil), (0, 1), (1, nil)]
        let contents = others.map { RestorePlan.Contents(of: [(0, 0), $0]) }
        #expect(contents == [.nothing, .perhapsTombstones, .perhapsTombstones, .keys])
    }

    @Test func `a comparison needs a majority of the holders`() {
        var comparison = RestoreComparison()
        let answer = BackupResponse.contexts(entries.map(\.object.context))
        let replies = RestoreReplies(of: other.members.map(\.id), [answer, .busy, .busy])
        let isAnswered = comparison.handle(replies, for: entries, in: other.description.makeRing())
        #expect(!isAnswered && comparison == RestoreComparison())
    }
}
