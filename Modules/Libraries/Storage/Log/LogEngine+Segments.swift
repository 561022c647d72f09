import Hashing
import StateMachines
import Synchronization

/// The names of the store's files.
enum FileName {
    static let manifest = "MANIFEST"
    static let newManifest = "MANIFEST.new"

    static func segment(_ number: UInt32) -> String { "segment-" + padded(number) + ".log" }
    static func checkpoint(_ number: UInt32) -> String { "index-" + padded(number) + ".checkpoint" }

    static func keyTable(_ number: UInt32) -> String { "keys-" + padded(number) + ".table" }

    /// Returns the number of the segment that a key table belongs to, or `nil` for any other name.
    static func keyTableNumber(_ name: String) -> UInt32? {
        guard name.hasPrefix("keys-"), name.hasSuffix(".table") else { return nil }
        return UInt32(name.dropFirst("keys-".count).dropLast(".table".count))
    }

    /// Returns the number in the name of a segment's file, or `nil` for any other name.
    static func segmentNumber(_ name: String) -> UInt32? {
        guard name.hasPrefix("segment-"), name.hasSuffix(".log") else { return nil }
        return UInt32(name.dropFirst("segment-".count).dropLast(".log".count))
    }

    static func isCheckpoint(_ name: String) -> Bool {
        name.hasPrefix("index-") && name.hasSuffix(".checkpoint")
    }

    private static func padded(_ number: UInt32) -> String {
        let digits = String(number)
        return String(repeating: "0", count: 10 - digits.count) + digits
    }
}

extension LogEngine {
    func path(_ name: String) -> String { directory + "/" + name }

    /// Creates a new segment. The current one is sealed at its end.
    func openSegment(for byteCount: Int, _ use: SpaceUse, _ writer: inout Writer) throws(StorageFailure) {
        guard writer.nextSegment < .max, catalog.withLock({ $0.segments.count }) < Manifest.segmentLimit else {
            throw .unsupported("more than \(Manifest.segmentLimit) segments in one store")
        }
        // Buffered batches must be on disk before anything in the new segment is.
        try syncActive(&writer)
        let capacity = max(configuration.segmentByteCount, SegmentHeader.byteCount + byteCount)
        let needed = SegmentHeader.byteCount + byteCount
        let wanted = min(capacity, max(needed, preallocation(for: writer)))
        let allocated = try extent(from: 0, needed: needed, wanted: wanted, use, &writer)
        let number = writer.nextSegment
        let nonce = nonce(for: number, sequence: writer.nextSequence)
        let name = path(FileName.segment(number))
        let file = try fileSystem.createFresh(name)
        writer.nextSegment += 1
        do {
            try file.preallocate(allocated)
            var header = ByteBuffer()
            SegmentHeader(number: number, nonce: nonce).encode(into: &header)
            try file.write([header], at: 0)
            try file.dataSync()
            try fileSystem.syncDirectory(directory)
            let state = SegmentState(number: number, nonce: nonce, file: file, end: SegmentHeader.byteCount)
            try saveManifest(&writer, adding: state)
            // It closes a file, which has to wait for the end of the lock.
            _ = catalog.withLock { catalog in
                catalog.append(state)
                return files.shareFile(of: &catalog.segments, at: catalog.segments.count - 1 - files.keptCount)
            }
        } catch {
            if !writer.isReadOnly { try? fileSystem.unlink(name) }
            throw error
        }
        writer.active = Writer.Active(
            number: number, nonce: nonce, file: file, end: SegmentHeader.byteCount,
            durable: SegmentHeader.byteCount, allocated: allocated, capacity: capacity)
    }

    private func nonce(for number: UInt32, sequence: UInt64) -> UInt64 {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(number, sequence)
        return Checksum.of(bytes, seed: configuration.seed)
    }

