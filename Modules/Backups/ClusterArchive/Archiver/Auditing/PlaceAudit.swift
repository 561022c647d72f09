import PlantedBugs

/// Finds the files that a place has lost. It reads all manifests once, and then again only if a listing has changed.
final class PlaceAudit {
    struct Findings {
        let losses: [LostSpan]
        let lostBackups: [UInt64]
        let lastFlawedPoint: Int?
        /// The time of the newest whole point that has its files.
        let lastSoundTime: UInt64?
        /// The time of the last point that was audited.
        let end: UInt64
    }

    /// The number of files in the last listing.
    private(set) var fileCount: Int = 0
    private let context: ArchiverContext
    private var census: FileCensus = FileCensus()
    /// Whether the census has the files of all points up to its last.
    private var isComplete: Bool = false
    private var note: ArchiveNote?

    init(_ context: ArchiverContext) { self.context = context }

    /// Learns of a chain whose files are in the bucket.
    func follow(_ chain: ArchiveChain) {
        note = chain.note
        guard let manifest = chain.manifest, manifest.point.number > census.lastPoint else { return }
        if manifest.point.number > census.lastPoint + 1 { isComplete = false }
        census.add(manifest)
    }

    /// Makes the next run read all manifests.
    func forget() { isComplete = false }

    /// Gives the findings, or `nil` if the last ones still hold.
    func run(then next: @escaping ArchiveCompletion<Findings?>) {
        guard isComplete else { return verify(then: next) }
        // Without its label, the archive cannot be opened, which a verification reports.
        let listed: ArchiveCompletion<[String]> = unlessFailed(next) { [self] labels in
            if labels.isEmpty { verify(then: next) } else { compare(then: next) }
        }
        context.bucket.names(in: ArchiveNames.labels, parse: { $0 }, then: listed)
    }

    private func compare(then next: @escaping ArchiveCompletion<Findings?>) {
        let last = census.lastPoint
        let listed: ArchiveCompletion<FileSizes> = unlessFailed(next) { [self] sizes in
            fileCount = sizes.count
            if let note { census.retire(by: note) }
            let agrees = census.agrees(with: sizes, through: last) || PlantedBug.lostFileGoesUnnoticed.isPlanted
            if agrees { next(.success(nil)) } else { verify(then: next) }
        }
        FileSizes.list(in: context.bucket, then: listed)
    }

    private func verify(then next: @escaping ArchiveCompletion<Findings?>) {
        isComplete = false
        let opened: ArchiveCompletion<ArchiveReader> = unlessFailed(next) { [self] archive in
            FileSizes.list(in: context.bucket, then: unlessFailed(next) { self.verify(archive, by: $0, then: next) })
        }
        ArchiveReader.open(
            context.place, cipher: context.settings.cipher, scheduler: context.scheduler, limits: context.limits.files,
            then: opened)
    }

    private func verify(
        _ archive: ArchiveReader, by sizes: FileSizes, then next: @escaping ArchiveCompletion<Findings?>
    ) {
        let index = archive.index
        // The survey deals with a place that is behind the logbook.
        guard let note = index.note, let end = index.kept.last else { return next(.failure(.missingNote)) }
        var found = FileCensus()
        let verification = ArchiveVerification(of: archive, from: 1, by: sizes)
        verification.visit = { manifest in
            found.addUnread(through: manifest.point.number - 1, keptBy: note, asIn: sizes)
            found.add(manifest, asIn: sizes)
        }
        let judged: ArchiveCompletion<ArchiveVerdict> = unlessFailed(next) { [self] verdict in
            found.addUnread(through: end.number, keptBy: note, asIn: sizes)
            found.extend(by: census)
            (census, isComplete, fileCount) = (found, true, sizes.count)
            let losses = index.spans(of: verdict.losses)
            let findings = Findings(
                losses: losses, lostBackups: verdict.lostBackups.map(\.backup.id),
                lastFlawedPoint: verdict.lastFlawedPoint,
                lastSoundTime: index.lastSoundPoint(despite: losses)?.time, end: end.time)
            next(.success(findings))
        }
        verification.run(then: judged)
    }
}
