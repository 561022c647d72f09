import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct VisitTests {
    private let shop = Shop(shards: 2)

    /// Leaves work that needs a step which fails, and returns the groups whose visits then fail until the step works.
    private func failingVisits(without step: StepKind, after work: () -> Void) -> Set<TableGroup> {
        shop.failing = [step]
        work()
        for _ in 0..<2 { shop.tables.wait(.seconds(200)) }
        let failures = shop.tables.failedVisits
        shop.failing = []
        for _ in 0..<2 { shop.tables.wait(.seconds(5)) }
        #expect(failures.values.allSatisfy { $0 == Shop.fault } && shop.tables.failedVisits == [:])
        return Set(failures.keys)
    }

    @Test func `a visit reports that it cannot begin`() {
        #expect(failingVisits(without: .tidy) {} == [.shard(0), .shard(1)])
        for step in [StepKind.lookUp, .tidyDrafts] { #expect(failingVisits(without: step) {} == [.catalogue]) }
    }

    @Test func `a visit reports a transaction that it cannot finish, and an item that it cannot expire`() {
        let write = { _ = shop.write((0..<8).map { put("p=k\($0)") }) }
        #expect(failingVisits(without: .resolve, after: write) == [.shard(0), .shard(1)])
        shop.write([put("p=a t=1800000500")])
        #expect(failingVisits(without: .prepare) {}.count == 1)
    }

    @Test func `a visit reports an index that it cannot build, and a table or a draft that it cannot drop`() {
        let index = IndexSchema(name: "d", key: Shop.index.key, isGlobal: true, projected: nil)
        #expect(failingVisits(without: .prepare) { shop.edit { $0.schema.indexes.append(index) } } == [.catalogue])
        #expect(failingVisits(without: .fence) { shop.edit { $0.isDeleting = true } } == [.catalogue])
        let draft = TableRequest.draft(.begin(Table(TableSchema(name: "u", key: Shop.key, indexes: []))))
        #expect(failingVisits(without: .fence) { _ = shop.tables.perform(draft) } == [.catalogue])
    }
}
