import GroupSnapshots
import IdealComponents
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import ClusterArchive
@testable import Standby

@Suite struct LogbookTests {
    /// Expects the bytes of a value, in which `#n` is a word of 8 bytes, and that no part of them decodes.
    private func expect<Value: Packable>(_ value: Value, is text: String) throws {
        var bytes = ByteBuffer()
        for field in text.split(separator: " ") {
            if field.hasPrefix("#") { bytes.writeRepeatingByte(0, count: 7) }
            let byte = UInt8(field.drop { $0 == "#" })
            bytes.writeInteger(try #require(byte))
        }
        #expect(value.packed == bytes, "\(Value.self)")
        #expect(try Value(packed: bytes).packed == bytes, "\(Value.self)")
        for length in 0..<bytes.readableBytes {
            let decodes = (try? Value(packed: ByteBuffer(bytes.readableBytesView.prefix(length)))) != nil
            #expect(!decodes)
        }
    }

    @Test func `the rows have their golden bytes`() throws {
        var checkpoint = ArchiveCheckpoint(label: ArchiveFile(name: "a", bytes: ByteBuffer(string: "b")))
        checkpoint.place = "c"
        checkpoint.term = 1
        checkpoint.holder = 2
        checkpoint.origin = ChangeOrigin(pins: nil, feed: "d", tokens: 3)
        checkpoint.heldUntil = 4
        checkpoint.oldestTime = 5
        checkpoint.whole = RestorableSpan(first: 6, last: nil)
        checkpoint.tables = [TableSpan(table: 7, span: RestorableSpan(first: 8, last: 9))]
        checkpoint.failedBackups = [10]
        checkpoint.hasDroppedBase = true
        checkpoint.clock = RetentionClock(time: 11, behindFor: 12)
        checkpoint.storedBytes = 13
        checkpoint.deletedTables = [DeletedTable(name: "e", time: 14)]
        try expect(
            checkpoint,
            is: "126 1 97 1 98 1 99 #1 #2 0 0 1 1 100 1 #3 #4 #5 1 #6 0 1 #7 #8 1 #9 1 #10 1 #11 #12 13 1 1 101 #14")

        var status = ArchiveStatus()
        status.place = "a"
        status.archiver = "b"
        status.newest = PointName(number: 2, time: 3, isWhole: false)
        status.heldUntil = 4
        status.overdueAt = 5
        status.oldestTime = 6
        status.unfinishedBases = 8
        status.copiedBytes = 9
        status.storedBytes = 10
        status.gapCount = 11
        try expect(status, is: "44 1 97 1 98 1 2 #3 0 #4 #5 #6 0 8 9 10 11")

        var order = BackupOrder(id: 1, name: "a", tableID: 2, tableName: "b", time: 3)
        order.tableTime = 4
        order.byteCount = 5
        let orderBytes = "40 #1 1 97 #2 1 98 #3 1 #4 0 1 5"
        try expect(order, is: orderBytes)
        let name = RequestName(digest: ByteBuffer(string: "c"), .invocation(isRetry: true))
        try expect(BackupReceipt(of: name, about: order, at: 6), is: "52 1 99 1 #6 " + orderBytes)
        try expect(RestoreJob(id: 1, table: "a", backup: 2), is: "20 #1 1 97 1 #2 1")
        try expect([BackupVerdict(id: 1, point: 2), BackupVerdict(id: 3, point: nil)], is: "2 #1 1 2 #3 0")
    }

    @Test func `the programs have their golden bytes`() throws {
        var write = LogbookWrite()
        write.expect(LogbookTag.version.key, toBe: nil)
        write.quota = LogbookWrite.Quota(LogbookTag.backup.range, limit: 5)
        write.set(LogbookTag.backup.key(of: 7), to: ByteBuffer(string: "a"))
        try expect(LogbookProgram.write(write), is: "1 1 1 0 0 1 1 10 1 1 11 5 0 1 9 10 #7 1 1 97")
        try expect(LogbookProgram.read([LogbookTag.status.range]), is: "0 1 1 3 1 1 4")
    }

    @Test func `a manifest that exceeds a row is stored, and a smaller one replaces all of it`() throws {
        let cluster = try ArchivedCluster()
        var chain = try ArchiveChain(ArchiveLabel(id: 1, clusterID: 1, clusterName: "a", cipher: nil), cipher: nil)
        for words in [280_000, 1] {
            var definition = ByteBuffer()
            for _ in 0..<words { definition.writeInteger(cluster.scheduler.draw()) }
            var draft = PointDraft(after: chain.manifest)
            draft.define(.table(1), definition: definition)
            let manifest = try draft.manifest(
                at: 1, parentHeldUntil: 0, interval: .zero, minimumWeight: 0, files: [], codec: chain.codec)
            chain.append(manifest)
            var write = LogbookWrite()
            chain.store(in: &write)
            _ = try cluster.wait { cluster.logbook.write(write, then: $0) }
            let rows = try cluster.wait { cluster.logbook.rows([.checkpoint, .manifest], then: $0) }
            #expect(try ArchiveChain(rows, cipher: nil)?.manifest?.file.checksum == manifest.file.checksum)
        }
    }
}
