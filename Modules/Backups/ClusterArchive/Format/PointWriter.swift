import GroupSnapshots
import StateMachines

/// Gathers the rows of one point into blocks and data files, and uploads them.
///
/// Several callers may add rows at once, if each waits for its completion. After a failure, every call fails.
package final class PointWriter {
    /// The largest object, with room for its key.
    private static let rowLimit: Int = ObjectSize.limit + 64 << 10

    private struct Lane: Hashable, Comparable {
        let kind: BlockKind
        let part: PartID

        /// Changes lie together, because they are read together.
        static func < (left: Lane, right: Lane) -> Bool {
            (left.kind.rawValue, left.part) < (right.kind.rawValue, right.part)
        }
    }

    private let bucket: any Bucket
    private let codec: ArchiveCodec
    private let scheduler: any Scheduler
    private let limits: ArchiveFileLimits
    private var pending: [Lane: RowBuffer] = [:]
    private var lastSliceKeys: [PartID: ByteBuffer] = [:]
    private var file: DataFile
    private var fileBytes: ByteBuffer = ByteBuffer()
    private var closedFiles: [DataFile] = []
    private var uploads: Int = 0
    private var waiters: [(uploadLimit: Int, next: ArchiveCompletion<Void>)] = []
    private var failure: ArchiveFailure?
    private(set) var pendingBytes: Int = 0
    /// The size of the blocks so far.
    package private(set) var storedBytes: Int = 0

    package init(
        point: Int, bucket: any Bucket, codec: ArchiveCodec, scheduler: any Scheduler, limits: ArchiveFileLimits
    ) {
        self.bucket = RetryingBucket(bucket, scheduler: scheduler, limits: limits)
        self.codec = codec
        self.scheduler = scheduler
        self.limits = limits
        file = DataFile(point: point, id: scheduler.draw())
    }

    /// Adds rows, and completes when there is room for more.
    ///
    /// Changes may come in any order, and the last one of a key wins. The keys of a part's slices have to ascend.
    package func add(
        _ rows: [ChangedRow], as kind: BlockKind, of part: PartID, then next: @escaping ArchiveCompletion<Void>
    ) {
        if kind == .slice { checkOrder(of: rows, in: part) }
        if rows.contains(where: { $0.footprint > Self.rowLimit }) {
            failure = ArchiveFailure(.invalid, "a row of \(part.title(name: nil)) exceeds \(Self.rowLimit) bytes")
        }
        let lane = Lane(kind: kind, part: part)
        var buffer = pending.removeValue(forKey: lane) ?? RowBuffer()
        for row in rows where failure == nil {
            buffer.append(row)
            pendingBytes += row.footprint
            guard buffer.footprint >= limits.blockBytes else { continue }
            write(buffer, in: lane)
            buffer = RowBuffer()
        }
        if buffer.footprint > 0 { pending[lane] = buffer }
        if pendingBytes > limits.pendingBytes { writePending() }
        wait(forUploadsBelow: limits.uploads, then: next)
    }

    /// Forgets all rows of a part so far. Those that are in a file stay there unused.
    package func discard(_ part: PartID) {
        for kind in [BlockKind.changes, .slice] {
            pendingBytes -= pending.removeValue(forKey: Lane(kind: kind, part: part))?.footprint ?? 0
        }
        lastSliceKeys[part] = nil
        file.blocks.removeAll { $0.part == part }
        closedFiles = closedFiles.compactMap { $0.keeping { $0.part != part } }
    }

    /// Gives the files for the manifest, once all of them are in the bucket.
    package func finish(then next: @escaping ArchiveCompletion<[DataFile]>) {
        writePending()
        closeFile()
        wait(forUploadsBelow: 1) { next($0.map { self.closedFiles }) }
    }

    private func checkOrder(of rows: [ChangedRow], in part: PartID) {
        var last = lastSliceKeys[part]
        for row in rows {
            if last?.precedes(row.key) == false { failure = .brokenBase(of: part.title(name: nil)) }
            last = row.key
        }
        lastSliceKeys[part] = last?.detached
    }

    private func writePending() {
        for (lane, buffer) in pending.sorted(by: { $0.key < $1.key }) { write(buffer, in: lane) }
        pending = [:]
    }

    private func write(_ buffer: RowBuffer, in lane: Lane) {
        pendingBytes -= buffer.footprint
        let block = RowBlock(rows: buffer.sorted())
        let offset = fileBytes.readableBytes
        do { try codec.append(block.content, to: &fileBytes, named: file.name) } catch { failure = error }
        file.blocks.append(BlockEntry(block, as: lane.kind, of: lane.part, at: offset..<fileBytes.readableBytes))
        storedBytes += fileBytes.readableBytes - offset
        if fileBytes.readableBytes >= limits.fileBytes { closeFile() }
    }

    private func closeFile() {
        guard failure == nil, !file.blocks.isEmpty else { return }
        uploads += 1
        bucket.put(fileBytes, as: file.name) { [self] result in
            uploads -= 1
            if case .failure(let error) = result { failure = failure ?? error }
            for waiter in exchange(&waiters, with: []) { wait(forUploadsBelow: waiter.uploadLimit, then: waiter.next) }
        }
        closedFiles.append(file)
        file = DataFile(point: file.point, id: scheduler.draw())
        fileBytes = ByteBuffer()
    }

    private func wait(forUploadsBelow limit: Int, then next: @escaping ArchiveCompletion<Void>) {
        if let failure { return scheduler.complete(next, with: .failure(failure)) }
        if uploads < limit { scheduler.complete(next, with: .success(())) } else { waiters.append((limit, next)) }
    }
}
