import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

@Suite struct BackupDirectoryTests {
    private let cluster: TestCluster
    private let disk = VirtualFileSystem()

    init() throws {
        cluster = try TestCluster()
        try cluster.write("old", "1")
    }

    @Test func `a further backup copies only new segments, and removes the compacted ones`() throws {
        let directory = try BackupDirectory(on: disk)
        #expect(try cluster.backUp(into: directory).copied == 3)
        #expect(try cluster.backUp(into: directory).copied == 0)
        for _ in 0..<12 { try cluster.write("new", String(repeating: "x", count: 4000)) }
        let before = try cluster.backUp(into: directory)
        #expect(before.copied == before.0.members.flatMap(\.files).count - 3)
        for member in cluster.members { while try member.engine.compactStep(budget: 1 << 20).hasMore {} }
        let names = try cluster.backUp(into: directory).0.members.flatMap(\.files).map(\.name)
        #expect(try disk.list("backup/segments") == names.sorted() && names.count < before.copied)
        #expect(try directory.values().keys.sorted() == ["new", "old"])
    }

    @Test func `the files of a member that is left out stay for the next backup`() throws {
        let directory = try BackupDirectory(on: disk)
        try cluster.backUp(into: directory)
        #expect(try cluster.backUp(into: directory, [0, 1]).0.coverage().isComplete)
        #expect(try cluster.backUp(into: directory).copied == 0)
    }

    @Test func `a power failure at any call leaves the earlier backup or the new one`() throws {
        try cluster.backUp(into: try BackupDirectory(on: disk))
        try cluster.write("new", "2")
        var outcomes: Set<[String]> = []
        for limit in 0..<60 {
            let copy = disk.image()
            copy.endProcess()
            let first = copy.callCount
            copy.setFaults { $0.index >= first + limit ? .error(code: FileSystemFault.inputOutputCode) : nil }
            _ = try? cluster.backUp(into: try BackupDirectory(on: copy))
            copy.setFaults(nil)
            var generator = SeededGenerator(seed: UInt64(limit))
            copy.crash(using: &generator)
            let directory = try BackupDirectory(on: copy)
            let files = try #require(try directory.manifest()).members.flatMap(\.files)
            #expect(files.compactMap(directory.damage) == [], "after \(limit) calls")
            outcomes.insert(try directory.values().keys.sorted())
        }
        #expect(outcomes == [["old"], ["new", "old"]])
    }

    @Test func `every flipped byte is found, and the next backup replaces the file`() throws {
        let directory = try BackupDirectory(on: disk)
        let file = try cluster.backUp(into: directory).0.members[0].files[0]
        let path = "backup/segments/" + file.name
        for offset in 0..<file.segment.byteCount {
            _ = disk.flipBits(1, in: path, at: offset)
            #expect(directory.damage(of: file) == "it does not match its checksum", "offset \(offset)")
            _ = disk.flipBits(1, in: path, at: offset)
        }
        _ = disk.flipBits(1, in: path, at: 100)
        #expect(try cluster.backUp(into: directory).copied == 1 && directory.damage(of: file) == nil)
        try disk.unlink(path)
        #expect(directory.damage(of: file) == "it is missing")
        _ = disk.flipBits(1, in: "backup/manifest", at: 40)
        #expect(throws: BackupFailure.damagedManifest) { try directory.manifest() }
    }

    @Test func `a member whose disk is damaged does not count towards a quorum`() throws {
        for member in cluster.members.prefix(2) {
            _ = member.disk.flipBits(1, in: "data/store/segment-0000000001.log", at: 100)
        }
        let manifest = try cluster.backUp(into: try BackupDirectory(on: disk)).0
        #expect(manifest.members.map(\.isSound) == [false, false, true])
        #expect(manifest.coverage().minority.isFull)
        #expect(manifest.coverage(damaged: [cluster.members[2].id]).missing.isFull)
    }

    @Test func `a backup replaces only one of the same cluster and the same members`() throws {
        let manifest = try cluster.backUp(into: try BackupDirectory(on: disk)).0
        try manifest.checkReplacement(by: cluster.description, scope: nil)
        #expect(throws: BackupFailure.otherBackup(of: "all members")) {
            try manifest.checkReplacement(by: cluster.description, scope: cluster.members[0].id)
        }
        #expect(throws: BackupFailure.otherBackup(of: "another cluster (“test”)")) {
            try manifest.checkReplacement(by: try TestCluster(id: 2).description, scope: nil)
        }
    }

    @Test func `half of the holders are not a quorum`() throws {
        let pair = try TestCluster(2)
        #expect(Coverage(of: pair.description.makeRing(), by: [pair.members[0].id]).minority.isFull)
    }

    @Test func `a copy that the disk of the backup has changed is not taken for damage at the member`() throws {
        let (member, directory) = (cluster.members[0], try BackupDirectory(on: disk))
        let segment = try #require(try member.snapshot().segments.first)
        var copy = try SegmentCopy(of: segment, at: member.id, in: directory)
        while let next = copy.nextChunk, case .bytes(let chunk) = member.keeper.perform(next.action, on: 1, at: .zero) {
            try copy.append(chunk)
        }
        try #require(
            disk.flipBits(1, in: directory.path(of: segment, at: member.id) + SegmentCopy.draftSuffix, at: 100))
        #expect(throws: BackupFailure.misread(BackupFile.name(of: segment, at: member.id))) { try copy.finish() }
    }

    @Test(arguments: [true, false])
    func `a large segment is read back while it is copied`(isChanged: Bool) throws {
        let (member, directory) = (cluster.members[0], try BackupDirectory(on: disk))
        var batch = WriteBatch()
        batch.put(
            .meta, token: 1, key: ByteBuffer(string: "large"), value: ByteBuffer(repeating: 1, count: 5 << 18), hash: 0)
        try member.engine.append(batch, durability: .sync)
        let segment = try #require(try member.snapshot().segments.last)
        var copy = try SegmentCopy(of: segment, at: member.id, in: directory)
        let draft = directory.path(of: segment, at: member.id) + SegmentCopy.draftSuffix
        for number in 1... {
            guard let next = copy.nextChunk,
                case .bytes(let chunk) = member.keeper.perform(next.action, on: 1, at: .zero)
            else { break }
            try copy.append(chunk)
            // The first four chunks are read back together.
            if number == 3, isChanged { try #require(disk.flipBits(1, in: draft, at: 100)) }
        }
        let calls = disk.callCount
        let file = try? copy.finish()
        #expect(disk.callCount - calls == 4, "a sync, a rename, and the reads of two chunks")
        #expect(file == (isChanged ? nil : directory.existingFile(of: segment, at: member.id)))
        #expect(isChanged || file?.isIntact == true)
    }
}
