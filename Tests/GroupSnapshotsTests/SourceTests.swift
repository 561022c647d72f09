import IdealComponents
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import GroupSnapshots
@testable import RowGroups

@Suite struct SourceTests {
    private let bank: Bank

    init() throws { bank = try Bank() }

    private func fail(_ failing: ByteBuffer, as kind: GroupFailure.Kind) {
        bank.groups.intercept = { _, group in group == failing ? .notApplied(GroupFailure(kind, "a fault")) : nil }
    }

    @Test func anIdleClusterCostsOneReadOfEachGroup() throws {
        try bank.add(1, to: 0..<12)
        let first = try bank.point()
        var reads: [Bool] = []
        bank.groups.intercept = { request, _ in
            reads.append(request.isRead)
            return nil
        }
        let second = try bank.point(after: first, term: 2)
        let changes = try bank.read(second) { $0.changes(ofTables: [1], since: first, from: nil, then: $1) }.get()
        bank.release(first, keeping: second)
        #expect(second == first)
        #expect(changes.tables.isEmpty && changes.next == nil)
        #expect(try bank.databaseRows(in: second, since: first).isEmpty)
        #expect(reads == Array(repeating: true, count: 6))
    }

    @Test func rowsDoNotDependOnTheNumberOfShards() throws {
        let other = try Bank(shards: 1)
        for cluster in [bank, other] { try cluster.add(1, to: 0..<30) }
        let items = try bank.items(in: bank.point())
        #expect(items.count == 30)
        #expect(try other.items(in: other.point()) == items)
    }

    @Test func changesHaveOnlyTheChangedItemsOfTheWantedTables() throws {
        try bank.add(1, to: 0..<30)
        let first = try bank.point()
        try bank.add(1, to: 0..<5)
        let second = try bank.point(after: first)
        #expect(try bank.changes(in: second, since: first, of: ["a"]).count == 3)
        #expect(try bank.changes(in: second, since: first, of: ["b"]).count == 2)
    }

    @Test func aDatabaseGivesOnlyTheWantedRanges() throws {
        for number in 10..<60 { for sign in ["+", "-"] { try bank.set("\(number)\(sign)", to: "old") } }
        let first = try bank.point()
        for number in 10..<60 { try bank.set("\(number)-", to: "new") }
        try bank.set("11+", to: nil)
        try bank.set("49+", to: "new")
        let second = try bank.point(after: first)
        let old = (10..<50).map { ChangedRow(key: bytes("\($0)+"), value: bytes("old")) }
        let new = [ChangedRow(key: bytes("11+"), value: nil), ChangedRow(key: bytes("49+"), value: bytes("new"))]
        #expect(try bank.databaseRows(in: first) == old)
        #expect(try bank.databaseRows(in: second, since: first) == new)
    }

    @Test func aRowThatCameAndWentNeedsANewPinAndIsNoChange() throws {
        let first = try bank.point()
        for value in ["job", nil] { try bank.set("10+", to: value) }
        let second = try bank.point(after: first)
        #expect(second.pin(of: Bank.database) != first.pin(of: Bank.database))
        #expect(try bank.databaseRows(in: second, since: first).isEmpty)
    }

    @Test func aPointReleasesUnpublishedPinsButNotThoseOfItsParentOrOfAReader() throws {
        func pins(_ snapshots: Snapshot...) -> Set<UInt64> { Set(snapshots.map { $0.pins[0].id }) }
        let backup = try bank.take(.reader(databases: [Bank.database])).get()
        let parent = try bank.point()
        try bank.set("10+", to: "job")
        for _ in 0..<4 { _ = try bank.point(after: parent) }
        let last = try bank.point(after: parent)
        #expect(try Set(bank.groups.pins(of: Bank.database)) == pins(backup, parent, last))
        bank.release(parent, keeping: last)
        #expect(try Set(bank.groups.pins(of: Bank.database)) == pins(backup, last))
        #expect(try bank.point(after: last) == last)
    }

    @Test func `a point releases the unpublished pins of an earlier term`() throws {
        _ = try bank.point(term: 1)
        let later = try bank.point(term: 2)
        #expect(try Array(bank.groups.pins(of: Bank.database)) == [later.pins[0].id])
    }

