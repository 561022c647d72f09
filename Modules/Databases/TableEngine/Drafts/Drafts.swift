import StateMachines
import TableItems

/// A node's way to the drafts of tables.
struct Drafts {
    private static let gone: TableError = TableError(
        .notFound, "The draft of the table was unused for too long, or was discarded: begin again")
    private static let tooMany: TableError = TableError(
        .limitExceeded, "Too many restores are in progress, or were interrupted: try again later")

    let catalogue: Catalogue
    /// The pass of a standby's follower, if the drafts are its own.
    var pass: UInt64?

    var calls: Calls { catalogue.calls }

    func serve(_ request: DraftRequest, then next: @escaping Completion<DraftAnswer>) {
        switch request {
        case .findSource(let table):
            calls.send(FindSource(table: table), to: .catalogue) { next($0.map { .source($0) }) }
        case .begin(let definition):
            var table: Table = definition.withIDs(from: &calls.generator)
            table.schema.stream = nil
            table.schema.sharding = Sharding(count: calls.limits.shardCount)
            let name: DraftName = DraftName(table: table.schema.name, id: table.schema.id)
            send(.begin(table), of: name) { result in
                guard let excerpt = result.value(else: next) else { return }
                next(excerpt.tables.isEmpty ? .failure(.failed(.refused(Self.tooMany))) : .success(.begun(name)))
            }
        case .loadPacked(let name, let items):
            DraftLoad(of: items, into: name, among: self, then: next).run()
        case .install(let name, let itemCount, let source, let consent):
            install(name, itemCount: itemCount, source: source, then: next) { (old) throws(TableError) in
                if let old { try consent(old) }
            }
        case .installOver(let placeholder, let name, let itemCount):
            install(name, itemCount: itemCount, source: placeholder, then: next) { (old) throws(TableError) in
                guard old?.schema.id == placeholder else { throw TableError(.inUse, "The restore was cancelled") }
            }
        case .discard(let name):
            send(.discard, of: name) { next($0.map { _ in .done }) }
        }
    }

    /// Keeps a draft open, and passes it with a version of the catalogue at which it was.
    func renew(_ name: DraftName, then next: @escaping Completion<(table: Table, version: Int)>) {
        send(.renew, of: name) { result in
            guard let excerpt = result.value(else: next) else { return }
            guard let table = excerpt.tables.first else { return next(.failure(.failed(.refused(Self.gone)))) }
            next(.success((table, excerpt.version)))
        }
    }

    /// Passes the sharding of a draft, which may be closed by now.
    func findSharding(then next: @escaping Completion<Sharding>) {
        calls.send(FindSharding(), to: .catalogue) { next($0.map { $0 ?? .standard }) }
    }

    /// Removes the rows that closed and abandoned drafts have left, for as long as that makes progress.
    func tidy(after finished: [Fence] = [], then next: @escaping Ending) {
        calls.send(TidyDrafts(finished: finished), to: .catalogue) { result in
            guard case .success(let fences) = result else { return next(result.setback) }
            gather(fences) {
                spread($0, then: $1)
            } then: { (results: [Result<[Done], Setback>]) in
                let finished = zip(fences, results).filter { $0.1.setback == nil }.map(\.0)
                if finished.isEmpty { next(results.first?.setback) } else { tidy(after: finished, then: next) }
            }
        }
    }

    private func install(
        _ name: DraftName, itemCount: Int, source: UInt64, then next: @escaping Completion<DraftAnswer>,
        consent: @escaping (Table?) throws(TableError) -> Void
    ) {
        DraftInstallation(
            name: name, itemCount: itemCount, source: source, consent: consent, drafts: self,
            deadline: calls.now.advanced(by: calls.limits.timeout), completion: next
        ).run()
    }

    private func spread(_ fence: Fence, then next: @escaping Completion<[Done]>) {
        findSharding { result in
            guard let sharding = result.value(else: next) else { return }
            fence.spreadDespiteLoss(over: sharding, through: calls, then: next)
        }
    }

    private func send(_ change: ChangeDraft.Change, of name: DraftName, then next: @escaping Completion<Excerpt>) {
        calls.send(
            ChangeDraft(name: name, change: change, leastVersion: calls.latestVersion), to: .catalogue, pass: pass,
            then: next)
    }
}
