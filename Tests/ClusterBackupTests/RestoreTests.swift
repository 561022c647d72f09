import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

@Suite struct RestoreTests {
    private let cluster: TestCluster
    private let directory: BackupDirectory

    init() throws {
        (cluster, directory) = (try TestCluster(), try BackupDirectory())
        for key in ["kept", "changed", "gone"] { try cluster.write(key, "old") }
    }

    private func numbers(_ tally: RestoreBatch.Tally?) -> [Int]? {
        tally.map { [$0.merged, $0.known, $0.quarantined] }
    }

    private func course(
        of manifest: BackupManifest, damaged: Set<NodeID> = [], into cluster: ClusterDescription,
        with contents: RestorePlan.Contents = .keys, choice: RestorePlan.Choice = .open
    ) throws -> RestoreCourse {
        try RestorePlan(for: manifest, damaged: damaged, into: cluster, with: contents, choice: choice).course
    }

    @Test func `the reader merges the copies of all members`() throws {
        try cluster.write("gone", nil, at: [1])
        try cluster.write("changed", "left", at: [0])
        try cluster.write("changed", "right", at: [2])
        try cluster.backUp(into: directory)
        #expect(try directory.values() == ["kept": ["old"], "changed": ["left", "right"], "gone": []])
    }

    @Test func `each key comes once, however the copies are spread over batches`() throws {
        var expected = ["kept": ["old"], "changed": ["old"], "gone": ["old"]]
        for (index, member) in cluster.members.enumerated() {
            for number in 0..<[2500, 10, 700][index] {
                let (name, value) = (
                    "key\(number)", number < 3 ? String(repeating: "\(index)", count: 300_000) : "\(index)"
                )
                let key = ByteBuffer(string: name)
                let content = Sibling.Content.value(ByteBuffer(string: value), contentType: "")
                _ = member.store.prepare(
                    .write(ClientWrite(token: member.token(key), key: key, content: content, seeing: .everythingHere)),
                    wall: 1)
                expected[name, default: []].append(value)
            }
            try member.store.commit()
        }
        try cluster.backUp(into: directory)
        let isEqual = try directory.values() == expected
        #expect(isEqual)
    }

    @Test func `a damaged member is read only for partitions without a sound holder`() throws {
        try cluster.write("doubtful", "value", at: [0])
        try cluster.backUp(into: directory)
        #expect(try directory.values(damaged: [cluster.members[0].id])["doubtful"] == nil)
        #expect(try directory.values(damaged: Set(cluster.members.map(\.id)))["doubtful"] == ["value"])
    }

    @Test(arguments: [(1, 0), (2, 1), (3, 0)])
    func `copies at damaged members are counted if no quorum stands in for them`(count: Int, expected: Int) throws {
        try cluster.write("changed", "new", at: [0])
        let manifest = try cluster.backUp(into: directory).0
        var reader = try BackupReader(manifest, in: directory, damaged: Set(cluster.members.prefix(count).map(\.id)))
        while try reader.nextBatch() != nil {}
        #expect(reader.passedOverCount == expected && reader.unreadCount == 0)
    }

