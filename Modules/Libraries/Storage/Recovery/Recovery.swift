import StateMachines

/// Opens an existing store: reads the manifest, the checkpoint, and the log after it.
///
/// It fails if a later version wrote the store, or if the disk cannot read the directory or the manifest, or without a
/// manifest the header of a segment. Anything else that it could not read is in the report.
struct Recovery: ~Copyable {
    let fileSystem: any FileSystem
    let directory: String
    let configuration: LogEngine.Configuration
    let files: SegmentFiles
    var catalog = Catalog()
    var report = RecoveryReport()
    /// Records with a readable head and a damaged value. They are lost if they turn out to be the newest of their keys.
    var damagedRecords: [(space: Space, token: UInt64, sequence: UInt64, key: ByteBuffer)] = []
    var highestSequence: UInt64 = 0
    var headSearch = HeadSearch()
    /// Whether records may be missing whose keys cannot be read.
    var hasLoss = false
    /// Whether records may be missing that the disk failed to read. Another start may be able to read them.
    var isBlind = false
    /// The value of ``LogEngine/lossSequence``.
    private(set) var lossSequence: UInt64 = 0
    /// Batches that were read, but that no later batch marks as durable.
    var unsyncedTails: [Writer.UnsyncedTail] = []

    init(_ fileSystem: any FileSystem, directory: String, _ configuration: LogEngine.Configuration) {
        files = SegmentFiles(on: fileSystem, in: directory, limit: configuration.openSegmentLimit)
        self.fileSystem = fileSystem
        self.directory = directory
        self.configuration = configuration
    }

    /// Fills the catalog, and returns a writer that continues where the last one ended.
    mutating func run() throws(StorageFailure) -> Writer {
        let names = try fileSystem.list(directory)
        var manifest: Manifest
        if let found = try readManifest(names) {
            manifest = found
            removeOrphans(names, manifest)
        } else {
            manifest = try rebuildManifest(names)
        }
        openSegments(manifest)
        report.wasClean = (manifest.isClean || report.isNew) && !report.isDamaged
        var begin: (segment: UInt32, offset: Int) = (0, 0)
        var writer = Writer()
        if let checkpoint = manifest.checkpoint {
            let reading = readCheckpoint(checkpoint)
            if reading == .complete {
                begin = (checkpoint.segment, Int(truncatingIfNeeded: checkpoint.offset))
                writer.checkpointEntryCount = catalog.entryCount
            } else {
                // The log has the same content.
                catalog = Catalog(segments: catalog.segments)
                for index in catalog.segments.indices { catalog.segments[index].unindexed = UnindexedDrops() }
                manifest.checkpoint = nil
                if reading == .damaged { report.wasClean = false }
            }
        }
        let unsealed = Set(manifest.segments.filter { $0.end == 0 }.map(\.number))
        for index in catalog.segments.indices where catalog.segments[index].number >= begin.segment {
            let state = catalog.segments[index]
            let isOpen = unsealed.contains(state.number)
            let start =
                state.number == begin.segment ? max(begin.offset, SegmentHeader.byteCount) : SegmentHeader.byteCount
            switch state.file {
            case is UnopenedFile: isBlind = true
            case is MissingFile: hasLoss = hasLoss || isOpen || state.end > start
            default:
                if isOpen, !hasHeader(state) {
                    // At the end of the log, only the header distinguishes an erased file from one that was not written
                    // yet.
                    hasLoss = true
                    report.damagedRegions += 1
                    catalog.segments[index].condition.noteDamage()
                }
                replay(index, from: start, isOpen: isOpen)
            }
        }
        if report.manifestLost, !names.contains(where: { $0.hasSuffix(Self.asideSuffix) }),
            !names.contains(FileName.manifest), report.recordsReplayed == 0,
            names.compactMap(FileName.segmentNumber).allSatisfy({ $0 == 1 })
        {
            // The process crashed during the very first write: there never was a manifest.
            (report.manifestLost, report.segmentsLost, report.isNew, hasLoss) = (false, 0, true, false)
        }
        writer.nextSegment = max(manifest.nextSegment, (catalog.segments.last?.number ?? 0) + 1)
        writer.nextCheckpoint = max(manifest.nextCheckpoint, 1)
        writer.checkpoint = manifest.checkpoint
        writer.nextSequence = max(manifest.nextSequence, highestSequence + 1)
        if report.isDamaged || !report.wasClean {
            // Leave a gap, because the records that could not be read may have had higher sequence numbers.
            writer.nextSequence += 1 << 24
        }
        writer.unsyncedTails = unsyncedTails
        writer.lossSequence = hasLoss ? writer.nextSequence : manifest.lossSequence
        lossSequence = isBlind ? writer.nextSequence : writer.lossSequence
        report.isPartial = isBlind
        finalizeIndex(&writer)
        if report.wasClean, let checkpoint = manifest.checkpoint {
            resume(checkpoint, &writer)
        }
        return writer
    }

    /// Continues the last segment after a clean stop, so that frequent restarts do not create many short segments.
    private func resume(_ checkpoint: Manifest.Checkpoint, _ writer: inout Writer) {
        guard
            let last = catalog.segments.last, last.number == checkpoint.segment, last.end == Int(checkpoint.offset),
            let allocated = try? last.file.byteCount()
        else { return }
        writer.active = Writer.Active(
            number: last.number, nonce: last.nonce, file: last.file, end: last.end, durable: last.end,
            allocated: allocated, capacity: max(configuration.segmentByteCount, last.end))
    }
}
