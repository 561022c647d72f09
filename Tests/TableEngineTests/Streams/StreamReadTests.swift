import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StreamReadTests {
    private static let year: UInt64 = 365 * 86_400_000

    private let rig: StreamRig = StreamRig()
    private var shop: Shop { rig.shop }

    @Test func `an iterator begins at a position or a time, and a page tells how many records follow`() throws {
        for number in 0..<5 { shop.insert(number..<number + 1) }
        let records = try shop.read(shop.seek(.oldest)).records
        try #require(records.count == 5)
        for (place, record) in records.enumerated() {
            #expect(try shop.read(shop.seek(.time(record.time))).records.first == record)
            let page = try shop.read(shop.seek(.after(position: record.position - 1)), limit: 1)
            #expect(page.records == [record])
            #expect(page.remainder == 4 - place)
        }
        #expect(try shop.seek(.time(.max)).position == records[4].position)
        #expect(try shop.ask(.seek(shop.stream().name, .after(position: records[4].position + 1))) == .beyondEnd)
    }

    @Test func `an iterator at the end follows acknowledged writes that are still intents or notes`() throws {
        shop.without(.resolve, .appendNotes) { #expect(shop.insert(0..<8) == "written") }
        let iterator = try shop.seek(.latest)
        shop.settle()
        shop.write([put("p=a")])
        #expect(try shop.read(iterator).records.map(\.note) == [.insert("p=a")])
    }

    @Test func `an iterator lasts for 15 minutes`() throws {
        let first = try shop.seek(.oldest)
        shop.tables.wait(.seconds(899))
        let second = try #require(try shop.read(first).next)
        shop.tables.wait(.seconds(2))
        #expect(try shop.ask(.read(shop.stream().name, first, limit: 1)) == .expired)
        #expect(try shop.read(second).next != nil)
    }

    @Test func `records last for a day, and a reader that has missed one is told`() throws {
        shop.write([put("p=a")])
        let position = try shop.extent().end
        shop.tables.wait(StreamRig.day - .seconds(1))
        shop.write([put("p=b")])
        #expect(try shop.notes().count == 2)
        shop.tables.wait(.seconds(2))
        #expect(try shop.isTrimmed(after: 0))
        #expect(try shop.ask(.seek(shop.stream().name, .after(position: 0))) == .trimmed)
        #expect(try shop.read(.after(position)).records.map(\.note) == [.insert("p=b")])
        #expect(try rig.rows(.logged).count == 1)
    }

    @Test func `an unchecked clock neither dates nor expires records`() throws {
        shop.write([put("p=a")])
        rig.agreement = .unchecked
        shop.tables.epoch += Self.year
        #expect(shop.write([put("p=b")]) == "written")
        shop.settle()
        rig.agreement = .vouched
        shop.tables.epoch -= Self.year
        shop.settle()
        #expect(try shop.read().records.map { $0.time / 1_000_000 } == [1_800_000, 1_800_000])
    }

    @Test func `a record outlasts the correction of a disputed clock`() throws {
        rig.agreement = .disputed(by: Self.year)
        shop.write([put("p=a")])
        rig.agreement = .vouched
        shop.tables.epoch += Self.year
        shop.settle()
        #expect(try shop.notes() == [.insert("p=a")])
    }

    @Test func `after a clock has gone back, times do not, and records and streams still expire`() throws {
        shop.tables.epoch += Self.year
        shop.disable()
        shop.enable()
        shop.write([put("p=a")])
        shop.tables.epoch -= Self.year
        shop.settle()
        shop.write([put("p=b")])
        #expect(try shop.read().records.map(\.time).distinct.count == 1)
        for expected in [[ChangeNote.insert("p=b")], []] {
            shop.tables.wait(StreamRig.day)
            shop.settle()
            #expect(try shop.notes() == expected)
        }
        #expect(try shop.phases() == [.enabled])
    }

    @Test func `an idle stream and an empty poll write nothing`() throws {
        shop.insert(0..<8)
        shop.settle()
        let before = rig.writeCount
        let iterator = try shop.seek(.latest)
        let stream = try shop.stream()
        shop.steps = []
        for _ in 0..<2 { #expect(try shop.read(iterator, of: stream).records == []) }
        #expect(shop.steps == [.findStreams, .readLog, .readLog])
        shop.settle()
        #expect(rig.writeCount == before)
    }

    @Test func `a read touches about as few pages in a large log as in a small one`() throws {
        let stream = try shop.stream()
        let note = ChangeNote.insert("p=a v=" + String(repeating: "v", count: 1000)).packed
        let counts = try [50, 950].map { count in
            let run = AppendNotes.Run(
                shard: 0, start: try shop.extent().end, notes: Array(repeating: note, count: count))
            _ = try rig[stream.home].run { rows in
                try AppendNotes(stream: stream.id, runs: [run]).run(
                    in: StepContext(rows, at: CommonTime(1), limits: TableLimits()))
            }
            #expect(try shop.read(.after(shop.extent().end / 2), limit: 10).records.count == 10)
            return rig[stream.home].pagesRead.count
        }
        #expect(counts[1] < 2 * counts[0])
    }

    @Test func `a size has the parts whose groups answer`() throws {
        shop.without(.appendNotes) { shop.write([put("p=a")]) }
        let stream = try shop.stream()
        try shop.without(.listLogs) { () throws in
            #expect(
                try shop.ask(.measure(table: nil)) == .sizes([StreamSize(stream: stream, log: nil, outboxBytes: 17)]))
        }
        shop.settle()
        shop.failing = [.listOutboxes]
        let size = StreamSize(stream: stream, log: LogExtent(end: 17, recordCount: 1), outboxBytes: nil)
        #expect(try shop.ask(.measure(table: "t")) == .sizes([size]))
    }

    @Test func `a checkpoint changes only from the expected value, and within its limit`() throws {
        func swap(_ old: String?, _ new: String?) throws -> StreamAnswer {
            try shop.ask(.swapCheckpoint(table: "t", name: "copy", old: old.map(bytes), new: new.map(bytes)))
        }
        #expect(try swap(nil, "1") == .checkpoint(bytes("1")))
        #expect(try swap(nil, "2") == .checkpoint(bytes("1")))
        #expect(throws: TableFailure.self) { try swap("1", String(repeating: "x", count: 1021)) }
        #expect(
            try shop.ask(.listCheckpoints(table: "t"))
                == .checkpoints([StreamCheckpoint(name: "copy", value: bytes("1"))]))
        #expect(try swap("1", nil) == .checkpoint(nil))
        #expect(try rig.rows(.checkpoint).isEmpty)
    }

    @Test func `one table cannot take all checkpoints of its group`() throws {
        func add(_ name: String, to table: String) throws -> StreamAnswer {
            try shop.ask(.swapCheckpoint(table: table, name: name, old: nil, new: bytes("1")))
        }
        for number in 0..<100 { _ = try add("n\(number)", to: "t") }
        #expect(throws: TableFailure.self) { try add("more", to: "t") }
        let names = (0..<200).map { "t\($0)" }
        let neighbour = try #require(names.first { StreamCheckpoint.group(of: $0) == StreamCheckpoint.group(of: "t") })
        #expect(try add("more", to: neighbour) == .checkpoint(bytes("1")))
    }

    @Test func `a group with too many checkpoints refuses only new ones`() throws {
        try shop.ask(.swapCheckpoint(table: "t", name: "a", old: nil, new: bytes("1")))
        _ = try rig[StreamCheckpoint.group(of: "t")].run { rows in
            for number in 1..<StreamCheckpoint.countLimit {
                try rows.set(RowKeys.key(.checkpoint, UInt64(number)), to: bytes("x"))
            }
        }
        let next = bytes("2")
        #expect(throws: TableFailure.self) { try shop.ask(.swapCheckpoint(table: "t", name: "b", old: nil, new: next)) }
        #expect(try shop.ask(.swapCheckpoint(table: "t", name: "a", old: bytes("1"), new: next)) == .checkpoint(next))
    }
}