    @Test func anEarlierTermChangesNothing() throws {
        let point = try bank.point(term: 2)
        #expect(bank.take(.archive(databases: [Bank.database], term: 1, keeping: nil)).failureKind == .superseded)
        for pin in point.pins { #expect(try bank.groups.pins(of: pin.group) == [pin.id]) }
    }

    @Test(arguments: [GroupFailure.Kind.unavailable, .damaged])
    func tablesGoOnFromTheirOldPinsAfterAPartialSnapshot(kind: GroupFailure.Kind) throws {
        let first = try bank.point()
        try bank.add(1, to: 0..<12)
        fail(TableGroup.shard(2).name, as: kind)
        #expect(bank.take(.reader(databases: [])).failureKind == (kind == .damaged ? .damaged : .unavailable))
        let partial = try bank.point(after: first)
        #expect(partial.pins.map(\.group) == [Bank.database])
        #expect(partial.unreadable.map(\.group) == [TableGroup.shard(2).name])
        let changes = bank.read(partial) { $0.changes(ofTables: [1], since: first, from: nil, then: $1) }
        #expect(changes.failureKind == .lostPin)

        bank.groups.intercept = { _, _ in nil }
        let kept = partial.filled(from: first)
        bank.release(first, keeping: kept)
        #expect(try bank.changes(in: bank.point(after: kept), since: kept).count == 12)
    }

    @Test func readsAndRenewalsTellALostPinFromDamageAndAnOutage() throws {
        let snapshot = try bank.take(.reader(databases: [])).get()
        func failures() -> [SnapshotFailure.Kind?] {
            let renewal = bank.scheduler.result { bank.source.renew(snapshot, then: $0) }
            return [renewal.failureKind, bank.read(snapshot) { $0.tables(then: $1) }.failureKind]
        }
        #expect(failures() == [nil, nil])
        fail(TableGroup.catalogue.name, as: .busy)
        #expect(failures() == [.unavailable, .unavailable])
        fail(TableGroup.catalogue.name, as: .damaged)
        #expect(failures() == [.damaged, .damaged])
        fail(TableGroup.shard(0).name, as: .unavailable)
        bank.release(snapshot)
        #expect(failures() == [.lostPin, .lostPin])
    }

    @Test func aSnapshotHasOneEncoding() throws {
        let snapshot = Snapshot(
            pins: [Snapshot.Pin(group: bytes("a"), id: 7, hasIntents: true)], shardCount: 4,
            unreadable: [SnapshotFailure(kind: .damaged, group: bytes("b"), reason: "c")])
        let golden: [UInt8] = [1, 1, 1, 97, 0, 0, 0, 0, 0, 0, 0, 7, 1, 1, 4, 1, 2, 1, 98, 1, 99]
        #expect(snapshot.packed == ByteBuffer(bytes: golden))
        #expect(try Snapshot(packed: snapshot.packed) == snapshot)
        for count in golden.indices {
            #expect(throws: DecodingFailure.self) { try Snapshot(packed: ByteBuffer(bytes: golden[..<count])) }
        }
    }

    @Test func `a pin asks its group to hold writes back`() throws {
        var (group, holds) = (IdealGroup(), [Duration?]())
        _ = try group.run(seed: 1) { rows throws(GroupFailure) in
            _ = try TakePin(attempt: 1, replaced: [], hold: .milliseconds(70)).run(on: rows)
            holds = rows.holdRequests.map(\.duration)
            return ProgramEnd(ByteBuffer())
        }
        #expect(holds == [.milliseconds(70)])
    }

    @Test func aTruncatedStepIsRefused() {
        let program = TakePin(attempt: 1, term: 2, replaced: [3], hold: .zero).request(isRead: false).program
        for count in 1..<program.readableBytes {
            let request = GroupRequest(program: ByteBuffer(bytes: program.readableBytesView.prefix(count)))
            #expect(bank.groups.run(request, on: Bank.database).failure?.kind == .invalid)
        }
    }
}
