import ClusterArchive
import GroupSnapshots

/// Carries out a ``PointPlan``. After a failure, it can go on with the part that has failed.
final class PointCopy {
    let plan: PointPlan
    /// The parts that the check or the copy has not finished.
    private(set) var remaining: ArraySlice<PartReader> = []
    private let reader: PointReader
    private let label: ArchiveLabel
    private let link: StandbyLink

    init(_ plan: PointPlan, from archive: ArchiveReader, scratch: any Bucket, into link: StandbyLink) {
        self.plan = plan
        self.link = link
        reader = PointReader(plan.target, in: archive, scratch: scratch, after: plan.origin)
        label = archive.label
    }

    var canGoOn: Bool { !reader.hasLostChanges }

    /// Fetches the changes.
    func prepare(lost: Set<PartID>, then next: @escaping FollowCompletion<Void>) {
        do throws(ArchiveFailure) {
            reader.prepare(try plan.selections(lost: lost)) { result in
                next(result.followed.map { self.remaining = $0[...] })
            }
        } catch {
            next(.failure(.archive(error)))
        }
    }

    /// Reads the slices of the parts that are to be loaded, and makes sure that the standby takes the plain values.
    func check(then next: @escaping FollowCompletion<Void>) {
        let parts = remaining
        let checked: FollowCompletion<Void> = { result in
            self.remaining = parts
            next(result)
        }
        forEachPart(then: checked) { [link] part, done in
            guard part.part.id == .keys else { return part.check { done($0.followed) } }
            KeyCopy.largestValue(in: part) { result in
                guard let size = result.followed.value(else: done) else { return }
                if size == 0 { done(.success(())) } else { link.checkValue(ofSize: size, then: done) }
            }
        }
    }

    func run(then next: @escaping FollowCompletion<Void>) {
        // Tables are removed first, to make room.
        let removed = onSuccess(else: next) { [self, plan, label, link] in
            forEachPart(then: next) { PartCopy(reader: $0, plan: plan, label: label, link: link).run(then: $1) }
        }
        if let names = plan.presentTables { return removeSurplus(among: names, then: removed) }
        link.ask(.follow(.listTables, pass: plan.pass), for: \.asNames) { result in
            if let names = result.value(else: next) { self.removeSurplus(among: names, then: removed) }
        }
    }

    func close() { reader.close {} }

    private func removeSurplus(among names: [String], then next: @escaping FollowCompletion<Void>) {
        link.scheduler.runEach(of: plan.surplus(among: names)[...], then: next) { [self] name, done in
            link.perform(.removeTable(name), at: plan.pass, then: done)
        }
    }

    private func forEachPart(
        then next: @escaping FollowCompletion<Void>,
        _ job: @escaping (PartReader, @escaping FollowCompletion<Void>) -> Void
    ) {
        link.scheduler.runEach(of: remaining, then: next) { part, done in
            job(part) { result in
                if case .success = result { self.remaining.removeFirst() }
                done(result)
            }
        }
    }
}