    @Test(arguments: [true, false])
    func `records that are needed and cannot be read are counted`(failsAfterOpening: Bool) throws {
        let (single, disk) = (try TestCluster(1), VirtualFileSystem())
        let directory = try BackupDirectory(on: disk)
        for key in ["a", "b", "c"] { try single.write(key, "value of \(key)") }
        let manifest = try single.backUp(into: directory).0
        let path = "backup/segments/" + manifest.members[0].files[0].name
        let bytes = Array(try #require(disk.contents(of: path)).readableBytesView)
        let offset = try #require(bytes.firstRange(of: Array("value of b".utf8))).lowerBound
        if !failsAfterOpening { _ = disk.flipBits(1, in: path, at: offset) }
        var reader = try BackupReader(manifest, in: directory, damaged: [single.members[0].id])
        if failsAfterOpening { disk.setUnreadable(offset..<offset + 1, in: path) }
        var keys: [String] = []
        while let batch = try reader.nextBatch() { keys += batch.map(\.key.text) }
        #expect(keys.sorted() == ["a", "c"] && reader.unreadCount == 1)
    }

    @Test func `a new cluster with another ring gets everything, and a repetition writes nothing`() throws {
        let manifest = try cluster.backUp(into: directory).0
        let other = try TestCluster(2, id: 2, partitions: 32, hash: .md5)
        let chosen = try course(of: manifest, into: other.description)
        #expect(numbers(try other.restore(try directory.entries(), chosen)) == [3, 0, 0])
        try other.write("changed", "new")
        let sizes = other.members.map(\.engine.statistics.logBytes)
        #expect(numbers(try other.restore(try directory.entries(), chosen)) == [3, 0, 0])
        #expect(other.members.map(\.engine.statistics.logBytes) == sizes)
        for member in other.members {
            #expect(try member.values(of: "kept") + member.values(of: "changed") == ["old", "new"])
        }
    }

    @Test(arguments: [true, false])
    func `a reaped value goes to one quarantine, also if it is reaped after the restore began`(isLate: Bool) throws {
        let manifest = try cluster.backUp(into: directory).0
        let early = cluster.description
        try cluster.write("changed", "new", at: [1, 2])
        try cluster.deleteAndReap("gone")
        let chosen = try course(of: manifest, into: isLate ? early : cluster.description)
        #expect(chosen == (isLate ? .mergeIntoOwn(backupGeneration: .first) : .quarantine))
        #expect(numbers(try cluster.restore(try directory.entries(), chosen)) == [0, 2, 1])
        #expect(try cluster.members.flatMap { try $0.values(of: "gone") } == [])
        #expect(cluster.members.map(\.store.reader.quarantinedCount) == [1, 0, 0])
        let sizes = cluster.members.map(\.engine.statistics.logBytes)
        _ = try cluster.restore(try directory.entries(), chosen)
        #expect(cluster.members.map(\.engine.statistics.logBytes) == sizes)
    }

    @Test(arguments: [RestoreCourse.mergeIntoOwn(backupGeneration: .first), .quarantine])
    func `a step needs a majority of the replicas`(chosen: RestoreCourse) throws {
        try cluster.backUp(into: directory)
        #expect(try cluster.restore(try directory.entries(), chosen, down: [2]) != nil)
        #expect(try cluster.restore(try directory.entries(), chosen, down: [1, 2]) == nil)
    }

    @Test func `the operator decides for another cluster that has reaped, and cannot revive in the same one`() throws {
        let manifest = try cluster.backUp(into: directory).0
        var other = try TestCluster(id: 2).description
        other.generation = ReapGeneration(4)
        #expect(throws: RestoreRefusal.otherClusterHasReaped) { try course(of: manifest, into: other) }
        #expect(try course(of: manifest, into: other, choice: .revive) == .mergeRegardlessOfReaping)
        #expect(try course(of: manifest, into: other, choice: .quarantine) == .quarantine)
        #expect(throws: RestoreRefusal.revivalInOwnCluster) {
            try course(of: manifest, into: cluster.description, choice: .revive)
        }
    }

    @Test func `only an empty cluster takes another's backup whatever it reaps meanwhile`() throws {
        let manifest = try cluster.backUp(into: directory).0
        let other = try TestCluster(id: 2).description
        #expect(try course(of: manifest, into: other, with: .nothing) == .mergeRegardlessOfReaping)
        #expect(try course(of: manifest, into: other) == .mergeUntilFirstReaping)
    }

    @Test(arguments: [(2, RestoreCourse.mergeIntoOwn(backupGeneration: .first)), (3, .quarantine)])
    func `values from a damaged log are not merged into their own cluster`(count: Int, chosen: RestoreCourse) throws {
        let manifest = try cluster.backUp(into: directory).0
        let damaged = Set(cluster.members.prefix(count).map(\.id))
        #expect(try course(of: manifest, damaged: damaged, into: cluster.description) == chosen)
    }

