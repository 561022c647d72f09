import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Coordinates a write by two-phase commit, and begins again after a conflict. Most writes end with their first step.
///
/// The home of a token rarely has one of the items, so its `Prepare` only creates the record. A record that was made in
/// advance would save this step, but would let a transaction hold items although its home is down.
final class Transaction {
    typealias Outcome = (results: [ActionResult], isRepetition: Bool)

    private var plan: WritePlan
    private let errand: Errand
    private let completion: Completion<Outcome>
    private var attempt: Attempt
    /// The shards besides its home to which the attempt has sent work.
    private var others: [Int] = []
    private var backoff: Backoff = Backoff()
    /// The size of the items that shards have promised to the attempt.
    private var itemBytes: Int = 0

    static func run(_ plan: WritePlan, for errand: Errand, then next: @escaping Completion<Outcome>) {
        guard !plan.parts.isEmpty else { return next(.success(([], false))) }
        Transaction(plan, errand, next).open()
    }

    /// Runs work of the upkeep or a series, and passes its report.
    static func run<Report: Packable>(
        _ work: Work, in shard: Int, for errand: Errand, then next: @escaping Completion<Report>
    ) {
        run(WritePlan(work, in: shard), for: errand) { result in
            guard let outcome = result.value(else: next) else { return }
            next(
                Result { try Report(packed: outcome.results.first?.report ?? ByteBuffer()) }.mapError { _ in .malformed
                })
        }
    }

    private init(_ plan: WritePlan, _ errand: Errand, _ completion: @escaping Completion<Outcome>) {
        (self.plan, self.errand, self.completion) = (plan, errand, completion)
        attempt = Attempt(home: plan.home, id: errand.calls.generator.next())
    }

    private var calls: Calls { errand.calls }
    private var excess: Setback? { itemBytes > TableLimits.transactionBytes ? .failed(.transactionIsTooLarge) : nil }

    private func open() {
        itemBytes = 0
        errand.account?.holdsItems = false
        let rest: [WritePlan.Part] = Array(plan.parts.dropFirst())
        guard PlantedBug.intentPrecedesRecord.isPlanted else { return openHome(before: rest, after: []) }
        collectPromises(of: rest, mayWait: false) { self.openHome(before: [], after: $0) }
    }

    private func openHome(before rest: [WritePlan.Part], after early: [Prepare.Promise]) {
        let opening: Prepare.Opening = Prepare.Opening(
            name: plan.name, isSole: plan.parts.count == 1, finished: calls.takeFinished(in: plan.home))
        prepare(plan.parts[0], opening: opening, mayWait: true) { [self] result in
            switch result {
            case .success(.ended(let results)):
                end(with: results, isRepetition: false)
            case .success(.repeated(let receipt)):
                end(with: receipt)
            case .success(.promised(let promise)):
                holdItems(of: rest[...], after: [promise] + early)
            case .success:
                completion(.failure(.malformed))
            case .failure(let setback) where setback.isTooLarge && plan.parts[0].halves != nil:
                plan.separateOpening()
                open()
            case .failure(let setback):
                if case .failed(.unknown) = setback { calls.send(abortion(), to: .shard(plan.home)) { _ in } }
                completion(.failure(opening.isSole ? setback : setback.withoutEffect))
            }
        }
    }

    private func holdItems(of rest: ArraySlice<WritePlan.Part>, after promises: [Prepare.Promise]) {
        guard !rest.isEmpty else { return judge(promises) }
        let count: Int = plan.isOrdered ? 1 : rest.count
        collectPromises(of: Array(rest.prefix(count)), mayWait: plan.isOrdered) {
            self.holdItems(of: rest.dropFirst(count), after: promises + $0)
        }
    }

