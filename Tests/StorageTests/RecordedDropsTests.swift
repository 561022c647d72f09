import FoundationEssentials
import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

/// Reads `EarlierReleases/format-3-drops`. That log has got 200 numbered keys, has dropped every twentieth without an
/// entry in its index, and has written a checkpoint.
@Suite struct RecordedDropsTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "EarlierReleases/format-3-drops")

    @Test func `the drops outlast the compaction of their segment, and a start without a checkpoint`() throws {
        let disk = VirtualFileSystem()
        try disk.createDirectory("node")
        for name in try FileManager.default.contentsOfDirectory(atPath: Self.folder.path()) {
            _ = try disk.createFile("node/" + name)
            let bytes = try Data(contentsOf: Self.folder.appending(path: name))
            disk.overwrite("node/" + name, with: ByteBuffer(bytes: bytes))
        }
        let log = try KeyedLog(on: disk)
        #expect(log.engine.recovery.wasClean && log.engine.recovery.recordsReplayed == 0)
        #expect(log.engine.catalog.withLock { $0.totals.unindexedBytes } > 0)
        let kept = numberedKeys(0..<200).enumerated().filter { $0.offset % 20 != 0 }.map(\.element)
        try log.set(kept.suffix(60))
        log.engine.noteIdle()
        try log.compact()
        let remaining = try log.segments
        // The first segment has dropped keys, and the last one had the drops.
        try #require(remaining.contains(1) && !remaining.contains(5))
        try log.engine.close()
        for name in try disk.list("node") where FileName.isCheckpoint(name) { try disk.unlink("node/" + name) }
        #expect(try KeyedLog(on: disk).reader.listing(.all) == kept)
    }
}