    @Test func `two objects that one commit quarantines under a key are merged`() throws {
        let (store, key) = (cluster.members[0].store, ByteBuffer(string: "key"))
        for writer in [1, 2] as [UInt64] {
            var object = Object()
            object.write(
                .value(key, contentType: ""), timestamp: HybridTimestamp(rawValue: 1), seeing: .everythingHere,
                as: ActorID(node: NodeID(high: 9, low: writer), epoch: 1))
            _ = store.prepare(.reaping(.quarantine(token: 1, key: key, object: object)), wall: 1)
        }
        try store.commit()
        let entries = store.reader.page(of: .quarantine, tokens: 1...1, limit: 2).entries
        #expect(try store.reader.objects(of: entries, in: .quarantine).map { $0?.object.siblings.count } == [2])
    }

    @Test func `a node rejects keys that it does not own`() throws {
        let entries = [TransferEntry(key: ByteBuffer(string: "key"), object: Object())]
        let ring = try TestCluster(id: 2).description.makeRing()
        let admission = cluster.members[0].store.reader.admit(
            entries, heldKeys: [], readUnder: nil, at: cluster.members[0].id, in: ring)
        #expect(admission == .reject(.notOwner))
    }

    @Test func `a backup counts as read under the generation of its oldest member`() throws {
        try cluster.members[1].apply([.reaping(.enter(ReapGeneration(1)))])
        #expect(try cluster.backUp(into: directory).0.generation == .first)
    }

    @Test func `copies carry the generation of the backup, and not that of the cluster`() throws {
        let manifest = try cluster.backUp(into: directory).0
        try cluster.members[0].apply([.reaping(.enter(ReapGeneration(1)))])
        #expect(try course(of: manifest, into: cluster.description) == .mergeIntoOwn(backupGeneration: .first))
    }

    @Test func `a member passes the generation of the copies on to its store, which may advance meanwhile`() throws {
        let (member, entries) = (cluster.members[0], [TransferEntry(key: ByteBuffer(string: "key"), object: Object())])
        try member.apply([.reaping(.enter(ReapGeneration(1)))])
        let ring = cluster.description.makeRing()
        #expect(
            member.store.reader.admit(entries, heldKeys: [], readUnder: .first, at: member.id, in: ring)
                == .merge(entries))
    }

    @Test func `a value that the cluster has replaced is not quarantined with its unknown sibling`() throws {
        var object = try cluster.members[0].write("kept", "replaced")
        object.merge(try TestCluster(1, id: 2).members[0].write("kept", "unknown"))
        try cluster.write("kept", "new")
        let entries = [TransferEntry(key: ByteBuffer(string: "kept"), object: object)]
        #expect(object.siblings.count == 2)
        #expect(numbers(try cluster.restore(entries, .quarantine)) == [0, 0, 1])
        #expect(try cluster.members[0].quarantinedValues() == ["unknown"])
    }

    @Test func `a revalidation quarantines only the siblings that its witnesses do not know`() throws {
        let (member, key) = (cluster.members[0], ByteBuffer(string: "kept"))
        let (token, witness) = (member.token(key), try cluster.members[1].write("kept", "new"))
        let unknown = try TestCluster(1, id: 2).members[0].write("kept", "unknown")
        try member.apply([.merge(token: token, key: key, object: unknown)])
        #expect(try member.values(of: "kept") == ["old", "unknown"])
        let hash = try #require(member.store.reader.entries(of: token).first).hash
        try member.apply([.reaping(.replace(token: token, hash: hash, by: [(key, witness)]))])
        #expect(try member.values(of: "kept") == ["new"] && member.quarantinedValues() == ["unknown"])
    }

    @Test func `a tombstone that the cluster does not know is not quarantined`() throws {
        let other = try TestCluster(1, id: 2).members[0]
        let entries = [TransferEntry(key: ByteBuffer(string: "key"), object: try other.write("key", nil))]
        #expect(numbers(try cluster.restore(entries, .quarantine)) == [0, 1, 0])
    }
}
