import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// The limits within single steps, on a shop with one shard.
@Suite struct StepTests {
    let shop = Shop(shards: 1)
    let attempt = Attempt(home: 0, id: 1)
    let table: Table

    init() throws { table = try shop.table() }

    func row(_ key: String) -> ByteBuffer { address(key).row(in: [table]) }

    func name(in space: UInt64) -> RequestName {
        RequestName(digest: bytes("call"), .invocation(isRetry: true)).scoped(
            to: RequestName.Scope(space: space, endsWithTable: space != 0))
    }

    func draft(_ work: Work) throws -> WriteDraft { try shop.run { try WriteDraft(work, isSole: true, in: $0) } }

    func fillCatalogue(with count: Int, _ tag: RowKeys.Tag, value: ByteBuffer = ByteBuffer(repeating: 0, count: 200))
        throws
    {
        try shop.run(in: .catalogue) { context in
            for number in 0..<count { try context.rows.set(RowKeys.key(tag, rest: bytes("u\(number)")), to: value) }
        }
    }

    @Test func `reads, writes and backfills stop at the item that reaches their limit`() throws {
        let keys = (0..<12).map { "k\($0)" }
        for key in keys { shop.write([ItemChange(.put, largeItem("p=\(key)"))]) }
        let all = RowKeys.all(.item)
        let reads =
            [Read.keys(keys.map(row))]
            + [2, 9].map { Read.range(all, isReversed: false, limit: ($0, 1 << 20), itemsOf: nil) }
        #expect(try reads.map { try shop.run($0.run).rows.count } == [11, 2, 3])
        let work = Work.items([table.schema], keys.map { Work.Action(table: 0, row: row($0), change: nil) })
        #expect(try draft(work).results.count == 11)
        #expect(try draft(.backfill(table.schema, from: all.start)).itemBytes / 400_000 == 3)
    }

    @Test func `entries and backfills wait for an intent, and expiry leaves its item alone`() throws {
        shop.write([put("p=a t=1799999999")])
        try shop.abandonIntent(on: "a", in: 0)
        #expect(try draft(.entries([RowChange(row("a"), next: nil)])).obstacles.count == 1)
        #expect(try draft(.backfill(table.schema, from: row("a"))).obstacles.count == 1)
        #expect(try draft(.expire(table.schema)).own.isEmpty)
    }

    @Test func `only attempts from long ago or from the far future are aborted`() throws {
        let changes = (0..<3).map { RowChange(row("k\($0)"), next: nil) }
        for (id, time) in [0, shop.tables.epoch, 2 * shop.tables.epoch].enumerated() {
            try shop.run(at: CommonTime(time)) { context in
                try Record(time: time, shards: nil).store(as: UInt64(id), in: context)
                try context.intents.add(changes[id], of: Attempt(home: 0, id: UInt64(id)))
            }
        }
        let prepare = Prepare(attempt: attempt, mayWait: true, opening: nil, work: .entries(changes))
        guard case .blocked(let holders, _, areOverdue: true) = try shop.run(prepare.run) else { throw Shop.fault }
        #expect(holders.map(\.id) == [0, 2])
        #expect(try Set(shop.run(Tidy(finished: []).run).holders) == Set(holders) && shop.census()[.record] == 1)
    }

    @Test func `the upkeep gets a limited number of attempts and tables`() throws {
        var unfinished = table
        unfinished.building = [1]
        try shop.run(at: CommonTime(0)) { context in
            for id: UInt64 in 0..<260 {
                try context.intents.add(RowChange(id.packed, next: nil), of: Attempt(home: 0, id: id))
            }
        }
        try fillCatalogue(with: 70, .item, value: unfinished.packed)
        #expect(try shop.run(Tidy(finished: []).run).holders.count == Tidy.attemptLimit)
        #expect(try shop.run { try $0.intents.all(limit: 1).count } == 1)
        #expect(try shop.run(in: .catalogue, LookUp(findsWork: true).run).tables.count == 64)
    }

    @Test func `abandoned drafts are closed while a step has room, and their fences take turns`() throws {
        var limits = GroupLimits()
        limits.programBytes = 4000
        shop.tables.groups[TableGroup.catalogue.name] = IdealGroup(storingWithin: limits)
        try fillCatalogue(with: 20, .draft, value: StoredDraft.open(table, time: 0).packed)
        let answers = try (0..<8).map { try shop.run(in: .catalogue, seed: $0, TidyDrafts(finished: []).run) }
        #expect((1..<16).contains(answers[1].count) && answers[7].count == 16)
        #expect(Set(answers.joined().map(\.version)).count == 20)
    }

