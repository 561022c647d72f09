import GroupSnapshots
import PlantedBugs
import StateMachines

/// What is wanted of a part.
package struct PartSelection: Equatable, Sendable {
    package let id: PartID
    package let prefix: ByteBuffer
    /// An earlier point at which the part was restorable, if only the net changes since are wanted, with removals.
    package let changesAfter: Int?

    package init(_ id: PartID, prefix: ByteBuffer = ByteBuffer(), changesAfter: Int? = nil) {
        self.id = id
        self.prefix = prefix
        self.changesAfter = changesAfter
    }
}

/// Reads some parts of a point. It fetches the manifests and sorts the changes once, for all of them.
package final class PointReader {
    /// Where the rows of a part are.
    struct Plan {
        let selection: PartSelection
        let part: ArchivedPart
        let base: PartBase?
        /// The first point whose changes count.
        let firstPoint: Int
        var slices: [DataFile] = []
        /// The rows of all slices, also of those outside the prefix.
        var sliceRows: Int = 0
    }

    package let manifest: PointManifest
    /// The number of points that ``prepare(_:then:)`` has read, and that it reads in all.
    package private(set) var readPoints: Int = 0
    package private(set) var pointCount: Int = 0
    /// The stored bytes of the changes that it has read.
    package private(set) var readBytes: Int = 0
    private let archive: ArchiveReader
    private let scratch: ScratchFiles
    private let sorter: ChangeSorter
    private var plans: [PartID: Plan] = [:]
    private var previous: PointManifest?
    private let origin: PointManifest?

    /// Creates a reader. If the caller has the data of an earlier point, the changes have to be of its history.
    package init(
        _ manifest: PointManifest, in archive: ArchiveReader, scratch: any Bucket, after origin: PointManifest? = nil
    ) {
        self.origin = PlantedBug.followerMixesHistories.isPlanted ? nil : origin
        let source = archive.source
        let retrying = RetryingBucket(scratch, scheduler: source.scheduler, limits: source.limits)
        self.manifest = manifest
        self.archive = archive
        self.scratch = ScratchFiles(in: retrying, scheduler: source.scheduler)
        sorter = ChangeSorter(scratch: self.scratch, like: source)
    }

    /// Reads and checks the manifests and the changes that some different parts need, and gives a reader for each, in
    /// the same order. Call it once. If it fails, the reader is closed.
    package func prepare(_ selections: [PartSelection], then next: @escaping ArchiveCompletion<[PartReader]>) {
        let walked: ArchiveCompletion<Void> = { [self] result in
            if case .failure(let failure) = result { return close { next(.failure(failure)) } }
            let planned = selections.compactMap { plans[$0.id] }
            next(.success(planned.map { PartReader($0, at: manifest.point.number, in: archive, sorter: sorter) }))
        }
        do throws(ArchiveFailure) {
            for selection in selections { plans[selection.id] = try plan(selection) }
        } catch {
            return walked(.failure(error))
        }
        let needed = plans.values.reduce(manifest.point.number) { min($0, $1.firstPoint) }...manifest.point.number
        pointCount = needed.count
        walk(needed, then: archive.noticingRetirement(of: needed, walked))
    }

    /// Whether the sorted changes are lost, so that only a new reader can go on.
    package var hasLostChanges: Bool { scratch.hasFailed }

    /// Removes the scratch files. A preparation that is under way fails.
    package func close(then next: @escaping () -> Void) { scratch.close(then: next) }

    private func plan(_ selection: PartSelection) throws(ArchiveFailure) -> Plan {
        guard let part = manifest[selection.id], part.isRestorable, var base = part.base else {
            throw manifest.refusal(of: .part(selection.id))
        }
        if let earlier = selection.changesAfter {
            if let origin, origin.point.number >= manifest.point.number { throw .lostPoint(origin.point.number) }
            guard archive.index.hasChanges(of: part, after: earlier), earlier <= manifest.point.number else {
                throw ArchiveFailure(
                    .outsideWindow, "the archive lacks changes of \(part.title) after point \(earlier): load it anew")
            }
            return Plan(selection: selection, part: part, base: nil, firstPoint: earlier + 1)
        }
        if PlantedBug.incompleteBaseCounts.isPlanted { base = part.nextBase ?? base }
        return Plan(selection: selection, part: part, base: base, firstPoint: base.firstPoint)
    }

    private func walk(_ points: ClosedRange<Int>, then next: @escaping ArchiveCompletion<Void>) {
        let firstPoints = plans.mapValues(\.firstPoint)
        do throws(ArchiveFailure) {
            let walk = ChainWalk(try archive.index.chain(points), from: archive.source) { entry, point in
                entry.kind == .changes && point >= firstPoints[entry.part] ?? .max
            }
            advance(walk, then: next)
        } catch {
            next(.failure(error))
        }
    }

    private func advance(_ walk: ChainWalk, then next: @escaping ArchiveCompletion<Void>) {
        let goOn: ArchiveCompletion<Void> = unlessFailed(next) { _ in self.advance(walk, then: next) }
        walk.step { [self] step in
            do throws(ArchiveFailure) {
                guard !scratch.isClosed else { throw .closedReader }
                switch step {
                case .block(let entry, _, let block):
                    sort(try block.get(), entry, then: goOn)
                case .point(_, let link):
                    try collectSlices(of: link.get())
                    advance(walk, then: next)
                case .end:
                    try checkEnd()
                    sorter.finish(then: next)
                }
            } catch {
                next(.failure(error))
            }
        }
    }

    private func sort(_ block: RowBlock, _ entry: BlockEntry, then next: @escaping ArchiveCompletion<Void>) {
        readBytes += entry.storedBytes
        let prefix = plans[entry.part]?.selection.prefix ?? ByteBuffer()
        var rows = block.rows.filter { $0.key.begins(with: prefix) }
        if PlantedBug.archivedRemovalIsIgnored.isPlanted { rows.removeAll { $0.value == nil } }
        sorter.add(rows, of: entry.part, then: next)
    }

    private func collectSlices(of link: PointManifest) throws(ArchiveFailure) {
        if let previous, !link.follows(previous) { throw .fork(previous.point, link.point) }
        if let origin, link.point.number == origin.point.number + 1, !link.follows(origin) {
            throw .lostPoint(origin.point.number)
        }
        previous = link
        readPoints += 1
        for file in link.contents.files {
            for (part, slices) in Dictionary(grouping: file.blocks.filter { $0.kind == .slice }, by: \.part) {
                guard let prefix = plans[part]?.selection.prefix, plans[part]?.base?.points.contains(file.point) == true
                else { continue }
                plans[part]?.sliceRows += slices.reduce(0) { $0 + $1.rowCount }
                let wanted = slices.filter { $0.mayHave(prefix) }
                plans[part]?.slices.append(DataFile(point: file.point, id: file.id, blocks: wanted))
            }
        }
    }

    private func checkEnd() throws(ArchiveFailure) {
        if let previous, previous.file != manifest.file { throw .fork(previous.point, manifest.point) }
        for part in manifest.parts {
            guard let plan = plans[part.id], let base = plan.base else { continue }
            guard plan.sliceRows == base.rowCount else { throw .brokenBase(of: part.title) }
        }
    }
}
