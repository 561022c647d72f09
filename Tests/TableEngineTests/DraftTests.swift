import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

extension Shop {
    @discardableResult
    func draft(_ request: DraftRequest) throws -> DraftAnswer? {
        if case .draft(let answer) = try tables.perform(.draft(request)).get() { answer } else { nil }
    }

    /// Returns a draft with some items, and the schema of `t`.
    func fill(_ items: [String], as name: String = "t") throws -> DraftName {
        var schema = TableSchema(name: name, key: Self.key, indexes: [Self.index])
        schema.expiry = ExpirySchema(attribute: "t")
        guard case .begun(let begun) = try draft(.begin(Table(schema))) else { throw Self.fault }
        try draft(.load(begun, items.map(item)))
        return begun
    }

    func install(_ name: DraftName, count: Int) throws {
        try draft(.install(name, itemCount: count, source: 7) { _ in })
    }

    func restore(_ items: [String], as name: String = "t") throws {
        try install(fill(items, as: name), count: items.count)
    }

    /// Returns the items of `t`, or the entries of an index.
    func scan(index: Int? = nil) throws -> [Item] {
        var request = PageRequest(table: 0, .segment(0, of: 1))
        request.index = index
        return try page(request).items
    }
}

@Suite struct DraftTests {
    let shop = Shop(shards: 4)

    init() { shop.write([put("p=old c=red")]) }

    /// Lets the upkeep work, and returns the number of items, entries and drafts.
    func rowsAtRest() throws -> Int {
        for _ in 0..<2 { shop.tables.wait(.seconds(121)) }
        let drafts = try shop.rows(of: .catalogue).count { RowKeys.all(.draft).contains($0.key) }
        return try shop.census()[.item, default: 0] + shop.census()[.expiry, default: 0] + drafts
    }

    @Test func `a draft takes items that do not fit its index, and is out of sight until it is installed`() throws {
        let draft = try shop.fill(["p=a c=blue", "p=b c=7", "p=c t=1800000100"])
        #expect(try shop.get(["old", "a"], at: 1) == [item("p=old c=red"), nil])
        #expect(try shop.draft(.findSource(table: "t")) == .source(nil))
        try shop.install(draft, count: 3)
        #expect(try shop.get(["old", "b"], at: 1) == [nil, item("p=b c=7")])
        #expect(try shop.scan(index: 0) == [item("p=a c=blue")])
        #expect(try rowsAtRest() == 3, "the old table and the expired item are gone")
        shop.edit { $0.isDeleting = true }
        #expect(try shop.draft(.findSource(table: "t")) == .source(7))
    }

