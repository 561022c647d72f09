import StateMachines
import TableItems

/// Finishes what dead coordinators have left, and deletes what has expired. No result depends on when it does so.
final class Upkeep {
    /// The batches of expired items of one table and shard, after which the other work of that shard has its turn.
    private static let batchLimit: Int = 64

    private let catalogue: Catalogue
    /// The groups whose visits are in progress. Never iterated.
    private var visited: Set<TableGroup> = []

    init(_ catalogue: Catalogue) {
        self.catalogue = catalogue
    }

    private var calls: Calls { catalogue.calls }

    func visit(_ group: TableGroup) {
        guard visited.insert(group).inserted else { return }
        switch group {
        case .catalogue:
            forEachTable(of: LookUp(findsWork: true), catalogue.complete) { [self] in
                Drafts(catalogue: catalogue).tidy { self.visited.remove(group) }
            }
        case .shard(let shard):
            tidy(shard) { self.visited.remove(group) }
        }
    }

    private func tidy(_ shard: Int, then next: @escaping () -> Void) {
        calls.send(Tidy(finished: calls.takeFinished(in: shard)), to: .shard(shard)) { [self] result in
            guard case .success(let found) = result else { return next() }
            let errand: Errand = Errand(calls, version: calls.latestVersion)
            // Each attempt by itself, so that one with a shard that is down does not hold up the others.
            gather(found.holders) {
                errand.settle([$0], in: shard, isImpatient: true, then: $1)
            } then: { [self] _ in
                gather(Array(zip(found.committed, found.shards))) {
                    errand.finish(Attempt(home: shard, id: $0.0), in: $0.1, then: $1)
                } then: { [self] areFinished in
                    if areFinished.count(where: \.self) == Tidy.attemptLimit { return tidy(shard, then: next) }
                    expire(found.expiring, in: shard, then: next)
                }
            }
        }
    }

    private func expire(_ spaces: [UInt64], in shard: Int, then next: @escaping () -> Void) {
        guard !spaces.isEmpty else { return next() }
        forEachTable(of: LookUp(spaces: spaces)) { table, version, next in
            self.expire(table.schema, at: version, in: shard, batches: Self.batchLimit, then: next)
        } then: {
            next()
        }
    }

    private func expire(
        _ schema: TableSchema, at version: Int, in shard: Int, batches: Int, then next: @escaping () -> Void
    ) {
        Transaction.run(.expire(schema), in: shard, for: Errand(calls, version: version)) {
            (result: Result<Bool, Setback>) in
            guard case .success(true) = result, batches > 1 else { return next() }
            self.expire(schema, at: version, in: shard, batches: batches - 1, then: next)
        }
    }

    private func forEachTable(
        of step: LookUp, _ work: @escaping (Table, _ version: Int, @escaping () -> Void) -> Void,
        then next: @escaping () -> Void
    ) {
        catalogue.lookUp(step) { result in
            guard case .success(let excerpt) = result else { return next() }
            gather(excerpt.tables) { table, next in
                work(table, excerpt.version) { next(()) }
            } then: { (_: [Void]) in
                next()
            }
        }
    }
}
