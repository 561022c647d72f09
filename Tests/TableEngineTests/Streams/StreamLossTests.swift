import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StreamLossTests {
    private let rig: StreamRig = StreamRig(shards: 1)
    private let stream: TableStream
    private var shop: Shop { rig.shop }

    init() throws {
        stream = try rig.shop.stream()
    }

    @discardableResult
    private func recover(_ group: TableGroup, _ work: RecoveryRequest.Work) throws -> RecoveryReport {
        let answer = try shop.tables.perform(.recover(RecoveryRequest(group: group, work: work))).get()
        guard case .recovery(let report) = answer else { throw Shop.fault }
        return report
    }

    /// Returns the reports of the searches that have found gaps.
    @discardableResult
    private func search(_ group: TableGroup, _ consent: RecoveryRequest.Consent) throws -> [RecoveryReport] {
        var reports = [try recover(group, .search(from: ByteBuffer(), consent))]
        while let start = reports.last?.next { reports.append(try recover(group, .search(from: start, consent))) }
        return reports.filter { $0.gapCount > 0 }
    }

    private func expectNewStream() throws {
        shop.settle()
        #expect(try shop.streams().filter { $0.phase != .disabled }.map(\.phase) == [.enabled])
        #expect(try shop.stream().id != stream.id)
        #expect(try rig.rows(.note).isEmpty)
        #expect(shop.tables.failedVisits == [:])
        shop.write([put("p=new")], at: 1)
        #expect(try shop.notes() == [.insert("p=new")])
    }

    @Test(arguments: [[3, 50], Array(2..<20), Array(45..<60)])
    func `a log begins after its last gap, however many searches that takes`(lost: [Int]) throws {
        shop.insert(0..<60)
        let records = try shop.read().records
        let keys = lost.map { RowKeys.key(.logged, stream.id, records[$0].position) }
        try rig[stream.home].lose(where: keys.contains)
        #expect(try search(stream.home, .nobody).allSatisfy { $0.tables == ["t"] && !$0.isAccepted })
        #expect(try search(stream.home, .tables(["t"])).count > 1)
        let last = try #require(lost.last)
        #expect(try shop.isTrimmed(after: records[last - 1].position, in: stream))
        #expect(try shop.read(of: stream).records == Array(records[(last + 1)...]))
        try expectNewStream()
        #expect(try shop.extent(of: stream).recordCount == 59 - last)
        #expect(try rig.rows(.logged).count == 60 - last)
    }

    @Test func `a log that has lost its marks tells all readers, although further gaps follow`() throws {
        shop.insert(0..<30)
        let end = try shop.extent().end
        try rig[stream.home].lose { RowKeys.number(1, in: $0) < end / 2 }
        #expect(try search(stream.home, .all).count > 1)
        try expectNewStream()
        for position in [0, end] { #expect(try shop.isTrimmed(after: position, in: stream)) }
        #expect(try shop.read(of: stream) == StreamPage(records: [], next: nil, remainder: 0))
        #expect(try rig.rows(.logged).count == 1)
    }

    @Test func `records without a log and an entry are removed`() throws {
        shop.insert(0..<2)
        for id in [0, UInt64.max] {
            _ = try rig[stream.home].run { try $0.set(RowKeys.key(.logged, id, 1), to: bytes("x")) }
        }
        try search(stream.home, .all)
        #expect(try rig.rows(.logged).count == 2)
    }

    @Test func `a lost checkpoint needs the consent of its table`() throws {
        let group = StreamCheckpoint.group(of: "t")
        shop.insert(0..<1)
        try shop.ask(.swapCheckpoint(table: "t", name: "n", old: nil, new: bytes("1")))
        try rig[group].lose(where: RowKeys.all(.checkpoint).contains)
        #expect(try search(group, .nobody).map(\.tables) == [["t"]])
        try search(group, .tables(["t"]))
        #expect(try shop.ask(.listCheckpoints(table: "t")) == .checkpoints([]))
    }

    @Test(arguments: [false, true], [false, true])
    func `a table gets a new stream if its shard or its log goes back`(isLog: Bool, isAnnounced: Bool) throws {
        let group = isLog ? stream.home : .shard(0)
        shop.insert(0..<1)
        let earlier = rig[group]
        try rig[group].keepState()
        shop.insert(1..<4)
        shop.settle()
        let end = try shop.extent().end
        if isAnnounced {
            try recover(group, .goBack(draft: 1))
        } else {
            rig[group] = earlier
            shop.insert(4..<5)
        }
        try expectNewStream()
        #expect(try shop.isTrimmed(after: end, in: stream) == isLog)
    }

    @Test func `a stream that begins while its group goes back is replaced too`() throws {
        try rig[stream.home].keepState()
        shop.insert(0..<1)
        shop.settle()
        rig.fault = { [unowned shop] kind, run in
            kind == .findStreams && !shop.steps.contains(.mendLogs) ? .answer([TableStream]()) : run()
        }
        try recover(stream.home, .goBack(draft: 1))
        try expectNewStream()
    }

    @Test(arguments: [RowKeys.Tag.outbox, .note], ["enabled", "disabled", "deleted"])
    func `notes are given up only with consent, and then their stream closes`(tag: RowKeys.Tag, state: String) throws {
        shop.without(.appendNotes) { shop.insert(0..<3) }
        try rig[.shard(0)].lose {
            RowKeys.all(tag).contains($0) || state == "deleted" && RowKeys.all(.item).contains($0)
        }
        if state == "disabled" { shop.disable() }
        if state == "deleted" { shop.edit { $0.isDeleting = true } }
        shop.settle()
        #expect(try shop.read().next != nil)
        #expect(try search(.shard(0), .nobody).map(\.tables) == [["t"]])
        try search(.shard(0), .tables(["t"]))
        if state == "deleted" { shop.create() }
        if state != "enabled" { shop.enable() }
        try expectNewStream()
    }

    @Test func `the deletion of a table mends a shard whose lost notes were moved before`() throws {
        shop.insert(0..<3)
        try rig[.shard(0)].lose { RowKeys.all(.note).contains($0) || RowKeys.all(.item).contains($0) }
        shop.edit { $0.isDeleting = true }
        #expect(try shop.phases() == [.disabled])
        #expect(try shop.notes().count == 3)
        #expect(try search(.shard(0), .nobody) == [])
        #expect(try rig.rows(.outbox).isEmpty)
    }

    @Test func `a catalogue that goes back revives no stream, and the logs that it has lost expire`() throws {
        try rig[.catalogue].keepState()
        shop.enable()
        shop.write([put("p=a")], at: 1)
        let lost = try shop.stream()
        #expect(try shop.read().next != nil)
        try recover(.catalogue, .goBack(draft: 1))
        try search(lost.home, .all)
        #expect(try shop.read(of: lost).next == nil)
        try expectNewStream()
        shop.tables.wait(StreamRig.day * 2)
        #expect(try rig.rows(.log).count == 1)
    }
}
