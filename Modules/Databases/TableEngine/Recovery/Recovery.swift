import RowGroups
import StateMachines
import TableItems

/// Makes a group work again that has lost rows. It may end at any point, and can then be repeated.
struct Recovery {
    let group: TableGroup
    let calls: Calls

    func serve(_ work: RecoveryRequest.Work, then next: @escaping Completion<RecoveryReport>) {
        switch work {
        case .search(let start, let consent):
            search(from: start, with: consent) { result in
                guard group == .catalogue, case .success(var report) = result, report.next == nil else {
                    return next(result)
                }
                surveyShards { result in
                    guard let count = result.value(else: next) else { return }
                    report.shardCount = count
                    next(.success(report))
                }
            }
        case .goBack(let draft):
            accept(.earlierState(draft: draft), with: .all) { result in
                guard let report = result.value(else: next) else { return }
                dropOrphans { next($0.map { _ in report }) }
            }
        case .rebuildIndexes:
            mendCatalogue(.gaps([])) { result in
                guard result.value(else: next) != nil else { return }
                surveyShards { result in
                    if let count = result.value(else: next) { mendShards(count: count, then: next) }
                }
            }
        }
    }

    /// Gives up the lost pages of a shard that no table needs, as far as it gets.
    func giveUpUnusedPages(from start: ByteBuffer = ByteBuffer(), then next: @escaping () -> Void) {
        search(from: start, with: .tables([])) { result in
            guard case .success(let report) = result, let rest = report.next else { return next() }
            giveUpUnusedPages(from: rest, then: next)
        }
    }

    private func search(
        from start: ByteBuffer, with consent: RecoveryRequest.Consent, then next: @escaping Completion<RecoveryReport>
    ) {
        calls.send(FindGaps(start: start), to: group) { result in
            guard let found = result.value(else: next) else { return }
            let end: Completion<RecoveryReport> = { result in
                guard var report = result.value(else: next) else { return }
                report.gapCount = found.gaps.count
                report.next = found.next
                guard found.next == nil, consent != .nobody else { return next(.success(report)) }
                dropOrphans { [report] dropped in next(dropped.map { _ in report }) }
            }
            guard !found.gaps.isEmpty else { return end(.success(RecoveryReport())) }
            accept(.gaps(found.gaps), with: consent, then: end)
        }
    }

    /// Tells the catalogue first. So no index is read that may differ from its table, wherever this ends.
    private func accept(
        _ loss: Mend.Loss, with consent: RecoveryRequest.Consent, tries: Int = 8,
        then next: @escaping Completion<RecoveryReport>
    ) {
        guard group != .catalogue else {
            return consent == .all ? mendCatalogue(loss, then: next) : next(.success(RecoveryReport()))
        }
        if case .log = group { return LogRecovery(group: group, calls: calls).accept(loss, with: consent, then: next) }
        admit(loss.ranges, with: consent) { result in
            guard let admission = result.value(else: next) else { return }
            let report = RecoveryReport(tables: admission.tables, isAccepted: admission.version != nil)
            guard let version = admission.version else { return next(.success(report)) }
            calls.send(Mend(loss: loss, version: version, isOfCatalogue: false), to: group) { result in
                guard let isDone = result.value(else: next) else { return }
                if isDone { return next(.success(report)) }
                guard tries > 1 else { return next(.failure(.timeout)) }
                accept(loss, with: consent, tries: tries - 1, then: next)
            }
        }
    }

    private func admit(
        _ ranges: [KeyRange], with consent: RecoveryRequest.Consent, then next: @escaping Completion<AdmitLoss.Answer>
    ) {
        calls.send(
            AdmitLoss(ranges: ranges, consent: consent, leastVersion: calls.latestVersion), to: .catalogue, then: next)
    }

    /// Learns the latest version of any shard, and passes the number of shards that tables have or had. It asks all
    /// that can exist, because a catalogue can lose its sharding with its tables, and then take a narrower one.
    private func surveyShards(then next: @escaping Completion<Int>) {
        gatherAll(Sharding.widest.shards) { (shard, isUsed: @escaping Completion<Bool>) in
            // A shard that refuses a version tells its own.
            calls.send(ListSpaces(), to: .shard(shard), version: 0) { result in
                if case .failure(.outdated) = result { return isUsed(.success(true)) }
                isUsed(result.isLoss ? .success(true) : result.map { !$0.isEmpty })
            }
        } then: { (result: Result<[Bool], Setback>) in
            guard let areUsed = result.value(else: next) else { return }
            var count = 1
            while areUsed[count...].contains(true) { count *= 2 }
            calls.send(FindSharding(), to: .catalogue) { [count] result in
                next(result.isLoss ? .success(count) : result.map { max(count, $0?.count ?? calls.limits.shardCount) })
            }
        }
    }

    /// Gives the catalogue a later version than any shard has, so that its fence ends the tables in all caches.
    private func mendCatalogue(_ loss: Mend.Loss, then next: @escaping Completion<RecoveryReport>) {
        surveyShards { result in
            guard result.value(else: next) != nil else { return }
            let setting = Sharding(count: calls.limits.shardCount)
            let step = Mend(loss: loss, version: calls.latestVersion, isOfCatalogue: true, setting: setting)
            calls.send(step, to: .catalogue) {
                next($0.map { _ in RecoveryReport(isAccepted: true) })
            }
        }
    }

    /// Replaces all indexes, and gives each shard their version.
    private func mendShards(count: Int, then next: @escaping Completion<RecoveryReport>) {
        admit([.all], with: .all) { result in
            guard let admission = result.value(else: next) else { return }
            guard let version = admission.version else { return next(.failure(.malformed)) }
            gatherAll(Array(0..<count)) { (shard, mended: @escaping Completion<Bool>) in
                calls.send(
                    Mend(loss: .gaps([]), version: version, isOfCatalogue: false), to: .shard(shard), then: mended)
            } then: { (result: Result<[Bool], Setback>) in
                next(result.map { _ in RecoveryReport(tables: admission.tables, isAccepted: true) })
            }
        }
    }

    /// Brings the current fence to a shard, and drops the spaces that the catalogue does not know. The shard is asked
    /// first, or the rows of a table that is created meanwhile would be among them.
    private func dropOrphans(then next: @escaping Completion<Done>) {
        if case .log = group { return LogRecovery(group: group, calls: calls).closeOrphans(then: next) }
        guard case .shard(let shard) = group else { return next(.success(Done())) }
        calls.send(ListSpaces(), to: group) { result in
            guard let spaces = result.value(else: next) else { return }
            calls.send(FindOrphans(spaces: spaces), to: .catalogue) { result in
                guard let fence = result.value(else: next) else { return }
                // A cluster without tables gets no rows.
                guard fence.version > 0 || !fence.dropped.isEmpty else { return next(.success(Done())) }
                fence.send(to: shard, through: calls, then: next)
            }
        }
    }
}
