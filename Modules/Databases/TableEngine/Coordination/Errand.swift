import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The way of one operation to the shards: under one version of the catalogue, and until a deadline.
struct Errand {
    typealias Rows = (items: [StoredItem?], last: ByteBuffer?)

    let calls: Calls
    let version: Int
    let sharding: Sharding
    let deadline: Instant
    /// What its outputs count against. The upkeep has none: it takes one bounded batch after the other.
    var account: OutputBudget.Account?
    /// The number of steps that the account has on their way together.
    var width: Int = 1
    /// Returns why no further output is wanted, if there is a reason.
    var veto: () -> Setback? = { nil }

    init(_ calls: Calls, version: Int, sharding: Sharding, deadline: Instant? = nil) {
        (self.calls, self.version) = (calls, version)
        self.sharding = sharding
        self.deadline = deadline ?? calls.now.advanced(by: calls.limits.timeout)
    }

    var isLate: Bool { calls.now >= deadline }

    /// Returns the places of some rows, by shard.
    func shards(of rows: [ByteBuffer]) -> [(shard: Int, places: [Int])] {
        let shards: [Int] = rows.map(sharding.shard(ofRow:))
        return shards.distinct.map { shard in (shard, shards.indices.filter { shards[$0] == shard }) }
    }

    /// Reads rows, each as it was at some instant of the read. It waits for no transaction.
    func read(_ step: Read, in shard: Int, then next: @escaping Completion<Rows>) {
        Fetch(step: step, shard: shard, sizes: step.outputSizes(calls.limits), errand: self).run { result in
            guard let answer = result.value(else: next) else { return }
            let writers: [Attempt] = PlantedBug.readerIgnoresIntents.isPlanted ? [] : answer.rows.compactMap(\.writer)
            guard !writers.isEmpty else { return next(.success((answer.rows.map(\.item), answer.last))) }
            inquire(after: writers.distinct, isImpatient: false) { result in
                guard let decided = result.value(else: next) else { return }
                if decided.aborted.isEmpty || PlantedBug.absentRecordMeansOldRow.isPlanted {
                    let items: [StoredItem?] = answer.rows.map {
                        $0.writer.map(decided.committed.contains) == true ? $0.next : $0.item
                    }
                    return next(.success((items, answer.last)))
                }
                // A record is also gone if its attempt has committed and finished since the rows were read.
                resolve(decided, in: shard) { result in
                    guard result.mapError(\.withoutEffect).value(else: next) != nil else { return }
                    if isLate { next(.failure(.timeout)) } else { read(step, in: shard, then: next) }
                }
            }
        }
    }

    /// Resolves a shard's intents of those attempts that are decided, and tells whether all were.
    func settle(_ holders: [Attempt], in shard: Int, isImpatient: Bool, then next: @escaping Completion<Bool>) {
        let attempts: [Attempt] = holders.distinct
        inquire(after: attempts, isImpatient: isImpatient) { result in
            guard let decided = result.value(else: next) else { return }
            let count: Int = decided.committed.count + decided.aborted.count
            guard count > 0 else { return next(.success(attempts.isEmpty)) }
            resolve(decided, in: shard) {
                next($0.map { _ in count == attempts.count }.mapError(\.withoutEffect))
            }
        }
    }

    /// Applies the intents of a committed attempt in all of its shards, after which its record can go.
    func finish(_ attempt: Attempt, in shards: [Int], isDeferred: Bool = false, then next: @escaping Ending = { _ in })
    {
        gatherAll(shards) {
            resolve(Resolve(committed: [attempt]), in: $0, isDeferred: isDeferred, then: $1)
        } then: { result in
            if let setback = result.setback, !PlantedBug.recordEndsBeforeIntents.isPlanted { return next(setback) }
            calls.noteFinished(attempt)
            next(nil)
        }
    }

    /// Resolves intents in as many steps as it takes, because what has committed must never be too large for that.
    func resolve(_ decided: Resolve, in shard: Int, isDeferred: Bool = false, then next: @escaping Completion<Done>) {
        var step: Resolve = decided
        step.limit = min(step.limit, calls.limits.batchIntents)
        calls.send(step, to: .shard(shard), isDeferred: isDeferred) { result in
            if case .failure(let setback) = result, setback.isTooLarge, step.limit > 1 {
                step.limit = max(step.limit / 4, 1)
                return resolve(step, in: shard, then: next)
            }
            guard let isComplete = result.value(else: next) else { return }
            if isComplete { next(.success(Done())) } else { resolve(step, in: shard, then: next) }
        }
    }

    private func inquire(after attempts: [Attempt], isImpatient: Bool, then next: @escaping Completion<Resolve>) {
        guard !attempts.isEmpty else { return next(.success(Resolve())) }
        gatherAll(attempts) {
            calls.send(Inquire(id: $0.id, isImpatient: isImpatient), to: .shard($0.home), then: $1)
        } then: { result in
            guard let records = result.value(else: next) else { return }
            var decided: Resolve = Resolve()
            for (attempt, record) in zip(attempts, records) {
                if record == nil { decided.aborted.append(attempt) }
                if record?.isCommitted == true { decided.committed.append(attempt) }
            }
            next(.success(decided))
        }
    }
}
