import StateMachines
import Synchronization

extension LogEngine {
    /// Returns whether a write fits (``StorageEngine/hasRoom(for:_:)``). Asks the file system only if the bytes are not
    /// allocated yet.
    public func hasRoom(for byteCount: Int, _ use: SpaceUse) -> Bool {
        guard reserve.byteCount > 0 else { return true }
        return writer.withLock { writer in
            if let active = writer.active, active.end + byteCount <= active.allocated { return true }
            // If the free space is unknown, the write itself will show whether it fits.
            guard let free = freeSpace(&writer) else { return true }
            return free - byteCount >= reserve.floor(for: use)
        }
    }

    /// The number of bytes that are allocated ahead of the log's end.
    var allocatedRoom: Int { writer.withLock { $0.active.map { $0.allocated - $0.end } ?? 0 } }

    /// Makes sure that `byteCount` bytes fit after the end of the log. Unless batches are large, the new space is
    /// filled with zeros, so that syncs change no metadata.
    func makeRoom(for byteCount: Int, _ use: SpaceUse, _ writer: inout Writer) throws(StorageFailure) {
        if !writer.isIdle { writer.meanBatchByteCount += (byteCount - writer.meanBatchByteCount) / 16 }
        guard let active = writer.active, active.end + byteCount <= active.capacity else {
            try openSegment(for: byteCount, use, &writer)
            return
        }
        let needed = active.end + byteCount
        guard needed > active.allocated else { return }
        let wanted = min(active.capacity, max(needed, active.allocated + preallocation(for: writer)))
        let target = try extent(from: active.allocated, needed: needed, wanted: wanted, use, &writer)
        // If space may run out, the zeros also show that before the batch is written.
        let hasAmpleSpace = reserve.byteCount > 0 && target == wanted && !writer.isShort
        let expectedByteCount = writer.isIdle ? byteCount : writer.meanBatchByteCount
        if expectedByteCount < configuration.largeBatchByteCount || !hasAmpleSpace {
            try active.file.preallocate(target)
        }
        writer.active?.allocated = target
    }

    /// Returns the number of bytes to allocate ahead of the log's end. Compaction of an idle store needs none.
    func preallocation(for writer: Writer) -> Int {
        writer.isIdle ? 0 : configuration.preallocationByteCount
    }

    /// Returns the new length of a file: the wanted one, or only the needed one if more would use a part of the
    /// reserve. This way, a new value cannot use up space that was allocated for a delete.
    func extent(
        from allocated: Int, needed: Int, wanted: Int, _ use: SpaceUse, _ writer: inout Writer
    ) throws(StorageFailure) -> Int {
        guard reserve.byteCount > 0, let free = freeSpace(&writer) else { return wanted }
        if free - (wanted - allocated) >= reserve.byteCount { return wanted }
        guard free - (needed - allocated) >= reserve.floor(for: use) else { throw .full }
        return needed
    }

    /// Returns the free bytes of the disk, or `nil` if they are unknown. Notes whether they run short.
    func freeSpace(_ writer: inout Writer) -> Int? {
        guard let space = try? fileSystem.space(directory) else { return nil }
        writer.isShort = space.free < 2 * reserve.byteCount
        writer.isRoomy = space.free > space.total / 2
        return space.free
    }
}