    @Test(arguments: [RowKeys.Tag.draft, .item])
    func `a restore is refused beyond the limit of drafts or tables`(tag: RowKeys.Tag) throws {
        try fillCatalogue(with: Table.countLimit, tag)
        let failure = #expect(throws: TableFailure.self) { try shop.restore([], as: "v") }
        guard case .refused(let error) = failure else { throw Shop.fault }
        #expect(error.kind == .limitExceeded)
    }

    @Test func `beyond the limit of sources, one whose table is gone is forgotten`() throws {
        try fillCatalogue(with: 2 * Table.countLimit, .source)
        try shop.restore([])
        #expect(try ["t", "u0"].map { try shop.draft(.findSource(table: $0)) } == [.source(7), .source(nil)])
    }

    @Test func `a table, an index and the receipt of a rejection need room on the disks`() throws {
        func addsData(_ step: some Step) throws -> Bool {
            try shop.run(in: .catalogue) { context in
                _ = try step.run(in: context)
                return context.addsData
            }
        }
        var indexed = table
        indexed.schema.indexes.append(Shop.index)
        #expect(try addsData(ReplaceTable(name: "u", old: nil, new: table)))
        #expect(try addsData(ReplaceTable(name: "t", old: table, new: indexed)))
        #expect(try addsData(RejectEdit(request: name(in: 0), error: Table.tooMany)))
    }

    @Test func `only a step that knows the latest table removes the receipt of another one`() throws {
        try shop.run { try $0.receipts.add([], of: name(in: 1)) }
        let found = try [false, true, false].map { knowsLatest in
            try shop.run { try $0.receipts.receipt(of: name(in: 2), knowsLatestTable: knowsLatest) != nil }
        }
        #expect(found == [true, false, false])
    }

    @Test(arguments: [CommonTime.Agreement.vouched, .unchecked])
    func `a receipt expires by its own time only if that was checked`(agreement: CommonTime.Agreement) throws {
        try shop.run(at: CommonTime(0, agreement)) { try $0.receipts.add([], of: name(in: 1)) }
        #expect(try shop.run { try $0.receipts.receipt(of: name(in: 1)) == nil } == (agreement == .vouched))
    }

    @Test func `receipts go although the clock has gone back`() throws {
        shop.write([put("p=a")], name: .token(content: 1))
        shop.tables.wait(.zero)
        shop.tables.epoch /= 2
        for _ in 0..<2 { shop.tables.wait(.seconds(601)) }
        #expect(try shop.census() == [.item: 1])
    }

    @Test func `large results without items stay in their receipts`() throws {
        shop.write((0..<50).map { put("p=k\($0)") }, name: .token(content: 1))
        _ = shop.tables.perform(
            .change(name: .invocation(isRetry: false)) { $0.settings = ByteBuffer(repeating: 1, count: 200) })
        for group in [TableGroup.shard(0), .catalogue] {
            #expect(try shop.run(in: group) { try $0.rows.count(in: RowKeys.all(.reply)) } == 0)
        }
    }

    @Test func `a later format, and an action without its table, are rejected`() {
        func later(_ value: some Packable) -> ByteBuffer {
            ByteBuffer(bytes: [99] + value.packed.readableBytesView.dropFirst())
        }
        #expect(throws: DecodingFailure.invalid("format")) { try Table(packed: later(table)) }
        #expect(throws: DecodingFailure.invalid("format")) { try StepContext.State(packed: later(StepContext.State())) }
        let work = Work.items([], [Work.Action(table: 0, row: row("a"), change: nil)])
        #expect(throws: DecodingFailure.invalid("table")) { try Work(packed: work.packed) }
    }

    @Test func `tables with work take turns`() throws {
        try shop.run(in: .catalogue) { context in
            for id: UInt64 in 0..<70 {
                var unfinished = table
                unfinished.building = [id]
                try context.rows.set(LookUp.key(of: "u\(id)"), to: unfinished.packed)
            }
        }
        var seen: Set<UInt64> = []
        for seed: UInt64 in 0..<8 {
            let found = try shop.run(in: .catalogue, seed: seed, LookUp(findsWork: true).run)
            seen.formUnion(found.tables.flatMap(\.building))
        }
        #expect(seen.count == 70)
    }
}