    /// Ends a segment after a failed write or sync, and tries to exclude the batch for good. Returns the error to
    /// throw.
    ///
    /// A failed sync is never repeated: the kernel has dropped the pages that it could not write, so the second one
    /// would succeed without them (PostgreSQL's "fsyncgate", 2018).
    func abandon(
        after failure: StorageFailure, syncing hasBuffered: Bool, _ writer: inout Writer
    ) -> StorageFailure {
        catalog.withLock { $0.failedWrites += 1 }
        if hasBuffered, let active = writer.active, (try? active.file.dataSync()) != nil {
            // The write failed, not a sync, so earlier batches of this segment can still be synced.
            writer.active?.durable = active.end
        }
        if let active = writer.active, active.durable < active.end {
            writer.unsyncedTails.append(Writer.UnsyncedTail(segment: active.number, offset: active.durable))
            // Another process has to rewrite them if this one ends before it can.
            catalog.withLock { catalog in
                if let index = catalog.index(of: active.number) { catalog.segments[index].unsynced = active.durable }
            }
        }
        writer.active = nil
        if failure == .closed { return failure }
        do {
            try saveManifest(&writer)
            return failure
        } catch {
            return .outcomeUnknown(failure.description)
        }
    }

    /// Syncs the buffered batches.
    func syncActive(_ writer: inout Writer) throws(StorageFailure) {
        guard let active = writer.active, active.durable < active.end else { return }
        do {
            try active.file.dataSync()
            writer.active?.durable = active.end
        } catch {
            // The batches are complete in the page cache but perhaps not on disk. The segment ends after them.
            let result = abandon(after: error, syncing: false, &writer)
            throw result == .closed || result.isOutcomeUnknown ? result : .outcomeUnknown(result.description)
        }
    }

    /// Writes the manifest, with one segment added or omitted if the caller says so.
    ///
    /// A failure before the rename changes nothing. After it, it is unknown which manifest is on disk. Both are correct
    /// only if nothing more is written, so the engine is read-only until it is opened again.
    func saveManifest(
        _ writer: inout Writer, adding segment: SegmentState? = nil, omitting omitted: UInt32? = nil,
        isClean: Bool = false
    ) throws(StorageFailure) {
        var manifest = Manifest()
        manifest.isClean = isClean
        manifest.nextSegment = writer.nextSegment
        manifest.nextSequence = writer.nextSequence
        manifest.nextCheckpoint = writer.nextCheckpoint
        manifest.checkpoint = writer.checkpoint
        manifest.lossSequence = writer.lossSequence
        manifest.hasUnindexedDrops = catalog.withLock { $0.totals.unindexedBytes > 0 }
        let active = segment == nil && !isClean ? writer.active : nil
        manifest.segments = catalog.withLock { catalog in
            catalog.segments.lazy.filter { $0.number != omitted }.map { state in
                state.manifestEntry(writtenUpTo: state.number == active?.number ? active?.durable : nil)
            }
        }
        if let segment {
            manifest.segments.append(Manifest.Segment(number: segment.number, nonce: segment.nonce, end: 0))
        }
        do {
            try manifest.write(to: fileSystem, directory: directory)
            writer.hasAnnouncedDrops = manifest.hasUnindexedDrops
        } catch {
            if error.isOutcomeUnknown {
                writer.isReadOnly = true
                catalog.withLock { $0.isReadOnly = true }
            }
            throw error
        }
    }
}

extension FileSystem {
    /// Creates a file, and replaces one with this name. An earlier failure may have left it, and nothing refers to it.
    func createFresh(_ path: String) throws(StorageFailure) -> any StorageFile {
        do {
            return try createFile(path)
        } catch .alreadyExists {
            try unlink(path)
            return try createFile(path)
        }
    }
}

extension Manifest {
    /// Replaces the manifest on disk by this one. Throws ``StorageFailure/outcomeUnknown(_:)`` if a crash may leave
    /// either of the two. After any other failure, it is the old one.
    func write(to fileSystem: any FileSystem, directory: String) throws(StorageFailure) {
        var bytes = ByteBuffer()
        encode(into: &bytes)
        let path = directory + "/" + FileName.newManifest
        let file = try fileSystem.createFresh(path)
        try file.write([bytes], at: 0)
        try file.dataSync()
        do {
            try fileSystem.rename(path, to: directory + "/" + FileName.manifest)
            try fileSystem.syncDirectory(directory)
        } catch {
            throw .outcomeUnknown(error.description)
        }
    }
}
