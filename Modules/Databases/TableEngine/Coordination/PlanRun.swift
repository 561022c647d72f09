import RowGroups
import StateMachines
import TableItems

/// Performs the operations of a plan. Those that meet a later version of the catalogue are planned again.
final class PlanRun {
    private let names: [String]
    private let needsAll: Bool
    private let plan: TableRequest.Plan
    private let catalogue: Catalogue
    private let deadline: Instant
    private let completion: (TableOutcome) -> Void
    private var tables: [Table] = []
    private var results: [Result<OperationResult, TableFailure>?] = []
    /// The account of a batch of reads, whose items stay until it ends. Any other operation has its own.
    private var batch: OutputBudget.Account?

    init(
        _ plan: @escaping TableRequest.Plan, on names: [String], needsAll: Bool = true, in catalogue: Catalogue,
        then next: @escaping (TableOutcome) -> Void
    ) {
        (self.plan, self.names, self.catalogue, completion) = (plan, names, catalogue, next)
        self.needsAll = needsAll
        deadline = catalogue.calls.now.advanced(by: catalogue.calls.limits.timeout)
    }

    func run() {
        guard let excerpt = catalogue.cached(names), let operations = try? plan(excerpt.tables),
            !operations.contains(where: \.isRefusal)
        else { return lookUp() }
        perform(operations, on: excerpt)
    }

    private func lookUp() {
        catalogue.open(names) { [self] result in
            do throws(TableFailure) {
                let found: Excerpt = try result.mapError(\.failure).get()
                let excerpt = Excerpt(version: found.version, tables: found.tables.filter(\.hasItems))
                let present: [String] = excerpt.tables.map(\.schema.name)
                if needsAll, let name = names.first(where: { !present.contains($0) }) { throw .notFound(table: name) }
                do throws(TableError) { perform(try plan(excerpt.tables), on: excerpt) } catch { throw .refused(error) }
            } catch {
                end(otherwise: error)
            }
        }
    }

    private func perform(_ operations: [TableOperation], on excerpt: Excerpt) {
        if results.isEmpty { results = Array(repeating: nil, count: operations.count) }
        precondition(
            results.count == operations.count, "a plan had \(results.count) operations, and now \(operations.count)")
        tables = excerpt.tables
        guard let sharding = catalogue.sharding(of: tables) else { return end(otherwise: Catalogue.mixedShardings) }
        var errand: Errand = Errand(catalogue.calls, version: excerpt.version, sharding: sharding, deadline: deadline)
        let outputs = catalogue.calls.outputs
        let limits = catalogue.calls.limits
        var open: [Int] = results.indices.filter { results[$0] == nil }
        if batch == nil, operations.count > 1, operations.contains(where: \.isGet) {
            batch = outputs.open()
            // A shard loads an item even to refuse it. So begin with those that would fill the batch if they are large.
            if catalogue.calls.now < outputs.waryUntil {
                open = Array(open.prefix(limits.callBytes / limits.largeOutputBytes + 2))
            }
        }
        if let batch {
            errand.width = open.count
            errand.veto = { [limit = limits.callBytes] in batch.received >= limit ? .noRoom : nil }
        }
        gather(open) { (place, next: @escaping Completion<OperationResult>) in
            let account = batch ?? outputs.open()
            errand.account = account
            perform(operations[place], for: errand) { [batch] result in
                if batch == nil { outputs.close(account) }
                next(result)
            }
        } then: { [self, errand, open] answers in
            for (place, answer) in zip(open, answers) {
                if case .failure(.outdated) = answer { continue }
                results[place] = answer.mapError(\.failure)
            }
            if errand.isLate || results.allSatisfy({ $0 != nil }) {
                end(otherwise: Setback.timeout.failure)
            } else {
                run()
            }
        }
    }

    private func perform(
        _ operation: TableOperation, for errand: Errand, then next: @escaping Completion<OperationResult>
    ) {
        switch operation {
        case .get(let items):
            ItemsRead(items: items, tables: tables, errand: errand).run { next($0.map { .items($0) }) }
        case .refuse(let error): next(.failure(.failed(.refused(error))))
        case .page(let request):
            PageRead(request, of: tables[request.table].schema, for: errand, then: next).run()
        case .write(let actions, let name):
            errand.calls.lines.run(
                WritePlan(actions.map { ($0.item, $0.change) }, on: tables, name: name, for: errand), for: errand
            ) { result in
                guard let (results, isRepetition) = result.mapError(self.namingIndexes).value(else: next) else {
                    return
                }
                let reports: [ByteBuffer] = results.compactMap(\.report)
                next(
                    .success(
                        reports.count == results.count
                            ? .written(reports: reports, isRepetition: isRepetition) : .rejected(results.map(\.error))))
            }
        }
    }

    /// Explains why a write is too large although its items are not.
    private func namingIndexes(in setback: Setback) -> Setback {
        guard case .failed(.notApplied(let failure)) = setback, failure.kind == .tooLarge else { return setback }
        let indexes = tables.flatMap(\.schema.indexes).map(\.name).joined(separator: ", ")
        guard !indexes.isEmpty else { return setback }
        let reason =
            "with the indexes \(indexes), \(failure.reason): write fewer items at once, or project fewer attributes"
        return .failed(.notApplied(GroupFailure(.tooLarge, reason)))
    }

    /// Ends with a failure for each operation that has no result, or for the whole request if none has one.
    private func end(otherwise failure: TableFailure) {
        if let batch { catalogue.calls.outputs.close(batch) }
        guard results.contains(where: { $0 != nil }) else { return completion(.failure(failure)) }
        completion(.success(.performed(tables, results.map { $0 ?? .failure(failure) })))
    }
}
