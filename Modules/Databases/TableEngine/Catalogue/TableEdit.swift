import StateMachines
import TableItems

/// Changes a table for a client, and answers once the shards have been told, or the upkeep has to do that.
struct TableEdit {
    private let name: String
    private let change: TableRequest.Edit
    private let request: RequestName?
    private let catalogue: Catalogue
    private let deadline: Instant
    private let completion: Completion<TableAnswer>

    init(
        of name: String, by change: @escaping TableRequest.Edit, as request: RequestName?, in catalogue: Catalogue,
        then next: @escaping Completion<TableAnswer>
    ) {
        (self.name, self.change, self.catalogue, completion) = (name, change, catalogue, next)
        self.request = request?.scoped(to: .catalogue)
        deadline = catalogue.calls.now.advanced(by: catalogue.calls.limits.timeout)
    }

    func run() {
        guard catalogue.calls.now < deadline else { return completion(.failure(.timeout)) }
        catalogue.lookUp(LookUp(names: [name])) { result in
            guard let excerpt = result.value(else: completion) else { return }
            let old: Table? = excerpt.tables.first
            do throws(TableError) {
                let new = try change(old).withIDs(from: &catalogue.calls.generator)
                if old == nil { create(new) } else { replace(old, by: new) }
            } catch {
                reject(with: error)
            }
        }
    }

    /// Proposes the node's sharding.
    private func create(_ table: Table) {
        var proposal = table
        proposal.schema.sharding = Sharding(count: catalogue.calls.limits.shardCount)
        replace(nil, by: proposal)
    }

    private func replace(_ old: Table?, by new: Table) {
        let step: ReplaceTable = ReplaceTable(
            name: name, old: old, new: old?.isDeleting == true ? old : new, request: request)
        catalogue.calls.send(step, to: .catalogue, table: name) { result in
            switch result.value(else: completion) {
            case .replaced(let excerpt):
                guard let table = excerpt.tables.first else { return completion(.failure(.malformed)) }
                catalogue.remember(excerpt)
                catalogue.complete(table, at: excerpt.version) { setback in
                    let reply: Ending = { _ in completion(.success(.table(table, sizes: nil))) }
                    guard setback == nil, old?.openStream != nil, table.openStream == nil else { return reply(nil) }
                    StreamClosing(table: name, calls: catalogue.calls).run(then: reply)
                }
            case .outdated: run()
            case .tooManyTables: reject(with: Table.tooMany)
            case .repeated(let receipt): end(with: receipt.results.first)
            case nil: break
            }
        }
    }

    /// A try may have been rejected only because another one was applied.
    private func reject(with error: TableError) {
        guard let request else { return end(with: .rejected(error)) }
        catalogue.calls.send(RejectEdit(request: request, error: error), to: .catalogue, table: name) { result in
            guard let receipt = result.mapError(\.withoutEffect).value(else: completion) else { return }
            end(with: receipt?.results.first ?? .rejected(error))
        }
    }

    private func end(with result: ActionResult?) {
        if let error = result?.error { return completion(.failure(.failed(.refused(error)))) }
        guard let report = result?.report, let table = try? Table(packed: report) else {
            return completion(.failure(.malformed))
        }
        // The first try may not have told the shards.
        catalogue.lookUp(LookUp(names: [name])) { result in
            let reply: () -> Void = { completion(.success(.table(table, sizes: nil))) }
            guard case .success(let excerpt) = result, let current = excerpt.tables.first else { return reply() }
            catalogue.complete(current, at: excerpt.version) { _ in reply() }
        }
    }
}