    /// Goes on once all items are held. Only they tell which entries of indexes change.
    private func judge(_ promises: [Prepare.Promise]) {
        let results: [ActionResult] = zip(plan.places, promises.flatMap(\.results)).sorted { $0.0 < $1.0 }.map(\.1)
        guard results.count == plan.places.count else { return abort(.failure(.malformed)) }
        // The size comes first, because a rejection may return the items.
        if let excess { return abort(.failure(excess)) }
        guard results.allSatisfy({ $0.error == nil }) else { return abort(.success((results, false))) }
        let entries: [RowChange] = promises.flatMap(\.entries)
        let parts: [WritePlan.Part] = errand.shards(of: entries.map(\.key)).map { shard, places in
            WritePlan.Part(shard: shard, work: .entries(places.map { entries[$0] }), places: [])
        }
        guard parts.allSatisfy({ $0.entryBytes <= TableLimits.entryBytes }) else {
            let reason = "the entries for one shard have more than \(TableLimits.entryBytes >> 20) MiB"
            return abort(.failure(.failed(.notApplied(GroupFailure(.tooLarge, reason)))))
        }
        guard !PlantedBug.entriesFollowTheCommit.isPlanted else { return commit(results, before: parts) }
        holdEntries(of: parts[...], for: results)
    }

    /// Sends large entries in several rounds, because a step is a further copy of them.
    private func holdEntries(of rest: ArraySlice<WritePlan.Part>, for results: [ActionResult]) {
        guard !rest.isEmpty else { return commit(results, before: []) }
        var byteCount = 0
        let round = rest.prefix { part in
            defer { byteCount += part.entryBytes }
            return byteCount <= calls.limits.callBytes
        }
        // Whoever still holds one of these entries has let go of its item, and so is decided.
        collectPromises(of: Array(round), mayWait: true) { _ in
            self.holdEntries(of: rest.dropFirst(round.count), for: results)
        }
    }

    private func commit(_ results: [ActionResult], before late: [WritePlan.Part]) {
        let series = plan.parts[0].work.series?.names ?? []
        let isNamed = plan.name != nil || !series.isEmpty
        let step: Decide = Decide(
            attempt: attempt, name: plan.name, shards: others, results: isNamed ? results : [], series: series)
        calls.send(step, to: .shard(plan.home), table: plan.table) { [self] result in
            switch result {
            case .success(let answer) where answer.isCommitted:
                errand.finish(attempt, in: others, isDeferred: !plan.hasNotesBeyondHome)
                for part in late { Self.run(WritePlan(part.work, in: part.shard), for: errand) { _ in } }
                end(with: results, isRepetition: false)
            case .success(let answer):
                discardIntents()
                if let receipt = answer.receipt { end(with: receipt) } else { beginAgain(after: plan.places) }
            case .failure(.failed(.unknown(let failure))):
                // Only the record tells what has become of it, to whoever meets an intent.
                if PlantedBug.unknownCommitAborts.isPlanted { discardIntents() }
                completion(.failure(.failed(.unknown(failure))))
            case .failure(let setback):
                abort(.failure(setback))
            }
        }
    }

    private func abortion(rejection: [ActionResult]? = nil) -> Decide {
        let hasInvocation = plan.name?.invocation != nil
        // A first try that may still be applied must not use up the receipt of its retry.
        let skipsReceipt = rejection == nil && hasInvocation && plan.name?.isRetry == false
        return Decide(
            attempt: attempt, name: skipsReceipt ? nil : plan.name, shards: nil,
            results: hasInvocation ? rejection.map(Receipt.results) : nil)
    }

    /// Ends an attempt that cannot commit any more.
    private func abort(_ reason: Result<Outcome, Setback>) {
        discardIntents()
        let step = abortion(rejection: try? reason.get().results)
        calls.send(step, to: .shard(plan.home), table: plan.table) { [self] result in
            // A full disk may have refused only the receipt.
            if case .failure = result, plan.name?.invocation != nil {
                calls.send(abortion(), to: .shard(plan.home)) { _ in }
            }
            // A condition may have failed only because a repetition of this request was faster.
            if let receipt = try? result.get().receipt { return end(with: receipt) }
            switch (reason, result) {
            case (.failure(.failed(.conflict(let places))), _): beginAgain(after: places)
            case (.success, .failure(let setback)) where plan.name != nil: completion(.failure(setback.withoutEffect))
            default: completion(reason.mapError(\.withoutEffect))
            }
        }
    }

    private func discardIntents() {
        for shard in exchange(&others, with: []) { errand.resolve(Resolve(aborted: [attempt]), in: shard) { _ in } }
    }

