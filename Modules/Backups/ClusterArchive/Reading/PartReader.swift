import GroupSnapshots
import PlantedBugs
import StateMachines

/// The rows of a part at a point, in the order of their keys. It holds rows only between its first batch and its last.
package final class PartReader {
    /// The stored bytes of the slices that it reads. The ``PointReader`` has read the changes.
    package let byteCount: Int
    /// How many of them the current check or reading has passed.
    package private(set) var readBytes: Int = 0
    private let plan: PointReader.Plan
    private let neededPoints: ClosedRange<Int>
    private let archive: ArchiveReader
    private let sorter: ChangeSorter
    private var streams: (slices: StoredRows, rows: any RowStream)?
    /// The end or a failure, which each further call gets too.
    private var outcome: Result<[ChangedRow], ArchiveFailure>?

    init(_ plan: PointReader.Plan, at point: Int, in archive: ArchiveReader, sorter: ChangeSorter) {
        self.plan = plan
        self.archive = archive
        self.sorter = sorter
        neededPoints = min(plan.firstPoint, point)...point
        byteCount = plan.slices.lazy.flatMap(\.blocks).reduce(0) { $0 + $1.storedBytes }
    }

    package var part: ArchivedPart { plan.part }
    package var selection: PartSelection { plan.selection }

    /// Fetches and checks all slices, so that the caller learns of damage before it writes anything.
    package func check(then next: @escaping ArchiveCompletion<Void>) {
        drain(makeSlices(), then: archive.noticingRetirement(of: neededPoints, next))
    }

    /// Gives the next batch, which is empty only at the end. Wait for it before the next call.
    package func read(then next: @escaping ArchiveCompletion<[ChangedRow]>) {
        if let outcome { return archive.source.scheduler.complete(next, with: outcome) }
        let current = streams ?? makeStreams()
        streams = current
        let merged: ArchiveCompletion<[ChangedRow]> = { [self] result in
            readBytes = current.slices.readBytes
            guard case .success(let rows) = result, !rows.isEmpty else {
                streams = nil
                outcome = result
                return next(result)
            }
            let wanted = rows.filter(isWanted)
            if wanted.isEmpty { read(then: next) } else { next(.success(wanted)) }
        }
        current.rows.read(then: archive.noticingRetirement(of: neededPoints, merged))
    }

    /// Makes the next batch the first again. No call may be under way.
    package func rewind() {
        streams = nil
        outcome = nil
    }

    private func isWanted(_ row: ChangedRow) -> Bool {
        (row.value != nil || selection.changesAfter != nil) && row.key.begins(with: selection.prefix)
    }

    private func makeSlices() -> StoredRows { StoredRows(plan.slices, of: part.title, from: archive.source) }

    private func makeStreams() -> (slices: StoredRows, rows: any RowStream) {
        let slices = makeSlices()
        var layers: ArraySlice<any RowStream> = [slices, sorter.changes(of: part.id)]
        if PlantedBug.sliceWinsOverChange.isPlanted { layers.reverse() }
        return (slices, OverlaidRows.merging(layers, source: archive.source))
    }

    private func drain(_ slices: StoredRows, then next: @escaping ArchiveCompletion<Void>) {
        let read: ArchiveCompletion<[ChangedRow]> = unlessFailed(next) { [self] rows in
            readBytes = slices.readBytes
            if rows.isEmpty { next(.success(())) } else { drain(slices, then: next) }
        }
        slices.read(then: read)
    }
}
