import ClusterArchive
import GroupSnapshots
import StateMachines
import TableEngine

/// Brings one part of a point into a standby. A part without changes costs no request.
struct PartCopy {
    typealias Visit = ([ChangedRow], @escaping FollowCompletion<Void>) -> Void

    let reader: PartReader
    let plan: PointPlan
    let label: ArchiveLabel
    let link: StandbyLink

    var pass: Int { plan.pass }
    var isLoad: Bool { reader.selection.changesAfter == nil }

    /// Copies the part from its start.
    func run(then next: @escaping FollowCompletion<Void>) {
        reader.rewind()
        switch reader.part.id {
        case .tokens: copyTokens(then: next)
        case .keys: KeyCopy(self).run(then: next)
        case .database(let number) where isLoad: loadDatabase(number, then: next)
        case .database(let number): writeDatabase(number, draft: nil, then: next)
        case .table where isLoad: loadTable(then: next)
        case .table: changeTable(then: next)
        }
    }

    /// Passes on the rows in batches that fit a request, and are not empty.
    func forEachBatch(
        from unsent: ArraySlice<ChangedRow> = [], then next: @escaping FollowCompletion<Void>, _ visit: @escaping Visit
    ) {
        guard !unsent.isEmpty else {
            return reader.read { result in
                guard let rows = result.followed.value(else: next) else { return }
                if rows.isEmpty { next(.success(())) } else { forEachBatch(from: rows[...], then: next, visit) }
            }
        }
        let limits = link.limits.requests
        var rest = unsent
        var batch: [ChangedRow] = []
        var byteCount = 0
        while batch.count < limits.loadItems, byteCount < limits.loadBytes, let row = rest.popFirst() {
            batch.append(row)
            byteCount += row.footprint
        }
        let pause: Duration = limits.bytesPerSecond.map { .seconds(byteCount) / $0 } ?? .zero
        let sent = onSuccess(else: next) { [rest] in
            link.scheduler.after(pause) { forEachBatch(from: rest, then: next, visit) }
        }
        visit(batch, sent)
    }

    private func copyTokens(then next: @escaping FollowCompletion<Void>) {
        forEachBatch(then: next) { rows, done in
            if let row = rows[0].value { link.addTokens(row, then: done) } else { done(.success(())) }
        }
    }

    private func writeDatabase(_ number: Int, draft: UInt64?, then next: @escaping FollowCompletion<Void>) {
        forEachBatch(then: next) { link.perform(.database(number, .write($0, draft: draft)), at: pass, then: $1) }
    }

    private func loadDatabase(_ number: Int, then next: @escaping FollowCompletion<Void>) {
        link.ask(.follow(.database(number, .begin), pass: pass), for: \.asDraft) { result in
            guard let begun = result.value(else: next) else { return }
            guard let draft = begun else { return next(.success(())) }
            // Even a success leaves the draft if another follower has installed its own first.
            let discard = ApplyRequest.follow(.database(number, .discard(draft: draft)), pass: pass)
            let ended: FollowCompletion<Void> = { outcome in link.port.apply(discard, at: nil) { _ in next(outcome) } }
            let filled = onSuccess(else: ended) {
                link.perform(.database(number, .install(draft: draft)), at: pass, then: ended)
            }
            writeDatabase(number, draft: draft, then: filled)
        }
    }

    private var definition: Result<Table, FollowFailure> {
        do throws(ArchiveFailure) { return .success(try reader.part.table()) } catch {
            return .failure(.archive(error))
        }
    }

    private func changeTable(then next: @escaping FollowCompletion<Void>) {
        let change: Visit = { rows, done in
            guard let table = definition.value(else: done) else { return }
            link.perform(.changeTable(table, rows), at: pass, then: done)
        }
        guard plan.isRedefined(reader.part) else { return forEachBatch(then: next, change) }
        change([], onSuccess(else: next) { forEachBatch(then: next, change) })
    }

    private func loadTable(then next: @escaping FollowCompletion<Void>) {
        let source = label.source(of: reader.part.id, at: plan.target)
        link.ask(.follow(.draft(.findSource(table: reader.part.name)), pass: pass), for: \.asSource) { result in
            guard let installed = result.value(else: next), let table = definition.value(else: next) else { return }
            guard installed != source else { return next(.success(())) }
            let load = TableLoad(
                table, from: reader, source: source, replacing: nil, scheduler: link.scheduler,
                limits: link.limits.requests
            ) { link.port.apply(.follow(.draft($0), pass: pass), at: nil, then: $1) }
            load.run { outcome in
                switch outcome {
                case .success: next(.success(()))
                case .failure(.archive(let failure)): next(.failure(.archive(failure)))
                case .failure(.cluster(let failure)): next(.failure(.cluster(failure)))
                case .failure(.cancelled): preconditionFailure("the load of \(reader.part.title) was not cancelled")
                }
            }
        }
    }
}