    private func beginAgain(after conflicts: [Int]) {
        guard !errand.isLate else { return completion(.failure(.failed(.conflict(conflicts)))) }
        if !PlantedBug.attemptIsReused.isPlanted { attempt = Attempt(home: plan.home, id: calls.generator.next()) }
        plan.order()
        calls.pause(&backoff, then: open)
    }

    private func end(with receipt: Receipt) {
        guard receipt.content == plan.name?.content else { return completion(.failure(.failed(.tokenIsUsed))) }
        guard !receipt.results.isEmpty else {
            let failure: TableFailure? = receipt.details.map { .replyIsDropped(wasApplied: $0.wasApplied) }
            return completion(.failure(.failed(failure ?? .conflict(plan.places))))
        }
        end(with: receipt.results, isRepetition: true)
    }

    private func end(with results: [ActionResult], isRepetition: Bool) {
        completion(results.count == plan.places.count ? .success((results, isRepetition)) : .failure(.malformed))
    }

    /// Prepares some parts in parallel, and aborts unless all of them promise.
    private func collectPromises(
        of parts: [WritePlan.Part], mayWait: Bool, then next: @escaping ([Prepare.Promise]) -> Void
    ) {
        others = (others + parts.map(\.shard)).distinct.filter { $0 != plan.home }
        gatherAll(parts) {
            collectPromise(of: $0, mayWait: mayWait, then: $1)
        } then: { (result: Result<[Prepare.Promise], Setback>) in
            if let promises = result.value(else: self.abort) { next(promises) }
        }
    }

    /// Prepares a part, and its halves one after the other if it is too large for a step.
    private func collectPromise(
        of part: WritePlan.Part, mayWait: Bool, then next: @escaping Completion<Prepare.Promise>
    ) {
        prepare(part, opening: nil, mayWait: mayWait) { [self] result in
            guard case .failure(let setback) = result, setback.isTooLarge, let (first, second) = part.halves else {
                return next(
                    result.flatMap {
                        if case .promised(let promise) = $0 { .success(promise) } else { .failure(.malformed) }
                    })
            }
            collectPromise(of: first, mayWait: mayWait) { [self] result in
                guard let promise = result.value(else: next) else { return }
                // To wait while it holds rows of the same shard could deadlock.
                collectPromise(of: second, mayWait: false) { next($0.map(promise.joined)) }
            }
        }
    }

    /// Sends a part until no intent is in its way, or it has to give way itself.
    private func prepare(
        _ part: WritePlan.Part, opening: Prepare.Opening?, mayWait: Bool,
        then next: @escaping Completion<Prepare.Answer>
    ) {
        let step: Prepare = Prepare(attempt: attempt, mayWait: mayWait, opening: opening, work: part.work)
        var way = errand
        way.width = plan.parts.count
        // The answer for entries has no items.
        if case .entries = part.work { way.account = nil }
        way.veto = { self.excess }
        let sizes = calls.limits.outputSizes(ofItems: part.work.series?.changes.count ?? max(part.places.count, 1))
        Fetch(step: step, shard: part.shard, sizes: sizes, errand: way, table: plan.table).run { [self] result in
            if case .success(.promised(let promise)) = result {
                itemBytes += promise.itemBytes
                errand.account?.holdsItems = true
            }
            switch result {
            case .success(.blocked(let holders, let blocked, let areOverdue)):
                errand.settle(holders, in: part.shard, isImpatient: areOverdue) { [self] result in
                    guard let isFree = result.value(else: next) else { return }
                    guard errand.isLate || !isFree && !mayWait else {
                        return prepare(part, opening: opening, mayWait: mayWait, then: next)
                    }
                    let places: [Int] = blocked.filter(part.places.indices.contains).map { part.places[$0] }
                    next(.failure(.failed(.conflict(places.isEmpty ? plan.places : places))))
                }
            case .success(.tooLarge):
                next(.failure(.failed(.transactionIsTooLarge)))
            case .failure(.failed(.unknown)) where opening == nil && PlantedBug.unknownPrepareIsRepeated.isPlanted:
                prepare(part, opening: nil, mayWait: mayWait, then: next)
            default:
                next(result)
            }
        }
    }
}
