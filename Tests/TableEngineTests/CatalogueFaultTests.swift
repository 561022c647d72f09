import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct CatalogueFaultTests {
    let node = FaultyNode()
    let addIndex = TableRequest.change { $0.schema.indexes.append(Shop.index) }
    var shop: Shop { node.shop }

    func deletion(isRetry: Bool) -> TableRequest {
        .change(name: .invocation(isRetry: isRetry)) { $0.isDeleting = true }
    }

    @Test func `an edit, a load and an installation begin again after each change, until their time is over`() throws {
        let draft = try shop.fill([])
        let requests: [(TableRequest, StepKind)] = [
            (addIndex, .replaceTable), (.draft(.load(draft, [item("p=a")])), .load),
            (.draft(.install(draft, itemCount: 0, source: 0) { _ in }), .installDraft),
        ]
        for (request, kind) in requests {
            let result = try node.perform(request, at: kind) { _ in
                shop.edit { $0.schema.indexes = [Shop.index] }
                node.pass(seconds: 4)
                return nil
            }
            #expect(result == "notApplied" && node.sent(kind).count == 2, "\(kind)")
        }
    }

    @Test func `a retry completes a deletion, and a late first try gets its reply`() throws {
        try node.perform(deletion(isRetry: true), at: .fence) { _ in .lost }
        #expect(try node.perform(.get(["a"])) == "notFound")
        #expect(try node.perform(deletion(isRetry: true)) == "table" && shop.rows(of: .catalogue).count == 3)
        #expect(try node.perform(deletion(isRetry: false), at: .rejectEdit) { _ in .lost } == "notApplied")
        #expect(try node.perform(deletion(isRetry: false)) == "table")
    }

    @Test func `a damaged space does not keep the others from being dropped`() throws {
        shop.write([put("p=a c=red t=1900000000")])
        try shop.abandonIntent(on: "a", in: 2)
        let damaged = try shop.table().schema.indexes[0].id
        let result = try node.perform(deletion(isRetry: false), at: .fence) {
            try Fence(packed: $0.body).dropped.contains(damaged) ? .refused(.damaged) : nil
        }
        #expect(try result == "table" && shop.census() == [.item: 1, .record: 1])
    }

    @Test func `sizes are left out if they do not fit the table`() throws {
        let request = TableRequest.measuring(.describe("t", withSizes: false))
        #expect(try node.perform(request) == "sizes")
        #expect(try node.perform(request, at: .measureWithReceipts) { _ in .answer([TableSize]()) } == "table")
        let result = try node.perform(request, at: .lookUp) { _ in
            shop.edit { $0.schema.indexes = [Shop.index] }
            return nil
        }
        #expect(result == "table")
    }

    @Test func `a slow backfill saves its progress, and a node resumes it once`() throws {
        try node.perform(addIndex, at: .prepare) { step in
            node.pass(seconds: 1)
            return step.number == 3 ? .lost : nil
        }
        #expect(try shop.table().progress == 0.5)
        try node.perform(.change { _ in }, .change { _ in })
        #expect(try node.sent(.prepare).count == 2 && shop.table().building == [])
    }

    @Test func `a backfill stops if the catalogue is behind a shard`() throws {
        try node.perform(addIndex, at: .prepare) { _ in .answer(99, as: .laterVersion) }
        #expect(node.sent(.prepare).count == 1)
    }

    @Test func `a write raises the version of a shard that the fence has missed`() throws {
        try node.perform(addIndex, at: .fence) { _ in .lost }
        try node.perform(.write([put("p=a")]))
        #expect(try shop.run(in: .shard(2)) { $0.state.version } == 1)
    }

    @Test func `requests for an arriving table share one fence`() throws {
        shop.failing = [.fence]
        #expect(throws: TableFailure.self) { try shop.restore([]) }
        #expect(try node.perform(.get(["a"]), .get(["b"])) == "items items" && node.sent(.fence).count == 4)
    }

    @Test func `a restore works after the catalogue has gone back`() throws {
        try shop.run(in: .shard(2)) { try $0.raiseVersion(to: 9) }
        #expect(try node.perform(.draft(.load(shop.fill([]), [item("p=a")]))) == "draft")
    }

    @Test func `a draft needs no consent to replace a table that is being deleted`() throws {
        try node.perform(deletion(isRetry: false), at: .fence) { _ in .lost }
        let refusal: DraftRequest.Consent = { _ throws(TableError) in throw .validation("no") }
        #expect(try shop.draft(.install(shop.fill([]), itemCount: 0, source: 0, refusal)) == .done)
    }

    @Test(arguments: [GroupOutcome.lost, .answer(0)])
    func `a load fails if a step is lost or makes no progress`(outcome: GroupOutcome) throws {
        #expect(try node.perform(.draft(.load(shop.fill([]), [item("p=a")])), at: .load) { _ in outcome } == "unknown")
    }

    @Test func `a load goes in slices, each with its own time, and in steps of about a page`() throws {
        let node = FaultyNode(shards: 1)
        let load = DraftRequest.load(try node.shop.fill([]), (0..<6).map { largeItem("p=k\($0)") })
        let result = try node.perform(.draft(load), at: .load) { step in
            node.pass(seconds: 5)
            return step.number == 3 ? .answer(0, as: .laterVersion) : nil
        }
        #expect(result == "draft" && node.sent(.load).map { $0.body.readableBytes / 400_000 } == [3, 1, 2, 2])
    }

    @Test func `a visit ends although items keep expiring, and asks for the next one at once`() throws {
        shop.write([put("p=a t=1799999999")])
        try node.handle([.visitIsDue(.shard(2))], at: .prepare) { _ in
            .answer(Prepare.Answer.ended([.done(report: true.packed)]))
        }
        #expect(node.sent(.prepare).count == 64)
        #expect(node.lastVisit == .success(.zero))
    }

    @Test func `expiry reads the whole catalogue only for a table that it does not know`() throws {
        func searches() throws -> Int {
            shop.write([put("p=a t=1799999999")])
            try node.handle([.visitIsDue(.shard(2))])
            #expect(try shop.get(["a"]) == [nil] && node.lastVisit == .success(nil))
            return try node.sent(.lookUp).count { try !LookUp(packed: $0.body).spaces.isEmpty }
        }
        #expect(try [searches(), searches()] == [1, 0])
        shop.edit { $0.isDeleting = true }
        shop.create()
        #expect(try [searches(), searches()] == [1, 0])
    }

    @Test func `a visit finishes many old records in several steps`() throws {
        try shop.run { for id: UInt64 in 0..<300 { try Record(time: 0, shards: []).store(as: id, in: $0) } }
        try node.handle([.visitIsDue(.shard(0))])
        #expect(node.lastVisit == .success(nil))
        #expect(try shop.census() == [.record: 300 - Tidy.attemptLimit])
    }
}
