import RowGroups
import StateMachines
import TableItems

/// A node's way to the tables of a standby.
struct StandbyTables {
    private typealias Job = (Excerpt, @escaping Completion<StandbyAnswer>) -> Void

    let catalogue: Catalogue

    private var calls: Calls { catalogue.calls }

    func serve(_ request: StandbyRequest, then reply: @escaping Completion<TableAnswer>) {
        let next: Completion<StandbyAnswer> = { reply($0.map(TableAnswer.standby)) }
        let deadline = calls.now.advanced(by: calls.limits.timeout)
        switch request {
        case .readRecord: read(RowKeys.key(.standby), then: next)
        case .swapRecord(let old, let new): swap(RowKeys.key(.standby), from: old, to: new, then: next)
        case .claim(let archive, nil): read(RowKeys.key(.standby, archive), then: next)
        case .claim(let archive, let claim?): swap(RowKeys.key(.standby, archive), from: nil, to: claim, then: next)
        case .list(let pass):
            calls.send(ListNames(), to: .catalogue, pass: pass) { reply($0.map(TableAnswer.names)) }
        case .draft(let request, let pass):
            Drafts(catalogue: catalogue, pass: pass).serve(request) { reply($0.map(TableAnswer.draft)) }
        case .change(let definition, let changes, let pass):
            let job: Job = { change($0, to: definition, by: changes, at: pass, then: $1) }
            run(job, on: definition.schema.name, at: pass, until: deadline, then: next)
        case .remove(let name, let pass):
            run({ remove($0, at: pass, then: $1) }, on: name, at: pass, until: deadline, then: next)
        case .close:
            close(then: next)
        }
    }

    private func read(_ key: ByteBuffer, then next: @escaping Completion<StandbyAnswer>) {
        calls.send(ReadValues(keys: [key]), to: .catalogue) { result in
            guard let values = result.value(else: next) else { return }
            next(values.count == 1 ? .success(.record(values[0])) : .failure(.malformed))
        }
    }

    private func swap(
        _ key: ByteBuffer, from old: ByteBuffer?, to new: ByteBuffer, then next: @escaping Completion<StandbyAnswer>
    ) {
        calls.send(SwapStandbyRecord(key: key, old: old, new: new), to: .catalogue) {
            next($0.map(StandbyAnswer.record))
        }
    }

    /// Looks a table up for a job, and again if that is outdated. This also raises the catalogue's mark, so that a
    /// late follower cannot replace the table by its draft of an earlier pass.
    private func run(
        _ job: @escaping Job, on name: String, at pass: UInt64, until deadline: Instant,
        then next: @escaping Completion<StandbyAnswer>
    ) {
        calls.send(LookUp(names: [name], leastVersion: calls.latestVersion), to: .catalogue, pass: pass) { found in
            guard let excerpt = found.value(else: next) else { return }
            job(excerpt) { result in
                guard case .failure(.outdated) = result, calls.now < deadline else { return next(result) }
                run(job, on: name, at: pass, until: deadline, then: next)
            }
        }
    }

    private func change(
        _ excerpt: Excerpt, to wanted: Table, by changes: [StandbyRequest.Change], at pass: UInt64,
        then next: @escaping Completion<StandbyAnswer>
    ) {
        guard zip(changes, changes.dropFirst()).allSatisfy({ $0.key.precedes($1.key) }) else {
            return next(.failure(.failed(.refused(.validation("The keys of the changes do not ascend")))))
        }
        guard let table = excerpt.tables.first, !table.isDeleting, table.building.isEmpty,
            table.definition.schema == wanted.definition.schema
        else { return next(.success(.needsLoad)) }
        let replay = ItemReplay(
            of: changes, in: table.schema, version: excerpt.version, pass: pass, through: calls, then: next)
        guard table.settings != wanted.settings else { return replay.run() }
        var changed = table
        changed.settings = wanted.settings
        replace(table, by: changed, at: pass) { result in
            if result.value(else: next) != nil { replay.run() }
        }
    }

    /// Marks the table as deleted. If its rows cannot be dropped now, the upkeep does that.
    private func remove(_ excerpt: Excerpt, at pass: UInt64, then next: @escaping Completion<StandbyAnswer>) {
        guard let table = excerpt.tables.first else { return next(.success(.done)) }
        var deleted = table
        deleted.isDeleting = true
        replace(table, by: deleted, at: pass) { result in
            guard let replaced = result.value(else: next) else { return }
            guard let entry = replaced.tables.first else { return next(.failure(.malformed)) }
            catalogue.complete(entry, at: replaced.version) { _ in next(.success(.done)) }
        }
    }

    private func replace(_ old: Table, by new: Table, at pass: UInt64, then next: @escaping Completion<Excerpt>) {
        calls.send(ReplaceTable(name: old.schema.name, old: old, new: new), to: .catalogue, pass: pass) { result in
            guard let answer = result.value(else: next) else { return }
            guard case .replaced(let excerpt) = answer else { return next(.failure(.outdated)) }
            next(.success(excerpt))
        }
    }

    /// Closes the catalogue first, because no follower can add shards afterwards. A shard that has lost its mark takes
    /// no follower's write, so it does not hold up the promotion.
    private func close(then next: @escaping Completion<StandbyAnswer>) {
        calls.send(FindSharding(), to: .catalogue, pass: StandbyMark.closed) { found in
            guard let sharding = found.value(else: next) else { return }
            gatherEndings(sharding?.shards ?? []) { shard, end in
                calls.send(ReadValues(keys: []), to: .shard(shard), pass: StandbyMark.closed) {
                    end($0.isLoss ? nil : $0.setback)
                }
            } then: { setback in
                if let setback { next(.failure(setback)) } else { next(.success(.done)) }
            }
        }
    }
}
