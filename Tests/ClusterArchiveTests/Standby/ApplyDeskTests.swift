import Causality
import ClusterBackup
import Coordinator
import GroupSnapshots
import IdealComponents
import KeyQueries
import RedisCommands
import ReplicaSync
import Ring
import RowGroups
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import ClusterArchive
@testable import DynamoProtocol
@testable import Standby

@Suite struct ApplyDeskTests {
    private static let key = KeySchema(partition: KeyAttribute("p", .string))
    private static let row = ChangedRow(key: ByteBuffer(string: "row"), value: ByteBuffer(string: "value"))
    private static let item = Item([Item.Attribute(ByteBuffer(string: "p"), .string(ByteBuffer(string: "ä")))]).packed

    /// The passes of a first copy at point 1, and of the changes to point 2.
    private static let first = 3
    private static let second = 4

    private let cluster: IdealStandby

    init() throws { cluster = try IdealStandby() }

    private func table(_ name: String = "orders", isProtected: Bool = false) -> Table {
        var settings = TableSettings()
        settings.isProtected = isProtected
        return Table(TableSchema(name: name, key: Self.key), settings: settings.packed)
    }

    private func database(_ work: ApplyRequest.DatabaseWork, at pass: Int) -> ApplyRequest {
        .follow(.database(0, work), pass: pass)
    }

    @Test func `a cluster becomes a standby, is promoted at a whole point, and never follows again`() throws {
        #expect(try cluster.failure(of: .promote) == .refused)
        #expect(try cluster.failure(of: database(.begin, at: Self.first)) == .refused)
        try cluster.begin(1)
        #expect(try cluster.ask(.readRole) == .role(.standby))
        #expect(try cluster.failure(of: .draft(.begin(table()))) == .refused)
        #expect(try cluster.failure(of: .promote) == .refused)
        #expect(throws: ApplyFailure.self) { try cluster.edit { $0.isPromoted = true } }
        try cluster.promote()
        #expect(try cluster.ask(.promote) == .role(.promoted))
        #expect(try cluster.failure(of: .becomeStandby) == .refused)
        #expect(try cluster.failure(of: database(.begin, at: Self.first)) == .overtaken)
        #expect(throws: ApplyFailure.self) { try cluster.edit { $0.isPromoted = false } }
    }

    @Test func `the rows of a database tell how many keys it has, and how many have expired`() throws {
        for line in ["RPUSH jobs a b c", "SET soon v PX 1000", "SET late v PX 9000"] { try cluster.command(line) }
        let keys = try cluster.rows().map(\.key)
        let expired = keys.filter { LastingRows.isExpiry($0, before: cluster.time.wall + 5000) }
        let records = keys.filter(LastingRows.isRecord)
        #expect(records.count == 3 && expired.count == 1)
    }

