import GroupSnapshots
import PlantedBugs
import StateMachines

/// Decides what an active archiver does next. After any failure it begins again from the logbook, so it never has to
/// know what has become of a swap or a put.
final class ActiveArchiver {
    /// Whether no point was made or confirmed since the last failure.
    private(set) var isFailing: Bool = false
    private let context: ArchiverContext
    private let id: UInt64
    private let publisher: ChainPublisher
    private var setbacks: PartSetbacks
    private var timetable: ArchiverTimetable
    /// The logbook's chain, all of which is in the bucket.
    private var chain: ArchiveChain?
    /// `nil` unless the last term is this archiver's, as far as it knows.
    private var housekeeper: Housekeeper?
    private var rivalry: Backoff = Backoff()
    private var orders: [BackupOrder] = []
    private var ordersVersion: ByteBuffer?
    private var pointTrouble: ArchiveFailure?

    init(_ context: ArchiverContext) {
        self.context = context
        id = context.scheduler.draw()
        publisher = ChainPublisher(context)
        setbacks = PartSetbacks(context)
        timetable = ArchiverTimetable(context.settings, at: context.now)
        renewPins()
    }

    /// What is wrong although points are made.
    var trouble: ArchiveFailure? { pointTrouble ?? housekeeper?.failure }

    func stop() {
        chain = nil
        housekeeper.take()?.stop()
    }

    /// Does what is due, and gives the time until the next step.
    func step(then next: @escaping ArchiveCompletion<Duration>) {
        let done: ArchiveCompletion<Void> = { [self] result in
            if case .failure = result {
                chain = nil
                isFailing = true
                timetable.point = context.now
            }
            next(result.map { context.now.duration(to: chain == nil ? timetable.survey : timetable.next) })
        }
        timetable.poll = context.now.advanced(by: context.limits.pollInterval)
        guard let chain, context.now < timetable.survey else { return open(then: done) }
        context.logbook.rows(
            [.version, .baseOrder, .adoptionOrder, .backupsVersion, .pointOrder, .pointAnswer],
            then: unlessFailed(done) { self.goOn(with: chain, seeing: $0, then: done) })
    }

    func report(_ failure: ArchiveFailure, then next: @escaping () -> Void) { publisher.report(failure, then: next) }

    private func goOn(with chain: ArchiveChain, seeing rows: LogbookRows, then next: @escaping ArchiveCompletion<Void>)
    {
        guard rows[.version] == publisher.version, rows[.baseOrder] == nil, rows[.adoptionOrder] == nil else {
            return open(then: next)
        }
        housekeeper?.tend(chain)
        if let audited = housekeeper?.losses.applyFindings(to: chain) {
            save(afterAudit: audited, of: chain, then: next)
        } else if isFailing, let start = housekeeper?.windowStart, chain.hasPoints(before: start) {
            // The place may be full, and have room for a point only after old files have gone.
            save(chain, then: next)
        } else if rows[.backupsVersion] != ordersVersion {
            readOrders(then: next)
        } else if rows[.pointOrder] != rows[.pointAnswer] {
            // Readers learn of a confirmation only from a note.
            timetable.note = context.now
            if PlantedBug.orderIsAnsweredAtOnce.isPlanted { return publisher.answer(rows[.pointOrder], then: next) }
            beginPoint(
                after: chain, then: unlessFailed(next) { _ in self.publisher.answer(rows[.pointOrder], then: next) })
        } else if timetable.point <= context.now {
            beginPoint(after: chain, then: next)
        } else if timetable.feed <= context.now {
            keepFeed(of: chain, then: next)
        } else {
            save(chain, then: next)
        }
    }

    // MARK: - Terms

    private func open(then next: @escaping ArchiveCompletion<Void>) {
        let read: ArchiveCompletion<LogbookRows> = unlessFailed(next) { [self] (rows) throws(ArchiveFailure) in
            publisher.version = rows[.version]
            let stored = try rows.records(.checkpoint, as: ArchiveCheckpoint.self).first
            guard housekeeper == nil || stored?.holder == id else {
                stepBack()
                return next(.success(()))
            }
            if chain != nil { rivalry.reset() }
            if rows[.baseOrder] != nil { setbacks = PartSetbacks(context) }
            TermOpening(rows, after: stored, in: context)
                .prepare(for: id, then: unlessFailed(next) { self.begin($0, then: next) })
        }
        context.logbook.rows(
            [.version, .checkpoint, .confirmation, .manifest, .verdicts, .baseOrder, .adoptionOrder], then: read)
    }

    /// Leaves the archive to a rival for a time that grows, so that one of the two gets its point finished.
    private func stepBack() {
        stop()
        isFailing = false
        pointTrouble = nil
        timetable.survey = context.now.advanced(by: context.pause(&rivalry, within: context.limits.rivalPauses))
    }

