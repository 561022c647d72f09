import RowGroups
import StateMachines
import TableItems

/// Finishes what dead coordinators have left, and deletes what has expired. No result depends on when it does so.
///
/// A part of a visit that fails does not stop the others. The visit ends with the first setback.
struct Visits {
    /// The batches of expired items of one table and shard, after which the other work of that shard has its turn.
    private static let batchLimit: Int = 64

    let catalogue: Catalogue
    private let outboxes: OutboxUpkeep = OutboxUpkeep()
    private let triggers: TriggerSurvey = TriggerSurvey()

    private var calls: Calls { catalogue.calls }

    func visit(_ group: TableGroup, then next: @escaping (VisitResult) -> Void) {
        var wait: Duration?
        func end(with setback: Setback?) { next(setback.map { .failure($0.cause) } ?? .success(wait)) }
        switch group {
        case .catalogue:
            forEachTable(of: LookUp(findsWork: true), catalogue.complete) { setback in
                Drafts(catalogue: catalogue).tidy { other in
                    StreamClosing(table: nil, calls: calls).run { end(with: setback ?? other ?? $0) }
                }
            }
        case .shard(let shard):
            tidy(shard, ifBehind: { wait = .zero }, then: end)
        case .log:
            triggers.begin(in: group, through: calls)
            calls.send(TidyLogs(), to: group) { next($0.map { $0 ? .zero : nil }.mapError(\.cause)) }
        }
    }

    /// Calls `ifBehind` if it leaves expired items to the next visit.
    private func tidy(_ shard: Int, ifBehind: @escaping () -> Void, then next: @escaping Ending) {
        calls.send(Tidy(finished: calls.takeFinished(in: shard)), to: .shard(shard)) { result in
            guard case .success(let found) = result else { return next(result.setback) }
            let stall = outboxes.empty(found.outboxes, in: shard, through: calls)
            // Intents and records name their shards, so any sharding will do.
            let errand: Errand = Errand(calls, version: calls.latestVersion, sharding: .standard)
            // Each attempt by itself, so that one with a shard that is down does not hold up the others.
            gatherAll(found.holders) {
                errand.settle([$0], in: shard, isImpatient: true, then: $1)
            } then: { settled in
                gatherEndings(Array(zip(found.committed, found.shards))) {
                    errand.finish(Attempt(home: shard, id: $0.0), in: $0.1, then: $1)
                } then: { setback in
                    if setback == nil, found.committed.count == Tidy.attemptLimit {
                        return tidy(shard, ifBehind: ifBehind, then: next)
                    }
                    expire(found.expiring, in: shard, ifBehind: ifBehind) { expiry in
                        next(settled.setback ?? setback ?? expiry ?? stall.map { .failed(.notApplied($0)) })
                    }
                }
            }
        }
    }

    private func expire(_ spaces: [UInt64], in shard: Int, ifBehind: @escaping () -> Void, then next: @escaping Ending)
    {
        guard !spaces.isEmpty else { return next(nil) }
        forEachTable(of: catalogue.search(for: spaces)) { table, version, next in
            expire(table.schema, at: version, in: shard, batches: Self.batchLimit) { result in
                if case .success(true) = result { ifBehind() }
                next(result.setback)
            }
        } then: {
            next($0)
        }
    }

    private func expire(
        _ schema: TableSchema, at version: Int, in shard: Int, batches: Int, then next: @escaping Completion<Bool>
    ) {
        Transaction.run(.expire(schema), in: shard, for: Errand(calls, version: version, sharding: schema.sharding)) {
            (result: Result<Bool, Setback>) in
            guard case .success(true) = result, batches > 1 else { return next(result) }
            expire(schema, at: version, in: shard, batches: batches - 1, then: next)
        }
    }

    private func forEachTable(
        of step: LookUp, _ work: @escaping (Table, _ version: Int, @escaping Ending) -> Void,
        then next: @escaping Ending
    ) {
        catalogue.lookUp(step) { result in
            guard case .success(let excerpt) = result else { return next(result.setback) }
            gatherEndings(excerpt.tables, each: { work($0, excerpt.version, $1) }, then: next)
        }
    }
}
