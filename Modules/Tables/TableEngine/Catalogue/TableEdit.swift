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
        self.request = request?.scoped(to: .catalogue, if: catalogue.calls.capabilities.countsAttempts)
        deadline = catalogue.calls.now.advanced(by: catalogue.calls.limits.timeout)
    }

    func run() {
        guard catalogue.calls.now < deadline else { return completion(.failure(.timeout)) }
        catalogue.lookUp(LookUp(names: [name])) { result in
            guard let excerpt = result.value(else: completion) else { return }
            let old: Table? = excerpt.tables.first
            do throws(TableError) {
                let new = try change(old).withIDs(from: &catalogue.calls.generator)
                if let refusal = catalogue.calls.capabilities.streamRefusal,
                    new.schema.stream?.id != old?.schema.stream?.id
                {
                    throw .validation("The table cannot have a stream yet. \(refusal)")
                }
                if old == nil { create(new, at: excerpt.version) } else { replace(old, by: new) }
            } catch {
                reject(with: error)
            }
        }
    }

    /// Proposes the node's sharding. If a member could not read that, any table but the first does without it.
    private func create(_ table: Table, at version: Int) {
        var proposal = table
        proposal.schema.sharding = Sharding(count: catalogue.calls.limits.shardCount)
        guard let refusal = catalogue.calls.capabilities.shardingRefusal, proposal.schema.sharding != .standard else {
            return replace(nil, by: proposal)
        }
        // That member may run the catalogue, and does not know `FindSharding`.
        catalogue.calls.send(ListNames(), to: .catalogue) { [count = proposal.shardCount] result in
            guard let names = result.value(else: completion) else { return }
            guard version == 0, names.isEmpty else { return replace(nil, by: table) }
            reject(with: .validation("The first table cannot be created with --table-shards \(count) yet. \(refusal)"))
        }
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
        guard let request, request.isRetry || request.scope != nil else { return end(with: .rejected(error)) }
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
