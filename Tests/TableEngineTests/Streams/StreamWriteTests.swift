import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StreamWriteTests {
    private let rig: StreamRig = StreamRig()
    private var shop: Shop { rig.shop }

    @Test(arguments: [
        (StreamSchema.View.keysOnly, false, false), (.newImage, false, true), (.oldImage, true, false),
        (.newAndOldImages, true, true),
    ])
    func `a record has the key and the images of its view`(view: StreamSchema.View, hasOld: Bool, hasNew: Bool) throws {
        shop.enable(view)
        for change in [put("p=a c=red"), put("p=a n=2"), delete("a")] { shop.write([change]) }
        let whole: [ChangeNote] = [
            .insert("p=a c=red"), .of(.modify, "p=a c=red", "p=a n=2"), .of(.remove, "p=a n=2", nil),
        ]
        let expected = whole.map {
            ChangeNote(kind: $0.kind, key: $0.key, old: hasOld ? $0.old : nil, new: hasNew ? $0.new : nil)
        }
        #expect(try shop.notes() == expected)
    }

    @Test func `a write that changes nothing, a rejection, a retry and a backfill leave no record`() throws {
        shop.write([put("p=a c=red")], name: .invocation(isRetry: false))
        shop.write([put("c=red p=a"), delete("b")])
        let never = try Condition(parsing: bytes("n < :n"), as: "", with: Substitutions(values: item(":n=1")))
        #expect(shop.write([put("p=b"), ItemChange(.put, item("p=a"), if: never)]) == "rejected")
        shop.edit { $0.schema.indexes = [Shop.index] }
        shop.write([delete("a")])
        #expect(shop.write([put("p=a c=red")], name: .invocation(isRetry: true)) == "repeated")
        #expect(try shop.notes() == [.insert("p=a c=red"), .of(.remove, "p=a c=red", nil)])
    }

    @Test(arguments: [(StepKind.decide, 0), (.resolve, 8), (.appendNotes, 8), (.trimOutbox, 8)])
    func `an interrupted transaction leaves all of its records or none`(step: StepKind, count: Int) throws {
        shop.without(step) {
            shop.insert(0..<8)
            shop.settle()
        }
        shop.settle()
        #expect(try shop.notes().count == count)
        #expect(try rig.rows(.note).count + rig.rows(.intent).count == 0)
    }

    @Test func `a later write does not overtake a transaction that is resolved in parts`() throws {
        let rig = StreamRig { $0.batchIntents = 1 }
        var parts = 0
        rig.fault = { kind, run in
            if kind == .resolve { parts += 1 }
            return kind == .resolve && parts == 2 ? .lost : run()
        }
        rig.shop.write([put("p=a"), put("p=b")])
        rig.shop.write([delete("b")])
        #expect(parts == 3)
        #expect(try rig.shop.notes() == [.insert("p=a"), .insert("p=b"), .of(.remove, "p=b", nil)])
    }

    @Test(arguments: [10, 400_000])
    func `each write of a series leaves its own record`(size: Int) throws {
        let node = FaultyNode(shards: 4)
        node.roundLimit = 1000
        node.shop.enable()
        try node.perform(.get(["a"]))
        let items = (0..<6).map { largeItem("p=a c=c\($0)", bytes: size) }
        try node.handle(items.enumerated().map { .requested(.write([ItemChange(.put, $1)]), client: UInt64($0)) })
        #expect(try node.sent(.prepare).contains { try Prepare(packed: $0.body).work.series != nil })
        var iterator = StreamIterator.after(nil)
        for (old, new) in zip([nil] + items.map(Optional.some), items) {
            let page = try node.shop.read(iterator, limit: 1)
            let note = try #require(page.records.first).note
            let isRight = note.old == old?.packed && note.new == new.packed
            #expect(isRight)
            iterator = try #require(page.next)
        }
    }

    @Test func `a transaction of 4 MB arrives with both images, in pages of at most 1 MiB`() throws {
        let shop = Shop(shards: 2)
        shop.enable()
        for round in 0..<2 {
            #expect(shop.write((0..<10).map { ItemChange(.put, largeItem("p=k\($0) n=\(round)")) }) == "written")
        }
        var page = try shop.read()
        var counts = [page.records.count]
        while page.remainder > 0, counts.count < 20 {
            page = try shop.read(#require(page.next))
            counts.append(page.records.count)
        }
        #expect(counts == Array(repeating: 2, count: 5) + Array(repeating: 1, count: 10))
    }

    @Test func `a log out of reach throttles puts, while deletes and expiry go on, and nothing is lost`() throws {
        let rig = StreamRig(shards: 1) { $0.outboxBytes = 30 }
        let shop = rig.shop
        let brief = "p=a t=1800000001"
        try shop.without(.appendNotes, .inspectLog) { () throws in
            let results = [put(brief), put("p=b"), put("p=c"), delete("b")].map { shop.write([$0]) }
            #expect(results == ["written", "written", "notApplied", "written"])
            shop.settle()
            #expect(try shop.scan() == [])
            #expect(!shop.steps.contains(.readNotes))
            #expect(Array(shop.tables.failedVisits.keys) == [.shard(0)])
        }
        shop.settle()
        shop.write([put("p=c")])
        let expected: [ChangeNote] = [
            .insert(brief), .insert("p=b"), .of(.remove, "p=b", nil), .of(.expire, brief, nil), .insert("p=c"),
        ]
        #expect(try shop.notes() == expected)
        #expect(shop.tables.failedVisits == [:])
    }

    @Test func `the visit of a shard does not wait for a log`() throws {
        let node = FaultyNode(shards: 1)
        node.shop.enable()
        node.shop.insert(0..<1)
        var hasEnded = false
        try node.handle([.visitIsDue(.shard(0))], at: .trimOutbox) { _ in
            hasEnded = node.lastVisit != nil
            return nil
        }
        #expect(hasEnded)
    }

    @Test(arguments: [StepKind.inspectLog, .readNotes, .appendNotes, .trimOutbox], [false, true])
    func `a mover that another one or a closing overtakes does no harm`(step: StepKind, closes: Bool) throws {
        let node = FaultyNode(shards: 1)
        let shop = node.shop
        shop.enable()
        shop.without(.appendNotes) { shop.insert(0..<3) }
        try node.handle([.visitIsDue(.shard(0))], at: step) { _ in
            if closes { shop.enable() }
            shop.settle()
            return nil
        }
        #expect(try shop.phases() == (closes ? [.disabled, .enabled] : [.enabled]))
        #expect(try shop.notes(of: shop.streams()[0]).count == 3)
    }

    @Test func `on a full disk, deletes push out the oldest records, and a stream can be purged and disabled`() throws {
        shop.write([ItemChange(.put, largeItem("p=large", bytes: 3000))])
        shop.insert(0..<8)
        rig.isFull = true
        #expect(shop.write([delete("k0")]) == "written")
        #expect(try shop.isTrimmed(after: 0))
        #expect(try shop.extent().recordCount == 9)
        shop.disable()
        shop.enable()
        try shop.ask(.purge(table: "t"))
        #expect(try shop.phases() == [.disabled])
        #expect(try rig.rows(.logged).count + rig.rows(.note).count == 0)
    }

    @Test func `a stream adds one step to a write, and none once it is disabled`() {
        for expected in [[StepKind.prepare, .appendNotes], [.prepare]] {
            shop.steps = []
            shop.write([put("p=a n=\(expected.count)")])
            #expect(shop.steps == expected)
            shop.disable()
        }
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func `the records of each item are its history, whichever steps fail`(seed: UInt64) throws {
        let rig = StreamRig(shards: 4) { limits in
            limits.batchIntents = 2
            limits.carriedNoteBytes = 60
            limits.noteBatchBytes = 100
        }
        var random = SeededGenerator(seed: seed)
        var faults = SeededGenerator(seed: ~seed)
        var hasFaults = true
        rig.fault = { _, run in
            guard hasFaults, faults.next() % 8 == 0 else { return run() }
            if faults.next() % 2 == 0 { _ = run() }
            return .lost
        }
        var table: [String: String] = [:]
        var expected: [ChangeNote] = []
        for round in 0..<80 {
            let keys = (0..<3).map { _ in "k\(random.next() % 6)" }.distinct
            // The first change is unique, so that a read tells whether the write was applied.
            let texts: [String?] = keys.map { key in
                key == keys[0]
                    ? "p=\(key) n=\(round)" : [nil, "p=\(key) c=red", "p=\(key) c=b"][Int(random.next() % 3)]
            }
            hasFaults = true
            rig.shop.write(zip(keys, texts).map { $1.map(put) ?? delete($0) }, at: round % 2)
            if round % 9 == 0 { rig.shop.tables.wait(.seconds(5)) }
            hasFaults = false
            guard try rig.shop.get([keys[0]]) == [texts[0].map(item)] else { continue }
            for (key, new) in zip(keys, texts) where table[key] != new {
                expected.append(.of(table[key] == nil ? .insert : new == nil ? .remove : .modify, table[key], new))
                table[key] = new
            }
        }
        rig.shop.disable()
        #expect(expected.count > 30)
        #expect(try rig.shop.phases() == [.disabled])
        #expect(try Dictionary(grouping: rig.shop.notes(), by: \.key) == Dictionary(grouping: expected, by: \.key))
    }

    @Test func `a small note does not take the place of one that is too large to be handed over`() throws {
        let rig = StreamRig(shards: 1) { $0.carriedNoteBytes = 60 }
        let texts = ["p=a v=" + String(repeating: "v", count: 100), "p=b"]
        rig.shop.write(texts.map(put))
        #expect(try rig.shop.notes() == texts.map(ChangeNote.insert))
    }

    @Test func `steady writes do not need the upkeep to empty their outbox`() {
        let rig = StreamRig(shards: 1) { ($0.outboxBytes, $0.noteBatchBytes) = (100, 50) }
        for number in 0..<20 { #expect(rig.shop.write([put("p=k\(number)")]) == "written") }
    }
}
