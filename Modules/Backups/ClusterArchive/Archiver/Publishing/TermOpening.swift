import GroupSnapshots
import PlantedBugs
import StateMachines
import TableItems

/// Finds the chain with which a term begins, from the logbook and the place. It changes neither.
struct TermOpening {
    struct Plan {
        var chain: ArchiveChain
        /// Whether the chain is not the logbook's.
        var isNew: Bool = true
        /// What has to be committed with it.
        var write: LogbookWrite = LogbookWrite()
        /// The files of earlier attempts, none of which can be published after that commit.
        var leftovers: [String] = []
    }

    private let rows: LogbookRows
    private let stored: ArchiveCheckpoint?
    private let context: ArchiverContext

    init(_ rows: LogbookRows, after stored: ArchiveCheckpoint?, in context: ArchiverContext) {
        self.rows = rows
        self.stored = stored
        self.context = context
    }

    private var settings: ArchiverSettings { context.settings }
    private var mayAdopt: Bool { rows[.adoptionOrder] == settings.place.packed }

    func prepare(for holder: UInt64, then next: @escaping ArchiveCompletion<Plan>) {
        let found: ArchiveCompletion<Plan> = unlessFailed(next) { (plan) throws(ArchiveFailure) in
            next(.success(try finished(plan, for: holder)))
        }
        let resumed: ArchiveCompletion<Plan> = { result in
            let contradictions: [ArchiveFailure.Kind] = [.foreign, .damaged, .wrongKey]
            guard mayAdopt, case .failure(let failure) = result, contradictions.contains(failure.kind) else {
                return found(result)
            }
            takePlace(then: found)
        }
        do throws(ArchiveFailure) {
            guard let chain = try ArchiveChain(rows, cipher: settings.cipher) else { return takePlace(then: found) }
            resume(chain, then: resumed)
        } catch {
            resumed(.failure(error))
        }
    }

    private func resume(_ chain: ArchiveChain, then next: @escaping ArchiveCompletion<Plan>) {
        let surveyed: ArchiveCompletion<PlaceSurvey> = unlessFailed(next) { survey in
            if survey.isAhead, !PlantedBug.archiverIgnoresLaterPoints.isPlanted { return next(.failure(.laterFiles)) }
            var plan = Plan(chain: chain, isNew: false, leftovers: survey.leftovers)
            if !survey.hasBothEnds {
                context.node.observe(.broke(reason: "a file of the archive is missing: see toystore archive --verify"))
                plan.chain.checkpoint.origin = ChangeOrigin()
            }
            if PlantedBug.leftoversGoBeforeSwap.isPlanted {
                for name in survey.leftovers { context.bucket.delete(name) { _ in } }
            }
            next(.success(plan))
        }
        PlaceSurvey.take(for: chain, in: context, then: surveyed)
    }

    /// Goes on with the place as it is.
    private func takePlace(then next: @escaping ArchiveCompletion<Plan>) {
        let opened: ArchiveCompletion<ArchiveReader> = unlessFailed(next) { (archive) throws(ArchiveFailure) in
            try adopt(archive, then: next)
        }
        context.bucket.findLabel { result in
            switch result {
            case .success(nil):
                claim(then: next)
            case .success(let label?) where mayAdopt && label.clusterID == settings.clusterID:
                ArchiveReader.open(
                    context.place, cipher: settings.cipher, scheduler: context.scheduler, limits: context.limits.files,
                    then: opened)
            case .success(let label):
                next(.failure(PlaceSurvey.refusal(of: label, by: settings)))
            case .failure(let failure):
                next(.failure(failure.kind == .damaged ? .remnants : failure))
            }
        }
    }

    private func claim(then next: @escaping ArchiveCompletion<Plan>) {
        let listed: ArchiveCompletion<Void> = unlessFailed(next) { (_) throws(ArchiveFailure) in
            let label = try ArchiveLabel(
                id: context.scheduler.draw(), clusterID: settings.clusterID, clusterName: settings.clusterName,
                cipher: settings.cipher)
            next(.success(Plan(chain: try ArchiveChain(label, cipher: settings.cipher))))
        }
        context.scheduler.runEach(of: [ArchiveNames.notes, ArchiveNames.data], then: listed) { folder, done in
            let found: ArchiveCompletion<[BucketFile]> = unlessFailed(done) { files in
                let isEmpty = files.allSatisfy { ArchiveNames.number(in: $0.name) == nil }
                done(isEmpty ? .success(()) : .failure(.remnants))
            }
            context.bucket.list(folder, after: nil, then: found)
        }
    }

    private func adopt(_ archive: ArchiveReader, then next: @escaping ArchiveCompletion<Plan>) throws(ArchiveFailure) {
        var plan = Plan(chain: try ArchiveChain(archive.label, cipher: settings.cipher))
        guard let last = archive.index.points.last else { return next(.success(plan)) }
        let read: ArchiveCompletion<PointManifest> = unlessFailed(next) { (manifest) throws(ArchiveFailure) in
            try plan.chain.adopt(manifest, of: archive.index)
            for backup in plan.chain.backups {
                plan.write.set(LogbookTag.backup.key(of: backup.id), to: BackupOrder(of: backup).packed)
            }
            plan.write.set(LogbookTag.backupsVersion.key, to: context.scheduler.draw().packed)
            next(.success(plan))
        }
        archive.manifest(of: last.number) { result in
            // A note may have been written after the place had gone back.
            guard result == .failure(.missingFile(last.fileName)), let listed = archive.index.points.dropLast().last
            else { return read(result) }
            archive.manifest(of: listed.number, then: read)
        }
    }

    private func finished(_ given: Plan, for holder: UInt64) throws(ArchiveFailure) -> Plan {
        guard let time = context.vouchedTime else { throw .unvouchedTime }
        var plan = given
        plan.chain.checkpoint.place = settings.place
        plan.chain.checkpoint.holder = holder
        // With the time, a logbook that has gone back need not wait until the pins of later terms run out.
        plan.chain.checkpoint.term = max((stored?.term ?? 0) &+ 1, time)
        if rows[.baseOrder] != nil { plan.chain.checkpoint.origin = ChangeOrigin() }
        for tag in [LogbookTag.baseOrder, .adoptionOrder] {
            plan.write.expect(tag.key, toBe: rows[tag])
            plan.write.set(tag.key, to: nil)
        }
        guard plan.isNew else { return plan }
        // The first point is overdue by the time of the claim.
        if plan.chain.manifest == nil { plan.chain.checkpoint.heldUntil = time }
        let kept = Set(plan.chain.backups.map(\.id))
        let answered = try rows.records(.verdicts, as: [BackupVerdict].self).joined().map(\.id)
        plan.chain.checkpoint.failedBackups = answered.filter { !kept.contains($0) }
        plan.write.set(LogbookTag.verdicts.key, to: plan.chain.verdicts.packed)
        plan.write.set(LogbookTag.status.key, to: nil)
        return plan
    }
}