    @Test func `a cluster keeps the first claim for each archive`() throws {
        let first = RestoreClaim(time: 10, keepsExpiry: false)
        let later = RestoreClaim(time: 20, keepsExpiry: true)
        #expect(try cluster.ask(.claim(archive: 7, nil)) == .claim(nil))
        for claim in [first, later, nil] { #expect(try cluster.ask(.claim(archive: 7, claim)) == .claim(first)) }
        #expect(try cluster.ask(.claim(archive: 8, later)) == .claim(later))
        try cluster.ask(.becomeStandby)
        #expect(try cluster.ask(.readRecord) == .record(nil))
        #expect(try cluster.failure(of: .claim(archive: 9, first)) == .refused)
    }

    @Test func `the record only moves forward, and forgets its point if the next one is given up`() throws {
        try cluster.begin(1)
        try cluster.begin(3)
        let record = try cluster.edit { $0.heardAt = 5 }
        let foreign = StandbyRecord(archive: 8, place: "there")
        #expect(record.reached?.number == 1)
        #expect(try cluster.ask(.swapRecord(old: nil, new: foreign)) == .record(record))
        #expect(try cluster.failure(of: .swapRecord(old: record, new: foreign)) == .refused)
        #expect(throws: ApplyFailure.self) { try cluster.edit { $0.begin(.init(number: 2, time: 0)) } }
        var skipping = record
        skipping.begin(.init(number: 4, time: 0))
        #expect(skipping.reached == nil)
        skipping.finish()
        #expect(try cluster.failure(of: .swapRecord(old: record, new: skipping)) == .refused)
    }

    @Test func `a database is loaded and changed like its source, and expires only after the promotion`() throws {
        let source = try IdealStandby()
        let large = String(repeating: "x", count: 50_000)
        for number in 0..<8 { try source.command("RPUSH jobs \(number)\(large)") }
        let first = try source.rows()
        try cluster.command("SET stray 1")
        try cluster.begin(1)
        let draft = try cluster.draft(by: database(.begin, at: Self.first))
        for work: ApplyRequest.DatabaseWork in [.write(first, draft: draft), .install(draft: draft), .begin] {
            for _ in 0..<2 { #expect(try cluster.ask(database(work, at: Self.first)) == .done) }
        }
        #expect(try cluster.rows() == first)

        try source.command("LPOP jobs")
        try source.command("SET lock 1 EX 5")
        let second = try source.rows()
        let removed: [ByteBuffer] = [StandbyMark.key] + first.map(\.key).filter { !second.map(\.key).contains($0) }
        let changes = removed.map { ChangedRow(key: $0, value: nil) } + second.filter { !first.contains($0) }
        try cluster.begin(2)
        #expect(try cluster.failure(of: database(.install(draft: draft), at: Self.second)) == .needsLoad)
        #expect(try cluster.ask(database(.write(changes, draft: nil), at: Self.second)) == .done)
        cluster.time = CommonTime(1_900_000_000_000)
        try cluster.step(.expire)
        #expect(try cluster.rows() == second)
        try cluster.promote()
        try cluster.step(.expire)
        #expect(try cluster.copy(.survey).keyCount == 1)
    }

    enum Overtaking: CaseIterable { case load, loadOfSamePoint, promotion, flush, clearing, restore }

    private func overtake(by event: Overtaking) throws {
        if event != .load && event != .loadOfSamePoint {
            try cluster.promote()
            try cluster.command("SET new 1")
        }
        switch event {
        case .load, .loadOfSamePoint:
            let record = try cluster.edit { $0.begin(.init(number: event == .load ? 3 : 2, time: 10), anew: true) }
            let pass = try #require(record.pass)
            let draft = try cluster.draft(by: database(.begin, at: pass))
            try cluster.ask(database(.install(draft: draft), at: pass))
        case .promotion: break
        case .flush: try cluster.command("FLUSHDB")
        case .clearing: try cluster.step(.clear)
        case .restore: for action: CopyRequest.Action in [.draft, .replace] { try cluster.copy(action) }
        }
    }

    @Test(arguments: Overtaking.allCases)
    func `a database refuses a write that is overtaken on its way`(event: Overtaking) throws {
        for point in 1...2 { try cluster.begin(point) }
        cluster.interlude = {
            do { try overtake(by: event) } catch { Issue.record(error) }
        }
        #expect(try cluster.failure(of: database(.write([Self.row], draft: nil), at: Self.second)) == .overtaken)
        let rows = try cluster.rows()
        #expect(!rows.contains(Self.row))
    }

    @Test func `keys are merged under the generation from before the check of their pass`() throws {
        try cluster.begin(1)
        cluster.generation = ReapGeneration(5)
        cluster.tables.intercept = { [unowned cluster] _, _ in
            cluster.generation = ReapGeneration(9)
            return nil
        }
        let merge = BackupRequest(
            .merge([TransferEntry(key: Self.row.key, object: Object())], readUnder: nil), to: .zero)
        #expect(try cluster.ask(.follow(.mergeKeys(merge), pass: Self.first)) == .merged(.done))
        #expect(try cluster.failure(of: .follow(.mergeKeys(merge), pass: Self.second)) == .overtaken)
        let removal = Object().reissued(by: ActorID(node: NodeID(high: 7, low: 1), epoch: 1), inRound: 3)
        let entries = [TransferEntry(key: Self.row.key, object: removal)]
        #expect(cluster.merges == [.merge(entries, readUnder: ReapGeneration(5))])
    }

    @Test func `a restore replaces only the table that it names, and only a follower a protected one`() throws {
        func fill(isProtected: Bool) throws -> DraftName {
            let id = try cluster.draft(by: .draft(.begin(table(isProtected: isProtected))))
            let name = DraftName(table: "orders", id: id)
            #expect(try cluster.ask(.draft(.load(name, [Self.item]))) == .done)
            return name
        }
        func install(_ name: DraftName, over old: DraftName?) -> ApplyRequest.TableDraft {
            .install(name, itemCount: 1, source: 9, replacing: old?.id)
        }
        let drafts = try [false, true, false].map { try fill(isProtected: $0) }
        #expect(try cluster.ask(.draft(.lookUp(table: "orders"))) == .table(nil))
        #expect(try cluster.ask(.draft(install(drafts[0], over: nil))) == .done)
        #expect(try cluster.failure(of: .draft(install(drafts[1], over: nil))) == .occupied)
        #expect(try cluster.ask(.draft(install(drafts[1], over: drafts[0]))) == .done)
        #expect(try cluster.failure(of: .draft(install(drafts[2], over: drafts[1]))) == .refused)
        #expect(try cluster.failure(of: .draft(.load(drafts[0], []))) == .needsLoad)
        #expect(try cluster.ask(.draft(.findSource(table: "orders"))) == .source(9))
        try cluster.begin(1)
        let works: [ApplyRequest.Work] = [
            .draft(install(drafts[2], over: nil)), .changeTable(table(isProtected: true), []), .removeTable("orders"),
        ]
        for work in works { #expect(try cluster.ask(.follow(work, pass: Self.first)) == .done) }
        #expect(try cluster.ask(.follow(.listTables, pass: Self.first)) == .names([]))
    }

    @Test func `malformed definitions and unknown databases are refused`() throws {
        let index = IndexSchema(name: "twice", key: Self.key, isGlobal: true, projected: nil)
        let wide = KeySchema(partition: [KeyAttribute("a", .string), KeyAttribute("b", .string)], sort: [])
        let tables: [Table] = [
            table("a b"), table(""), Table(table().schema, settings: ByteBuffer(string: "?")),
            Table(TableSchema(name: "orders", key: Self.key, indexes: [index, index])),
            Table(TableSchema(name: "orders", key: wide)),
        ]
        for table in tables { #expect(try cluster.failure(of: .draft(.begin(table))) == .refused, "\(table)") }
        try cluster.begin(1)
        #expect(try cluster.failure(of: .follow(.database(1, .begin), pass: Self.first)) == .refused)
    }

    @Test func `requests survive their encoding, and none of their truncations is accepted`() throws {
        let name = DraftName(table: "orders", id: 3)
        let works: [ApplyRequest.Work] = [
            .draft(.load(name, [Self.item])), .draft(.discard(name)), .changeTable(table(), [Self.row]),
            .database(3, .discard(draft: 4)), .listKeys(RangeRequest(start: Self.row.key)),
        ]
        for request in works.map({ ApplyRequest.follow($0, pass: 300) }) {
            var bytes = request.packed
            #expect(try ApplyRequest(packed: bytes) == request)
            while bytes.readableBytes > 0 {
                bytes.moveWriterIndex(to: bytes.writerIndex - 1)
                #expect(throws: DecodingFailure.self, "\(request)") { try ApplyRequest(packed: bytes) }
            }
        }
        let many = ApplyRequest.draft(.load(name, Array(repeating: ByteBuffer(), count: ApplyRequest.rowLimit + 1)))
        #expect(throws: DecodingFailure.self) { try ApplyRequest(packed: many.packed) }
    }

    /// Later releases have to read these.
    @Test func `a record has these bytes`() throws {
        var record = StandbyRecord(archive: 7, place: "a")
        record.begin(.init(number: 2, time: 3))
        record.finish()
        record.heardAt = 4
        func word(_ last: UInt8) -> [UInt8] { [0, 0, 0, 0, 0, 0, 0, last] }
        let fields: [[UInt8]] = [[1], word(7), [1, 97], [1, 2], word(3), [0], word(3), word(4), [0, 0]]
        #expect(record.packed == ByteBuffer(bytes: fields.joined()))
        var point = StandbyPoint(number: 1, time: 5)
        point.details = StandbyPoint.Details(rank: 3, checksum: 6, interval: 10)
        record.begin(point)
        record.trouble = "b"
        record.streams = ["c"]
        let second: [[UInt8]] = [
            [2], word(7), [1, 97], [1, 2], word(3), [1, 1], word(5), word(3), word(4), [0, 0],
            [22, 2], [2, 0, 0], [3, 1], word(6), [1, 10], [1, 1, 98], [1, 1, 99],
        ]
        #expect(record.packed == ByteBuffer(bytes: second.joined()))
        #expect(try StandbyRecord(packed: record.packed) == record)
    }
}
