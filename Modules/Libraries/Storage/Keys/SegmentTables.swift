import StateMachines
import Synchronization

/// The key tables of a log: a file for each sealed segment or for a range of them, and runs in memory for the last one.
///
/// Readers build what is missing. The writer never uses this, so a write does not wait for a table.
struct SegmentTables: Sendable {
    /// What is in memory of a segment's keys.
    private struct Part: Sendable {
        var stored: KeyTable?
        var runs: KeyRuns = KeyRuns()
        /// The offset up to which the tables have the segment's keys.
        var end: Int = SegmentHeader.byteCount
        /// As in ``SegmentKeys/unknown``.
        var unknown: [IndexEntry]?
    }

    /// The bytes of the log that one reader may read to store tables. The next one goes on from there.
    private static let readerByteLimit: Int = 256 << 20
    /// The number of calls that build nothing after a table could not be stored.
    private static let buildsAfterFailure: Int = 60

    private var parts: [UInt32: Part] = [:]
    /// The segments that have a file, once the directory was listed.
    private var files: Set<UInt32>?
    private var merged: MergedTables = MergedTables()
    private var merge: TableMerge?
    private var bytesRead: Int = 0
    private var skippedBuilds: Int = 0
    private(set) var storedCount: Int = 0
    var isClosed: Bool = false
    /// The bytes of segments that await their build, up to which a reader builds them although it could do without.
    var optionalByteLimit: Int = 128 << 20

    /// Returns tables with the key of each object that is stored from before this call until after it.
    ///
    /// Throws ``StorageFailure/busy`` if too many have yet to be built.
    mutating func all(of engine: LogEngine) throws(StorageFailure) -> KeyTableSet {
        try begin(in: engine)
        return try tables(of: 0...UInt32.max, in: engine)
    }

    private mutating func tables(of numbers: ClosedRange<UInt32>, in engine: LogEngine) throws(StorageFailure)
        -> KeyTableSet
    {
        var all: KeyTableSet = KeyTableSet()
        var number: UInt32 = numbers.lowerBound
        // One at a time, because compaction moves records to later segments meanwhile.
        while let (segment, isLast) = engine.segment(from: number), numbers.contains(segment.number) {
            if let (table, last) = merged.table(around: segment.number, in: engine) {
                all.tables.append(table)
                number = last + 1
                continue
            }
            let part: Part = isLast ? try extend(segment, in: engine) : try load(segment, in: engine)
            all.tables += part.stored.map { [$0] } ?? part.runs.tables
            all.unknown += part.unknown ?? []
            number = segment.number + 1
        }
        return all
    }

    /// Takes a step of a merge, if one is due. Returns the bytes that it has read, or `nil` if there is nothing to do.
    mutating func mergeStep(in engine: LogEngine) -> Int? {
        guard !isClosed, files != nil, skippedBuilds == 0 else { return nil }
        do throws(StorageFailure) {
            if merge == nil {
                guard let range = engine.catalog.withLock({ [merged] in merged.dueRange(in: $0) }) else { return nil }
                let inputs: KeyTableSet = try tables(of: range, in: engine)
                guard inputs.unknown.isEmpty else { throw .damaged }
                merge = try TableMerge(inputs.tables, of: range, in: engine)
            }
            if let byteCount = try merge?.step(in: engine) { return byteCount }
            if let result = merge.take()?.result { merged.add(result, in: engine) }
            try begin(in: engine)
            return 0
        } catch {
            for table in merge.take()?.inputs ?? [] where table.hasFailed { discard(table, of: engine) }
            try? engine.fileSystem.unlink(engine.path(TableMerge.fileName))
            if error != .busy { skippedBuilds = Self.buildsAfterFailure }
            return nil
        }
    }

    /// Writes missing files until about `byteLimit` bytes of the log are read, and removes those of deleted segments.
    mutating func build(in engine: LogEngine, byteLimit: Int) throws(StorageFailure) {
        try begin(in: engine)
        guard skippedBuilds == 0 else { return skippedBuilds -= 1 }
        var number: UInt32 = 0
        while bytesRead < byteLimit, case (let segment, false)? = engine.segment(from: number) {
            number = (merged.range(around: segment.number)?.upperBound ?? segment.number) + 1
            guard awaitsBuild(segment) else { continue }
            guard engine.hasRoomForTable(of: segment.end) else { return }
            // Set first, because the attempt may throw.
            skippedBuilds = Self.buildsAfterFailure
            _ = try load(segment, in: engine)
            guard let part = parts[segment.number], part.stored != nil || part.unknown != nil else { return }
            skippedBuilds = 0
            if part.stored != nil { parts[segment.number] = nil }
        }
    }

    /// Returns whether ``build(in:byteLimit:)`` has little left to do.
    mutating func areNearlyBuilt(in engine: LogEngine) -> Bool {
        guard (try? begin(in: engine)) != nil else { return false }
        var (missing, number): (Int, UInt32) = (0, 0)
        while missing <= optionalByteLimit, case (let segment, false)? = engine.segment(from: number) {
            number = (merged.range(around: segment.number)?.upperBound ?? segment.number) + 1
            if awaitsBuild(segment) { missing += segment.end }
        }
        return missing <= optionalByteLimit
    }

