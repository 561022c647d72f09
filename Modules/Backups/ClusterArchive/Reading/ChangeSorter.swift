import GroupSnapshots

/// An external merge sort of the changes of several parts, which keeps the last change of each key.
///
/// A *run* is sorted rows of one part in scratch files. These have the format of data files, and are sealed like them.
final class ChangeSorter {
    private typealias Run = [DataFile]

    private let source: FileSource
    private var buffers: [PartID: RowBuffer] = [:]
    private var footprint: Int = 0
    /// The runs of each part, from the oldest on.
    private var runs: [PartID: [Run]] = [:]

    init(scratch: ScratchFiles, like archive: FileSource) {
        var source = archive
        source.bucket = scratch
        // A merge holds one read of each run.
        source.limits.prefetches = 0
        source.limits.fileBytes = source.limits.blockBytes / 2
        // The scratch files make their own retries.
        source.limits.retries = 0
        self.source = source
    }

    func add(_ rows: [ChangedRow], of part: PartID, then next: @escaping ArchiveCompletion<Void>) {
        for row in rows {
            buffers[part, default: RowBuffer()].append(row)
            footprint += row.footprint
        }
        guard footprint > source.limits.sortBytes else { return next(.success(())) }
        footprint = 0
        spill(buffers.keys.sorted()[...], to: makeWriter(), then: next)
    }

    /// Merges runs until those of each part can be read at once.
    func finish(then next: @escaping ArchiveCompletion<Void>) { merge(from: 0, then: next) }

    func changes(of part: PartID) -> any RowStream {
        let newest = BufferedRows(buffers[part] ?? RowBuffer(), source: source)
        return OverlaidRows.merging(streams(of: runs[part, default: []][...]) + [newest], source: source)
    }

    private func spill(
        _ parts: ArraySlice<PartID>, to writer: PointWriter, then next: @escaping ArchiveCompletion<Void>
    ) {
        guard let part = parts.first, let buffer = buffers.removeValue(forKey: part) else {
            return writer.finish { next($0.map(self.addRuns)) }
        }
        let copied: ArchiveCompletion<Void> = unlessFailed(next) { _ in
            self.spill(parts.dropFirst(), to: writer, then: next)
        }
        copy(BufferedRows(buffer, source: source), of: part, to: writer, then: copied)
    }

    private func addRuns(in files: [DataFile]) {
        var added: [PartID: Run] = [:]
        for file in files {
            for (part, blocks) in Dictionary(grouping: file.blocks, by: \.part) {
                added[part, default: []].append(DataFile(point: file.point, id: file.id, blocks: blocks))
            }
        }
        for (part, run) in added { runs[part, default: []].append(run) }
    }

    /// Merges neighbouring runs from an index on, so that a pass over the runs writes each row once.
    private func merge(from index: Int, then next: @escaping ArchiveCompletion<Void>) {
        let crowded = runs.filter { mergeable(of: $0.value[...]).count < $0.value.count }
        guard let (part, all) = crowded.min(by: { $0.key < $1.key }) else { return next(.success(())) }
        let chosen = mergeable(of: all[(index + 1 < all.count ? index : 0)...])
        let writer = makeWriter()
        let written: ArchiveCompletion<Run> = unlessFailed(next) { run in
            self.runs[part]?.replaceSubrange(chosen.indices, with: [run])
            self.merge(from: chosen.startIndex + 1, then: next)
        }
        let rows = OverlaidRows.merging(streams(of: chosen), source: source)
        copy(rows, of: part, to: writer, then: unlessFailed(next) { _ in writer.finish(then: written) })
    }

    /// Returns the first runs whose largest blocks fit into memory together, but at least two.
    private func mergeable(of runs: ArraySlice<Run>) -> ArraySlice<Run> {
        var room = source.limits.sortBytes
        let fitting = runs.prefix { run in
            room -= run.lazy.flatMap(\.blocks).reduce(source.limits.blockBytes) { max($0, $1.rowBytes) }
            return room >= 0
        }
        return runs.prefix(max(2, fitting.count))
    }

    private func copy(
        _ stream: any RowStream, of part: PartID, to writer: PointWriter, then next: @escaping ArchiveCompletion<Void>
    ) {
        let added: ArchiveCompletion<Void> = unlessFailed(next) { _ in
            self.copy(stream, of: part, to: writer, then: next)
        }
        let read: ArchiveCompletion<[ChangedRow]> = unlessFailed(next) { rows in
            if rows.isEmpty { next(.success(())) } else { writer.add(rows, as: .changes, of: part, then: added) }
        }
        stream.read(then: read)
    }

    private func streams(of runs: ArraySlice<Run>) -> ArraySlice<any RowStream> {
        ArraySlice(runs.map { StoredRows($0, of: "a temporary file", from: source) as any RowStream })
    }

    private func makeWriter() -> PointWriter {
        PointWriter(
            point: 0, bucket: source.bucket, codec: source.codec, scheduler: source.scheduler, limits: source.limits)
    }
}
