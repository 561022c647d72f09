import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite struct DamagedStartTests {
    /// Returns the disk of a killed process with one record in each batch, its segment, and where the batches begin.
    private func killedLog() throws -> (disk: VirtualFileSystem, path: String, batches: [Int]) {
        let log = try SmallLog()
        try log.set(0..<3, to: 7)
        try log.set([0], to: nil)
        try log.set([3], to: 7)
        log.disk.endProcess()
        let path = try #require(try log.files("segment-").first)
        let bytes = Array(try #require(log.disk.contents(of: path)).readableBytesView)
        return (log.disk, path, bytes.indices.filter { bytes[$0...].starts(with: "tbat".utf8) })
    }

    /// The offsets are those of the check, the kind, both lengths, the sequence number, the token and the key.
    @Test(arguments: [0, 8, 11, 15, 23, 24, 56], [1, 255] as [UInt8])
    func `one wrong byte in a head puts no other key in doubt`(offset: Int, mask: UInt8) throws {
        let (disk, path, batches) = try killedLog()
        for batch in [1, 3] { disk.flipBits(mask, in: path, at: batches[batch] + 24 + offset) }
        for _ in 0..<2 {
            let log = try SmallLog(on: disk)
            #expect((0..<4).map(log.read) == [.success(nil), .failure(.damaged), .success(7), .success(7)])
            #expect(log.engine.lossSequence == 0 && log.engine.statistics.damagedRecords == 1)
            try log.compact()
            disk.endProcess()
        }
    }

    @Test func `two wrong bytes in a head are a loss`() throws {
        let (disk, path, batches) = try killedLog()
        for offset in [30, 40] { disk.flipBits(1, in: path, at: batches[1] + 24 + offset) }
        #expect(try SmallLog(on: disk).engine.lossSequence > 0)
    }

    @Test func `without a manifest, a segment that fails to be read is not given up, unless it is renamed`() throws {
        let (disk, path, _) = try killedLog()
        try disk.unlink(SmallLog.directory + "/MANIFEST")
        disk.setUnreadable(0..<512, in: path)
        let failure = #expect(throws: StorageFailure.self) { try SmallLog(on: disk) }
        #expect(failure?.description.hasSuffix("renaming it to \(path).damaged") == true)
        disk.endProcess()
        let givenUp = disk.image()
        disk.setReadable(path)
        #expect(try SmallLog(on: disk).read(2) == .success(7))

        try givenUp.rename(path, to: path + ".damaged")
        #expect(try SmallLog(on: givenUp).engine.lossSequence > 0)
    }
}
