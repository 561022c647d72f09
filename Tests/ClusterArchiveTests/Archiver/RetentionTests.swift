import Causality
import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import Testing

@testable import ClusterArchive

@Suite struct RetentionTests {
    private let cluster: ArchivedCluster
    private let backups: NamedBackups

    init() throws {
        cluster = try ArchivedCluster()
        cluster.settings.retention = .seconds(10)
        backups = NamedBackups(in: cluster.logbook, limit: 2)
    }

    @discardableResult
    private func order(_ id: UInt64, of table: UInt64) throws -> Bool {
        let order = BackupOrder(id: id, name: "b", tableID: table, tableName: "orders", time: id)
        return try cluster.wait { backups.add(order, details: ByteBuffer(string: "details"), then: $0) }
    }

    private func states() throws -> [NamedBackups.State] { try cluster.wait(backups.list).map(\.state) }

    @Test func `old files go, strangers' files stay, and the status has the window and the size`() throws {
        cluster.files["data/notes.txt"] = ByteBuffer()
        cluster.start()
        try cluster.work(for: 40)
        cluster.run(1)
        cluster.stop()
        try cluster.judge()
        #expect(cluster.names(in: "points").count < 25 && cluster.files["data/notes.txt"] != nil)
        let window = try #require(try cluster.open().index.window)
        let status = try #require(try cluster.report().status)
        let id = try cluster.id(of: "orders")
        let ofTable = try cluster.wait { cluster.logbook.window(ofTable: id, then: $0) }
        #expect(status.window == window && ofTable == window)
        #expect((12_000...18_000).contains(cluster.scheduler.time.wall - window.lowerBound))
        cluster.start()
        cluster.run(40)
        let names = cluster.names(in: "points") + cluster.names(in: "data")
        let size = names.compactMap { cluster.files[$0]?.readableBytes }.reduce(0, +)
        #expect(try cluster.report().status?.storedBytes == size)
    }

    @Test func `a mistake after a long quiet time can be undone, until it is old itself`() throws {
        cluster.start()
        cluster.run(30)
        let before = cluster.state
        let data = Set(cluster.names(in: "data"))
        try cluster.drop("orders")
        cluster.run(7)
        let oldest = try cluster.open().index.points.first(where: \.isWhole)
        #expect(try cluster.restore(oldest?.number) == before)
        cluster.run(15)
        #expect(data.isDisjoint(with: cluster.names(in: "data")))
    }

    @Test func `each table gets a new base, even if rounds begin faster than they end`() throws {
        for number in 0..<40 { try cluster.create("table\(number)") }
        cluster.settings.limits.pointWeight = 1 << 20
        cluster.start()
        let count = cluster.names(in: "points").count
        for step in 0..<400 {
            try cluster.set("0", to: "\(step)", in: "db")
            cluster.scheduler.run(for: .milliseconds(10))
        }
        let archive = try cluster.open()
        let last = try #require(archive.index.points.last)
        let manifest = try cluster.wait { archive.manifest(of: last.number, then: $0) }
        #expect(manifest.firstNeededPoint > count)
    }

    @Test func `partial points never retire a whole one`() throws {
        cluster.start()
        let before = cluster.state
        cluster.fail(as: .damaged) { _, group in group == ArchivedCluster.database }
        cluster.run(2)
        try cluster.work(for: 25)
        #expect(try cluster.restore(cluster.open().index.latestWhole?.number) == before)
        let window = try #require(try cluster.report().status?.window)
        #expect(window.upperBound < cluster.scheduler.time.wall - 25_000)
    }

    @Test func `a jump of the clocks retires the window only gradually`() throws {
        cluster.start()
        try cluster.work(for: 12)
        cluster.scheduler.epoch += 365 * 86_400_000
        cluster.run(3)
        #expect(try cluster.open().index.points.count > 2)
        try cluster.work(for: 30)
        #expect(try cluster.open().index.points.count < 20)
    }

    @Test func `points age although each archiver searches only once`() throws {
        cluster.settings.retention = .seconds(24)
        cluster.settings.limits.retirementInterval = .seconds(600)
        for _ in 0..<8 {
            cluster.start()
            try cluster.work(for: 2)
            cluster.stop()
        }
        #expect(try cluster.open().index.oldestPoint > 1)
    }

    @Test func `nothing is deleted until its note is in the bucket`() throws {
        cluster.settings.limits.noteInterval = .seconds(3600)
        cluster.settings.limits.roundWeight = 0
        cluster.start()
        try cluster.work(for: 8)
        cluster.failBucket { if case .put(let name) = $0 { name.hasPrefix("notes") } else { false } }
        try cluster.work(for: 15)
        try cluster.judgePoints()
    }

    @Test func `old files go while the place has no room for a point`() throws {
        cluster.start()
        try cluster.work(for: 10)
        cluster.run(1)
        let first = try #require(cluster.names(in: "data").first)
        cluster.failBucket { [store = cluster.bucket.store] call in
            guard case .put(let name) = call else { return false }
            return name.hasPrefix("data") && store.files[first] != nil
        }
        try cluster.write("last")
        cluster.run(30)
        try cluster.judge()
    }

    @Test func `points go on while deletes fail`() throws {
        cluster.failBucket { if case .delete = $0 { true } else { false } }
        let archiver = cluster.start()
        try cluster.work(for: 30)
        cluster.run(1)
        #expect(try cluster.restore() == cluster.state)
        #expect(archiver.problem != nil)
    }

    @Test func `a named backup comes soon, has the last write, and lasts until it is deleted`() throws {
        cluster.settings.interval = .seconds(3600)
        cluster.start()
        let id = try cluster.id(of: "orders")
        try cluster.set("last", to: "1", in: "orders")
        let rows = cluster.state["orders"]
        try order(1, of: id)
        cluster.run(1)
        let point = try #require(try cluster.open().index.note?.backups.first?.point)
        #expect(try states() == [.available(point: point)])
        cluster.stop()
        cluster.settings.interval = .seconds(1)
        cluster.start()
        try cluster.drop("orders")
        try cluster.work(for: 30)
        #expect(try cluster.open().index.firstKeptPoint > point)
        #expect(try cluster.restore(point, only: .table(id))["orders"] == rows)
        try cluster.wait { backups.delete(1, then: $0) }
        cluster.run(3)
        #expect(cluster.names(in: ArchiveNames.stem(point, in: "points")) == [])
    }

    @Test func `backups are bounded, need no new point, and fail without their table`() throws {
        cluster.start()
        cluster.stop()
        let point = cluster.names(in: "points").count
        let id = try cluster.id(of: "orders")
        let answers = try [order(1, of: id), order(2, of: ~id), order(1, of: id), order(3, of: id)]
        #expect(answers == [true, true, true, false])
        #expect(try states() == [.pending, .pending])
        cluster.start()
        #expect(try states() == [.available(point: point), .failed])
        let entry = try cluster.wait { backups.describe(1, then: $0) }
        #expect(entry?.details == ByteBuffer(string: "details"))
    }

    @Test func `the rows of a deleted table leave the archive, although later points change no row`() throws {
        let cluster = try ArchivedCluster()
        cluster.settings.retention = .seconds(20)
        cluster.start()
        cluster.run(3)
        let first = cluster.names(in: ArchiveNames.data)
        try cluster.drop("orders")
        cluster.run(2)
        try cluster.create("empty")
        cluster.run(100)
        #expect(!first.isEmpty && Set(first).isDisjoint(with: cluster.names(in: ArchiveNames.data)))
    }
}
