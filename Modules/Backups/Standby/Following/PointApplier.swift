import ClusterArchive
import GroupSnapshots
import Ring

/// Moves a standby towards the latest whole point of its archive, by one swap of its record at a time.
final class PointApplier {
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
        if let copy, copy.canGoOn, copy.plan.isBegun(in: record) { return finish(copy, in: record, then: stepped) }
        close()
        let refreshed = onSuccess(else: next) { [self] in
            if let point = record.applying { return resume(point, in: record, then: stepped) }
            if let point = goals(of: record).first { return begin(point, in: record, anew: false, then: stepped) }
            if let reached = record.reached, archive.index.latestWhole.map(reached.hasName) != true {
                return next(.failure(.archiveIsBehind))
            }
            guard holdsUntil(of: record) > record.holdsUntil else { return next(.success(false)) }
            link.update(record, then: stepped) { $0.holdsUntil = self.holdsUntil(of: $0) }
        }
        archive.refresh { refreshed($0.followed) }
    }

    /// Returns the last time at which the source is known to have had the state that a record has reached.
    func holdsUntil(of record: StandbyRecord) -> UInt64 {
        guard let point = archive.index.latestWhole, record.reached?.hasName(point) == true else {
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
    private func goals(of record: StandbyRecord) -> [PointName] {
        guard let latest = archive.index.latestWhole, record.canLoad(latest) else { return [] }
        guard record.applying != nil else { return [latest] }
        return [latest]
            + archive.index.points.lazy.filter { $0.isWhole && $0 != latest && record.canLoad($0) }.prefix(1)
    }

    /// Checks that a point can be completed, and only then begins it, because that prevents a promotion.
    private func begin(
        _ name: PointName, in record: StandbyRecord, anew: Bool, then next: @escaping FollowCompletion<Void>
    ) {
        let origin = anew ? nil : record.reached
        let failed = origin == nil ? next : startingAnew(afterLossIn: record, else: next)
        let wanted =
            record.applying.flatMap { $0.hasName(name) ? $0 : nil }
            ?? StandbyPoint(number: name.number, time: name.time)
        prepare(wanted, after: origin, in: record, else: failed) { [link] copy in
            let ready = onSuccess(else: next) {
                link.update(record, then: next) { $0.begin(copy.plan.point, anew: anew) }
            }
            let checked = onSuccess(else: failed) {
                guard origin == nil else { return ready(.success(())) }
                link.askEachMember(.readRole, for: { $0.confirming(.standby) }, then: ready)
            }
            copy.check(then: checked)
        }
    }

    private func resume(_ point: StandbyPoint, in record: StandbyRecord, then next: @escaping FollowCompletion<Void>) {
        prepare(point, after: record.reached, in: record, else: startingAnew(afterLossIn: record, else: next)) {
            self.finish($0, in: record, then: next)
        }
    }

    private func finish(_ copy: PointCopy, in record: StandbyRecord, then next: @escaping FollowCompletion<Void>) {
        copy.run { [self] result in
            guard case .failure(let failure) = result else {
                applied = copy.plan.target
                lost = []
                return link.update(record, then: next) { record in
                    record.finish()
                    record.lackedSites = copy.plan.target.contents.lackedSites
                    let names = copy.plan.target.parts.filter(\.hasStream).map(\.name)
                    record.streams = Array(names.sorted().prefix(StandbyRecord.streamLimit))
                }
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
        _ point: StandbyPoint, after origin: StandbyPoint?, in record: StandbyRecord,
        else fail: @escaping FollowCompletion<Void>,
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
            let placed = record.point(for: target)
            guard let origin else { return planned(PointPlan(target: target, point: placed, origin: nil)) }
            self.manifest(of: origin, else: fail) { planned(PointPlan(target: target, point: placed, origin: $0)) }
        }
    }

    private func manifest(
        of point: StandbyPoint, else fail: @escaping FollowCompletion<Void>,
        then next: @escaping (PointManifest) -> Void
    ) {
        if let applied, point.describes(applied) { return next(applied) }
        archive.manifest(of: point.number) { result in
            guard let manifest = result.followed.value(else: fail) else { return }
            if point.describes(manifest) { next(manifest) } else { fail(.failure(.archive(.lostPoint(point.number)))) }
        }
    }
}