    /// Returns whether a sealed segment lacks a file that is worth building before a reader needs it. Compaction takes
    /// a segment with little live data soon, and a damaged one first.
    private func awaitsBuild(_ segment: SegmentState) -> Bool {
        files?.contains(segment.number) == false && parts[segment.number]?.unknown == nil
            && segment.condition == .sound && segment.liveBytes >= segment.end / 4
            && merged.range(around: segment.number) == nil
    }

    /// Removes the file of a table that cannot be read, so that it is built again.
    mutating func discard(_ table: KeyTable, of engine: LogEngine) {
        if let number = parts.first(where: { $0.value.stored === table })?.key { remove(number, from: engine) }
        merged.remove(from: engine) { $0.table === table }
    }

    private mutating func begin(in engine: LogEngine) throws(StorageFailure) {
        guard !isClosed else { throw .closed }
        bytesRead = 0
        if files == nil {
            let names: [String] = try engine.fileSystem.list(engine.directory)
            files = Set(names.compactMap(FileName.keyTableNumber))
            merged = MergedTables(among: names, in: engine)
        }
        // A merge goes on reading the tables of deleted segments.
        let inUse: ClosedRange<UInt32>? = merge?.result.segments
        let known: [UInt32] = (Array(files ?? []) + parts.keys).filter { inUse?.contains($0) != true }
        let gone: [UInt32] = engine.catalog.withLock { [merged] catalog in
            known.filter { catalog.index(of: $0) == nil || merged.range(around: $0) != nil }
        }
        for number in gone.sorted() { remove(number, from: engine) }
        merged.remove(from: engine) { table in
            inUse?.overlaps(table.segments) != true
                && engine.catalog.withLock { $0.indices(of: table.segments).isEmpty }
        }
    }

    private mutating func remove(_ number: UInt32, from engine: LogEngine) {
        parts[number] = nil
        // If this fails, the next start finds the file again.
        if files?.remove(number) != nil { try? engine.fileSystem.unlink(engine.path(FileName.keyTable(number))) }
    }

    /// Adds the keys that were written to the last segment since the previous call.
    private mutating func extend(_ segment: SegmentState, in engine: LogEngine) throws(StorageFailure) -> Part {
        var part: Part = parts[segment.number] ?? Part()
        guard part.end < segment.end else { return part }
        let keys: SegmentKeys = try SegmentKeys(of: segment, from: part.end, in: engine)
        try part.runs.add(keys.builder)
        (part.end, part.unknown) = (segment.end, keys.unknown ?? part.unknown)
        parts[segment.number] = part
        return part
    }

    /// Returns the keys of a sealed segment: from memory, from its file, or from the log.
    private mutating func load(_ segment: SegmentState, in engine: LogEngine) throws(StorageFailure) -> Part {
        if let part = parts[segment.number], part.end == segment.end, part.stored != nil || part.unknown != nil {
            return part
        }
        let seed: UInt64 = segment.tableSeed
        let path: String = engine.path(FileName.keyTable(segment.number))
        var part: Part = Part(end: segment.end)
        if files?.contains(segment.number) == true {
            part.stored = try? KeyTable(path: path, on: engine.fileSystem, seed: seed)
        }
        if part.stored == nil {
            guard bytesRead < Self.readerByteLimit else { throw .busy }
            remove(segment.number, from: engine)
            var keys: SegmentKeys = try SegmentKeys(of: segment, from: SegmentHeader.byteCount, in: engine)
            bytesRead += keys.bytesRead
            let builder: KeyTableBuilder = exchange(&keys.builder, with: KeyTableBuilder())
            if let unknown = keys.unknown {
                // This is not stored, because another start may have further live records in the segment.
                part.unknown = unknown
                try part.runs.add(builder)
            } else {
                let (blocks, directory) = builder.finish(seed: seed)
                // Without room on the disk, the table serves this reader only.
                guard Self.write([blocks, directory.encode(seed: seed)], to: path, in: engine) else {
                    return Part(stored: KeyTable(directory, at: .memory(blocks), seed: seed))
                }
                files?.insert(segment.number)
                storedCount += 1
                part.stored = KeyTable(directory, at: .file(path, engine.fileSystem), seed: seed)
            }
        }
        parts[segment.number] = part
        return part
    }

    /// Writes a file, and returns whether that has succeeded. It needs no sync: a torn table fails its checks.
    private static func write(_ pieces: [ByteBuffer], to path: String, in engine: LogEngine) -> Bool {
        guard engine.hasRoomForTable(of: pieces.reduce(0) { $0 + $1.readableBytes }) else { return false }
        if (try? engine.fileSystem.createFresh(path).write(pieces, at: 0)) != nil { return true }
        try? engine.fileSystem.unlink(path)
        return false
    }
}

extension LogEngine {
    /// Whether a reader gets the tables without much building. On a full disk, each would build the missing ones again.
    var hasTablesAtHand: Bool { hasRoomForTable(of: 0) && tables.withLock { $0.areNearlyBuilt(in: self) } }

    /// Returns whether a file leaves the reserve free. Unlike a batch, it cannot use the space of the last segment.
    func hasRoomForTable(of byteCount: Int) -> Bool {
        ((try? fileSystem.space(directory).free) ?? .max) - byteCount >= reserve.floor(for: .write)
    }

    /// Returns the first segment with at least this number.
    fileprivate func segment(from number: UInt32) -> (segment: SegmentState, isLast: Bool)? {
        catalog.withLock { catalog in
            let index: Int = catalog.lowerBound(of: number)
            return index < catalog.segments.count ? (catalog.segments[index], index == catalog.segments.count - 1) : nil
        }
    }
}
