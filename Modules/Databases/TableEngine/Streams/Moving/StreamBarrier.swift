import PlantedBugs
import StateMachines
import TableItems

/// Waits at all shards for the writes that precede the start of a stream, an iterator at its end, or its closing.
struct StreamBarrier {
    let stream: UInt64
    let sharding: Sharding
    let calls: Calls

    private var notes: KeyRange { RowKeys.all(.note, in: stream) }

    /// Waits for the transactions on a table, after its fence. They may not know of the stream.
    func settleWriters(of table: UInt64, then next: @escaping Completion<[UInt64]>) {
        guard !PlantedBug.enablingSkipsIntents.isPlanted else { return next(.success([])) }
        let survey = SurveyOutbox(stream: stream, rows: RowKeys.all(.item, in: table))
        gatherAll(sharding.shards, each: { settle(survey, in: $0, holders: .all, then: $1) }, then: next)
    }

    /// Brings the notes of all writes that have committed into the log.
    func flush(then next: @escaping Completion<[UInt64]>) {
        flush(
            SurveyOutbox(stream: stream, rows: notes),
            holders: PlantedBug.latestSkipsIntents.isPlanted ? .none : .decided,
            moves: !PlantedBug.latestSkipsOutboxes.isPlanted, then: next)
    }

    /// Shuts out the writers before a version, brings all notes into the log, and closes it. Passes the shards
    /// whose outboxes remain because of lost pages.
    func close(at version: Int, then next: @escaping Completion<[Int]>) {
        let survey = SurveyOutbox(
            stream: stream, rows: notes, version: PlantedBug.closingSkipsFence.isPlanted ? 0 : version)
        flush(
            survey, holders: PlantedBug.closingSkipsIntents.isPlanted ? .none : .all,
            moves: !PlantedBug.closingSkipsOutboxes.isPlanted
        ) { result in
            guard result.value(else: next) != nil else { return }
            calls.send(ChangeLog(stream: stream, change: .close), to: .home(ofStream: stream)) { result in
                if result.value(else: next) != nil { dropOutboxes(then: next) }
            }
        }
    }

    /// Asks all shards, because notes can outlast the row of their outbox if that is lost.
    private func dropOutboxes(then next: @escaping Completion<[Int]>) {
        gatherAll(sharding.shards) { (shard, damaged: @escaping Completion<[Int]>) in
            calls.send(DropOutbox(stream: stream), to: .shard(shard)) { result in
                damaged(result.isLoss ? .success([shard]) : result.map { _ in [] })
            }
        } then: { (result: Result<[[Int]], Setback>) in
            next(result.map { Array($0.joined()) })
        }
    }

    /// The attempts whose intents have to be resolved.
    private enum Holders {
        case none, decided, all
    }

    /// Passes the end of each survey. The outbox of a broken stream gives what it can.
    private func flush(_ survey: SurveyOutbox, holders: Holders, moves: Bool, then next: @escaping Completion<[UInt64]>)
    {
        func flush(_ shard: Int, then next: @escaping Completion<UInt64>) {
            settle(survey, in: shard, holders: holders) { result in
                guard case .success(let end) = result, moves else { return next(result) }
                Drain(stream: stream, shard: shard, calls: calls).move(before: end) { next($0.map { _ in end }) }
            }
        }
        gatherAll(sharding.shards, each: flush, then: next)
    }

    /// Resolves the intents that a survey finds, and passes the end that the outbox has afterwards.
    private func settle(
        _ survey: SurveyOutbox, in shard: Int, holders: Holders, then next: @escaping Completion<UInt64>
    ) {
        let errand = Errand(
            calls, version: 0, sharding: sharding, deadline: calls.now.advanced(by: calls.limits.patience))
        var backoff = Backoff()
        func resolve(_ attempts: [Attempt]) {
            errand.settle(attempts, in: shard, isImpatient: holders == .all && errand.isLate) { result in
                guard let areResolved = result.value(else: next) else { return }
                guard areResolved || holders == .decided else { return calls.pause(&backoff) { resolve(attempts) } }
                calls.send(survey, to: .shard(shard)) { next($0.map(\.end)) }
            }
        }
        calls.send(survey, to: .shard(shard)) { result in
            guard let found = result.value(else: next) else { return }
            if found.holders.isEmpty || holders == .none { next(.success(found.end)) } else { resolve(found.holders) }
        }
    }
}
