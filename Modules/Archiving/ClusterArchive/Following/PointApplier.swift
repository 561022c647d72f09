import GroupSnapshots
import Ring

/// Moves a standby towards the latest whole point of its archive, by one swap of its record at a time.
final class PointApplier {
    private typealias Point = StandbyRecord.Point

    let archive: ArchiveReader
    /// The prepared point. It outlasts an outage, so that its changes are fetched once.
    private(set) var copy: PointCopy?
    private let scratch: any Bucket
    private let link: StandbyLink
    /// The manifest of the point that it has applied last.
    private var applied: PointManifest?
    /// The parts that the standby cannot change in place, against all expectation.
    private var lost: Set<PartID> = []

    init(with archive: ArchiveReader, scratch: any Bucket, into link: StandbyLink) {
        self.archive = archive
        self.scratch = scratch
        self.link = link
    }

    /// Begins or finishes a point, and gives whether there was anything to do. If so, read the record again.
    func step(from record: StandbyRecord, then next: @escaping FollowCompletion<Bool>) {
        let stepped: FollowCompletion<Void> = { result in
            if case .failure(let failure) = result, failure.clusterKind == .overtaken { return next(.success(true)) }
            next(result.map { true })
        }
        if let copy, copy.canGoOn, copy.plan.target.point.number == record.applying?.number,
            copy.plan.origin?.point.number == record.reached?.number
        {
            return finish(copy, in: record, then: stepped)
        }
        close()
        let refreshed = onSuccess(else: next) { [self] in
            if let point = record.applying { return resume(point, in: record, then: stepped) }
            if let point = goals(of: record).first { return begin(point, in: record, anew: false, then: stepped) }
            guard holdsUntil(of: record) > record.holdsUntil else { return next(.success(false)) }
            link.update(record, then: stepped) { $0.holdsUntil = self.holdsUntil(of: $0) }
        }
        archive.refresh { refreshed($0.followed) }
    }

    /// Returns the last time at which the source is known to have had the state that a record has reached.
    func holdsUntil(of record: StandbyRecord) -> UInt64 {
        guard let point = archive.index.latestWhole, point.number == record.reached?.number else {
            return record.holdsUntil
        }
        return max(record.holdsUntil, archive.index.heldUntil(point))
    }

    /// Removes the scratch files.
    func close() {
        copy?.close()
        copy = nil
    }

    /// Returns the latest whole point that is still open. Inside a point, any whole one is a gain, so the earliest
    /// follows, which later damage does not touch.
    private func goals(of record: StandbyRecord) -> [Point] {
        guard let latest = archive.index.latestWhole, record.canLoad(latest.number) else { return [] }
        var goals = [latest]
        if record.applying != nil {
            goals += archive.index.points.lazy.filter { $0.isWhole && $0 != latest && record.canLoad($0.number) }
                .prefix(1)
        }
        return goals.map { Point(number: $0.number, time: $0.time) }
    }

    /// Checks that a point can be completed, and only then begins it, because that prevents a promotion.
    private func begin(
        _ point: Point, in record: StandbyRecord, anew: Bool, then next: @escaping FollowCompletion<Void>
    ) {
        let origin = anew ? nil : record.reached
        let failed = origin == nil ? next : startingAnew(afterLossIn: record, else: next)
        let ready = onSuccess(else: next) { self.link.update(record, then: next) { $0.begin(point, anew: anew) } }
        let checked = onSuccess(else: failed) {
            guard origin == nil else { return ready(.success(())) }
            self.link.askEachMember(.readRole, for: { $0.confirming(.standby) }, then: ready)
        }
        prepare(point, after: origin, else: failed) { $0.check(then: checked) }
    }

    private func resume(_ point: Point, in record: StandbyRecord, then next: @escaping FollowCompletion<Void>) {
        prepare(point, after: record.reached, else: startingAnew(afterLossIn: record, else: next)) {
            self.finish($0, in: record, then: next)
        }
    }

    private func finish(_ copy: PointCopy, in record: StandbyRecord, then next: @escaping FollowCompletion<Void>) {
        copy.run { [self] result in
            guard case .failure(let failure) = result else {
                applied = copy.plan.target
                lost = []
                return link.update(record, then: next) { $0.finish() }
            }
            guard failure.clusterKind == .needsLoad || failure.clusterKind == .damaged,
                let part = copy.remaining.first?.selection, part.changesAfter != nil, part.id > .keys
            else { return startingAnew(afterLossIn: record, else: next)(result) }
            lost.insert(part.id)
            close()
            next(.success(()))
        }
    }

    /// Returns a completion that answers the loss of files by loading a point anew, whose bases may not need them.
    private func startingAnew(
        afterLossIn record: StandbyRecord, attempts: Int = 0, else next: @escaping FollowCompletion<Void>
    ) -> FollowCompletion<Void> {
        { [self] result in
            guard case .failure(let failure) = result, failure.isLossOfFiles else { return next(result) }
            close()
            guard let point = goals(of: record).dropFirst(attempts).first else { return next(result) }
            let begun = startingAnew(afterLossIn: record, attempts: attempts + 1, else: next)
            begin(point, in: record, anew: true, then: begun)
        }
    }

    private func prepare(
        _ point: Point, after origin: Point?, else fail: @escaping FollowCompletion<Void>,
        then next: @escaping (PointCopy) -> Void
    ) {
        let planned: (PointPlan) -> Void = { [self] plan in
            let new = PointCopy(plan, from: archive, scratch: scratch, into: link)
            let prepared = onSuccess(else: fail) {
                self.copy = new
                next(new)
            }
            new.prepare(lost: lost, then: prepared)
        }
        manifest(of: point, else: fail) { target in
            guard let origin else { return planned(PointPlan(target: target, origin: nil)) }
            self.manifest(of: origin, else: fail) { planned(PointPlan(target: target, origin: $0)) }
        }
    }

    private func manifest(
        of point: Point, else fail: @escaping FollowCompletion<Void>, then next: @escaping (PointManifest) -> Void
    ) {
        if let applied, applied.point.number == point.number { return next(applied) }
        archive.manifest(of: point.number) { result in
            guard let manifest = result.followed.value(else: fail) else { return }
            if manifest.point.time == point.time { next(manifest) } else { fail(.failure(.otherArchive)) }
        }
    }
}
