import GroupSnapshots
import PlantedBugs

/// How a place compares with the logbook's chain.
struct PlaceSurvey {
    /// Whether it has a manifest or a note that the chain does not know of.
    let isAhead: Bool
    /// Whether it has the first manifest that the newest point needs, and that point's own data files.
    let hasBothEnds: Bool
    /// The recent data files that no manifest names. An attempt in progress may still need them.
    let leftovers: [String]

    /// Lists the end of the archive. Fails if the place has another one, or lacks more than can be put back.
    static func take(for chain: ArchiveChain, in context: ArchiverContext, then next: @escaping ArchiveCompletion<Self>)
    {
        let newest = chain.newest?.number ?? 0
        var names: [String] = []
        let started: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { (files) throws(ArchiveFailure) in
            next(.success(try Self(of: names + files.prefix(1).map(\.name), for: chain)))
        }
        let listed: ArchiveCompletion<Void> = unlessFailed(next) { _ in
            guard names.compactMap(ArchiveNames.archive(ofLabel:)).allSatisfy({ $0 == chain.codec.archive }) else {
                return context.bucket.findLabel { found in
                    next(found.flatMap { .failure(refusal(of: $0, by: context.settings)) })
                }
            }
            let start = ArchiveNames.stem(chain.manifest?.firstNeededPoint ?? 0, in: ArchiveNames.points)
            context.bucket.list(ArchiveNames.points, after: start, then: started)
        }
        let folders: [(name: String, first: Int?)] = [
            (ArchiveNames.labels, nil), (ArchiveNames.notes, nil), (ArchiveNames.points, max(newest - 1, 0)),
            (ArchiveNames.data, newest),
        ]
        context.scheduler.runEach(of: folders[...], then: listed) { folder, done in
            let start = folder.first.map { ArchiveNames.stem($0, in: folder.name) }
            context.bucket.forEachFile(in: folder.name, after: start, { names.append($0.name) }, then: done)
        }
    }

    /// Checks by one call that the place's manifests end with the chain's.
    static func checkEnd(
        of chain: ArchiveChain, in context: ArchiverContext, then next: @escaping ArchiveCompletion<Void>
    ) {
        guard let newest = chain.newest, !PlantedBug.archiverIgnoresLaterPoints.isPlanted else {
            return next(.success(()))
        }
        let listed: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { files in
            let points = files.compactMap { PointName(fileName: $0.name) }
            guard points != [newest] else { return next(.success(())) }
            next(.failure(points.isEmpty ? .missingFile(newest.fileName) : .laterFiles))
        }
        let start = ArchiveNames.stem(newest.number, in: ArchiveNames.points)
        context.bucket.list(ArchiveNames.points, after: start, then: listed)
    }

    /// Says why an archive that is not the logbook's is not used.
    static func refusal(of label: ArchiveLabel?, by settings: ArchiverSettings) -> ArchiveFailure {
        guard let label, label.clusterID != settings.clusterID else { return .unknownArchive }
        return .otherArchive(of: label.clusterName)
    }

    private init(of names: [String], for chain: ArchiveChain) throws(ArchiveFailure) {
        let newest = chain.newest?.number ?? 0
        let points = names.compactMap(PointName.init(fileName:))
        let numbers = Set(points.map(\.number))
        let data = Set(chain.manifest?.contents.files.map(\.name) ?? [])
        let first = chain.manifest?.firstNeededPoint ?? 0
        let lastSerial = names.compactMap(ArchiveNames.serial(ofNote:)).max() ?? 0
        let hasLaterPoint = points.contains { $0.number >= newest && $0 != chain.newest }
        isAhead = hasLaterPoint || lastSerial > chain.note?.serial ?? 0
        let hasStart = first == newest || numbers.contains(first)
        let hasData = data.isSubset(of: names)
        hasBothEnds = hasStart && hasData
        leftovers = names.filter { ArchiveNames.isDataFile($0) && !data.contains($0) }
        guard newest > 0 else { return }
        let hasLabel = names.contains(chain.checkpoint.label.name)
        let hasParent = numbers.contains(newest - 1) || chain.note?.keeps(newest - 1) == false
        let isMendable = numbers.contains(newest) ? hasLabel || hasStart : hasLabel && hasParent && hasData
        guard isMendable || hasLaterPoint else { throw .lackingPlace(former: chain.checkpoint.place) }
    }
}