    private func begin(_ plan: TermOpening.Plan, then next: @escaping ArchiveCompletion<Void>) {
        if plan.isNew { stop() }
        var first = plan.chain
        housekeeper?.record(in: &first.checkpoint)
        do throws(ArchiveFailure) {
            if isFailing { try first.renewNote() }
        } catch {
            return next(.failure(error))
        }
        let restored: ArchiveCompletion<Void> = unlessFailed(next) { [self, first] _ in
            chain = first
            timetable.survey = context.now.advanced(by: context.limits.surveyInterval)
            if first.checkpoint.origin.pins == nil { timetable.point = context.now }
            publisher.announce(first, then: next)
        }
        let committed: ArchiveCompletion<Void> = unlessFailed(next) { [self, first] _ in
            housekeeper = housekeeper ?? Housekeeper(of: first, in: context)
            housekeeper?.discard(plan.leftovers)
            publisher.putBack(first, then: restored)
        }
        publisher.commit(first, with: plan.write, then: committed)
    }

    // MARK: - Points

    private func readOrders(then next: @escaping ArchiveCompletion<Void>) {
        let read: ArchiveCompletion<LogbookRows> = unlessFailed(next) { [self] (rows) throws(ArchiveFailure) in
            orders = try rows.records(.backup, as: BackupOrder.self)
            ordersVersion = rows[.backupsVersion]
            guard var chain else { return next(.success(())) }
            if PlantedBug.backupNamesEarlierPoint.isPlanted { chain.settle(orders) }
            beginPoint(after: chain, then: next)
        }
        context.logbook.rows([.backupsVersion, .backup], then: read)
    }

    /// Looks at the bucket first, so that no write is held for a point that has no place.
    private func beginPoint(after parent: ArchiveChain, then next: @escaping ArchiveCompletion<Void>) {
        let made: ArchiveCompletion<PointJob.Outcome> = unlessFailed(next) {
            self.publish($0, after: parent, then: next)
        }
        let seen: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            PointJob(after: parent, setbacks: setbacks, in: context).run(then: made)
        }
        PlaceSurvey.checkEnd(of: parent, in: context, then: seen)
    }

    private func publish(
        _ outcome: PointJob.Outcome, after parent: ArchiveChain, then next: @escaping ArchiveCompletion<Void>
    ) {
        var following = outcome.chain
        following.settle(orders)
        let point = following.newest == parent.newest ? nil : following.newest
        // The first confirmation gets a note, from which a reader learns that the last point has all writes.
        if point == nil, !following.hasNotedConfirmation { timetable.note = context.now }
        let saved: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            let kept = outcome.chain.checkpoint.origin.pins
            if let old = parent.checkpoint.origin.pins { context.snapshots.release(old, keeping: kept) {} }
            if let point {
                context.node.observe(.published(point, began: outcome.began, storedBytes: outcome.storedBytes))
            }
            isFailing = false
            pointTrouble = outcome.trouble
            timetable.plan(after: outcome)
            publisher.report(trouble) { next(.success(())) }
        }
        housekeeper?.storedBytes += outcome.storedBytes
        save(following, isUrgent: following.outdates(parent), then: saved)
    }

    /// Goes on with a chain. Unless that is urgent, only its confirmation is stored before the next note.
    private func save(_ given: ArchiveChain, isUrgent: Bool = false, then next: @escaping ArchiveCompletion<Void>) {
        var following = given
        housekeeper?.record(in: &following.checkpoint)
        do throws(ArchiveFailure) {
            try following.updateNote(from: housekeeper?.windowStart, isDue: timetable.note <= context.now)
        } catch {
            return next(.failure(error))
        }
        let hasNote = following.note != given.note
        if hasNote { timetable.note = context.now.advanced(by: context.limits.noteInterval) }
        let earlier = exchange(&chain, with: following)
        if isUrgent || hasNote { return publisher.publish(following, after: earlier, then: next) }
        guard following.checkpoint.heldUntil != earlier?.checkpoint.heldUntil else { return next(.success(())) }
        publisher.confirm(until: following.checkpoint.heldUntil, then: next)
    }

    private func save(
        afterAudit audited: ArchiveChain, of earlier: ArchiveChain, then next: @escaping ArchiveCompletion<Void>
    ) {
        let breaks =
            audited.checkpoint.origin != earlier.checkpoint.origin
            || audited.checkpoint.whole != earlier.checkpoint.whole
        if breaks { timetable.point = context.now }
        let saved: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            if breaks, let old = earlier.checkpoint.origin.pins { context.snapshots.release(old, keeping: nil) {} }
            if isFailing { next(.success(())) } else { publisher.report(trouble) { next(.success(())) } }
        }
        save(audited, isUrgent: breaks, then: saved)
    }

    // MARK: - Long intervals

    /// Moves the feed's cursor, which would not outlast the feed's history. Only a point can move it past a change.
    private func keepFeed(of chain: ArchiveChain, then next: @escaping ArchiveCompletion<Void>) {
        timetable.planFeed(after: context.now)
        KeyCopier.skipQuietTime(after: chain.checkpoint.origin.feed, through: context.node) { [self] cursor in
            guard let cursor else { return beginPoint(after: chain, then: next) }
            var following = chain
            following.checkpoint.origin.feed = cursor
            save(following, isUrgent: true, then: next)
        }
    }

    /// An archiver that keeps failing has no chain, and lets its pins run out.
    private func renewPins() {
        if let pins = chain?.checkpoint.origin.pins { context.snapshots.renew(pins) { _ in } }
        context.scheduler.after(context.limits.renewalInterval) { [weak self] in self?.renewPins() }
    }
}