    @Test func `a draft that lacks an item or the consent replaces nothing`() throws {
        let draft = try shop.fill(["p=a"])
        #expect(throws: TableFailure.self) { try shop.install(draft, count: 2) }
        let refusal: DraftRequest.Consent = { _ throws(TableError) in throw .validation("no") }
        #expect(throws: TableFailure.refused(.validation("no"))) {
            try shop.draft(.install(draft, itemCount: 1, source: 7, refusal))
        }
        #expect(throws: TableFailure.self) { try shop.install(DraftName(table: "u", id: draft.id), count: 1) }
        try shop.draft(.discard(draft))
        #expect(throws: TableFailure.self) { try shop.install(draft, count: 1) }
        #expect(try shop.scan() == [item("p=old c=red")] && rowsAtRest() == 2)
    }

    @Test func `late loads, installations and discards leave an installed table as it is`() throws {
        let draft = try shop.fill(["p=a"])
        let late = zip(shop.steps, shop.programs).filter { $0.0 == .load }.map(\.1)
        try shop.install(draft, count: 1)
        shop.write([delete("a"), put("p=b"), put("p=c")])
        for (program, group) in late { _ = shop.tables.run(GroupRequest(program: program), on: group) }
        #expect(throws: TableFailure.self) { try shop.draft(.load(draft, [item("p=a")])) }
        try shop.install(draft, count: 1)
        try shop.draft(.discard(draft))
        #expect(try !late.isEmpty && rowsAtRest() == 2 && shop.get(["a", "b"]) == [nil, item("p=b")])
    }

    @Test func `a draft lasts for as long as it gets loads`() throws {
        let draft = try shop.fill([])
        for number in 0..<4 {
            shop.tables.wait(.seconds(100))
            try shop.draft(.load(draft, [item("p=k\(number)")]))
        }
        #expect(try rowsAtRest() == 2)
        #expect(throws: TableFailure.self) { try shop.draft(.load(draft, [])) }
    }

    @Test func `a draft replaces a table whose deletion is not complete`() throws {
        shop.failing = [.fence]
        shop.edit { $0.isDeleting = true }
        shop.failing = []
        try shop.restore(["p=a"])
        #expect(try shop.scan() == [item("p=a")] && rowsAtRest() == 1)
    }

    @Test func `a load takes as many steps as its rows need`() throws {
        var limits = GroupLimits()
        limits.programBytes = 512 << 10
        let shop = Shop(shards: 1)
        shop.tables.storage = limits
        let text = String(repeating: "x", count: 20_000)
        try shop.restore((0..<80).map { "p=k\($0) c=c\($0) v=\(text)" })
        #expect(try shop.census()[.item] == 160)
    }

    @Test func `a restore that dies at any step leaves the old table or the new one, and nothing else`() throws {
        var seen: Set<Int> = []
        for last in 0..<40 {
            let test = DraftTests()
            _ = try test.shop.get(["old"], at: 1)
            var count = 0
            test.shop.tables.intercept = { _, _ in
                count += 1
                return count > last ? .unknown(Shop.fault) : nil
            }
            let isAcknowledged = (try? test.shop.restore(["p=a c=blue", "p=b c=blue"])) != nil
            test.shop.tables.intercept = { _, _ in nil }
            let seenFirst = try test.shop.scan().count
            #expect(try seenFirst == (test.shop.get(["old"], at: 1) == [nil] ? 2 : 1), "at step \(last)")
            #expect(seenFirst == 2 || !isAcknowledged, "at step \(last)")
            #expect(try test.rowsAtRest() == 2 * test.shop.scan(index: 0).count, "at step \(last)")
            seen.insert(seenFirst)
        }
        #expect(seen == [1, 2])
    }

    @Test func `an arriving table is not used before its fence, which is sent once`() throws {
        shop.failing = [.fence]
        #expect(throws: TableFailure.self) { try shop.restore(["p=a"]) }
        shop.tables.wait(.seconds(5))
        #expect(shop.write([put("p=b")]) == "notApplied")
        shop.failing = []
        shop.steps = []
        for _ in 0..<3 { #expect(shop.write([put("p=b")]) == "written") }
        #expect(shop.steps.count(where: { $0 == .fence }) == 4)
        #expect(try rowsAtRest() == 2)
    }

    @Test(arguments: [StepKind.load.rawValue, StepKind.installDraft.rawValue])
    func `a restore goes on if the old table gets an index just before one of its steps`(kind: Int) throws {
        var isChanged = false
        shop.tables.intercept = { [unowned shop] request, _ in
            guard request.program.readableBytesView.first == UInt8(kind), !isChanged else { return nil }
            isChanged = true
            let edit = TableRequest.edit("t") { old throws(TableError) in
                guard var table = old else { throw .validation("no table") }
                table.schema.indexes.append(Shop.index)
                return table
            }
            _ = shop.tables.perform(edit, at: 1)
            return nil
        }
        try shop.restore(["p=a"])
        #expect(try isChanged && rowsAtRest() == 1)
    }

    @Test func `of the steps of a restore, only its beginning and its loads need room on the disks`() throws {
        var refused: Set<StepKind?> = []
        shop.tables.intercept = { [unowned shop] request, name in
            var group = shop.tables.groups[name] ?? IdealGroup()
            let end = try? group.run(seed: 0) { rows throws(GroupFailure) in
                try TableInterpreter.run(request.program, on: rows, at: CommonTime(shop.tables.epoch))
            }
            let kind = request.program.readableBytesView.first.flatMap { StepKind(rawValue: Int($0)) }
            if end?.purpose != .removal { refused.insert(kind) }
            return nil
        }
        try shop.restore(["p=a"])
        #expect(try rowsAtRest() == 1 && refused == [.changeDraft, .load])
    }

    /// Later releases have to read these.
    @Test func `drafts, sources and an arriving table have these bytes`() throws {
        let shop = Shop()
        shop.write([put("p=old c=red")])
        _ = try shop.fill([], as: "u")
        shop.failing = [.fence]
        #expect(throws: TableFailure.self) { try shop.restore([]) }
        func hex(_ buffer: ByteBuffer) -> String {
            buffer.readableBytesView.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
        }
        let golden = """
            0574 = 023813d2654a981e910174010170015300019be35597c9c97bfa0163010163015300010001bfc5e80fd0b75f320174000
                0000001a3185c50000000010100;
            083813d2654a981e9174 = 0101031a28690da8a8d057b9bb8042daedd58a2f1829af001ef205;
            08afa78247c6a8203475 = 0001afa78247c6a820340175010170015300013c69a1b6d15cf0d00163010163015300010001a5a9f
                dd18948c400017400000000000000000000000000000001a3185c5000;
            0974 = 0000000000000007;
            """
        let rows = try shop.rows(of: .catalogue).dropFirst().map { "\(hex($0.key))=\(hex($0.value));" }.joined()
        #expect(rows == golden.filter { !$0.isWhitespace })
    }
}
