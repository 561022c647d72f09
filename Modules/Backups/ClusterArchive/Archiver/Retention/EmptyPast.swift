import GroupSnapshots
import PlantedBugs
import Ring

/// Retires the empty points with which a cluster began before it became a standby. A restore of them would succeed,
/// and bring nothing. If the cluster had any data of its own before, all points stay.
enum EmptyPast {
    /// Gives a chain whose window begins at its newest point, if that is the first with data in a promoted cluster.
    /// Otherwise it gives the chain as it is.
    static func retire(
        in chain: ArchiveChain, after parent: ArchiveChain, context: ArchiverContext,
        then next: @escaping ArchiveCompletion<ArchiveChain>
    ) {
        guard context.node.condition.role == .promoted, !PlantedBug.windowPrecedesPromotion.isPlanted,
            parent.manifest?.hasData == false, chain.manifest?.hasData == true
        else { return next(.success(chain)) }
        let searched: ArchiveCompletion<Bool> = { result in
            // No later point searches again, so this one waits for a place that may answer later.
            if case .failure(let failure) = result, [.unavailable, .inaccessible].contains(failure.kind) {
                return next(.failure(failure))
            }
            var following = chain
            if result == .success(false) { following.beginWindowAtNewest() }
            next(.success(following))
        }
        let opened: ArchiveCompletion<ArchiveReader> = unlessFailed(searched) {
            findData(in: $0.index.points, of: $0, then: searched)
        }
        ArchiveReader.open(
            context.place, cipher: context.settings.cipher, scheduler: context.scheduler, limits: context.limits.files,
            then: opened)
    }

    private static func findData(
        in points: ArraySlice<PointName>, of archive: ArchiveReader, then next: @escaping ArchiveCompletion<Bool>
    ) {
        guard let first = points.first, !PlantedBug.promotionRetiresHistory.isPlanted else {
            return next(.success(false))
        }
        let read: ArchiveCompletion<PointManifest> = unlessFailed(next) { manifest in
            if manifest.hasData {
                next(.success(true))
            } else {
                findData(in: points.dropFirst(), of: archive, then: next)
            }
        }
        archive.manifest(of: first.number, then: read)
    }
}

extension PointManifest {
    /// Whether it has a table, or rests on any row or removal of the plain keys or of a database.
    fileprivate var hasData: Bool {
        parts.contains { part in
            if case .table = part.id { return true }
            let bases: [PartBase] = [part.base, part.nextBase].compactMap { $0 }
            return part.id != .tokens && bases.contains { $0.rowCount + $0.changeCount > 0 }
        }
    }
}
