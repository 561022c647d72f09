import Ring
import StateMachines
import Synchronization

extension LogEngine {
    /// Reads a record with a lookup in the index and one positional read (``StorageEngine/get(_:token:key:)``).
    public func get(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record? {
        var older: [Candidate] = []
        var next: Candidate? = try newest(of: token, in: space, older: &older)
        var isDamaged = false
        while let candidate = next.take() {
            switch try find(candidate, token: token, key: key, in: space) {
            case .record(let record): return record
            case .otherKey: break
            case .damaged: isDamaged = true
            }
            next = older.popLast()
        }
        if isDamaged { throw .damaged }
        return nil
    }

    /// Reads a record if it is in memory (``StorageEngine/getIfCached(_:token:key:)``).
    public func getIfCached(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> CachedRead {
        try getIfCached(space, token: token, key: key, byteLimit: ObjectSize.large)
    }

    /// Does the same, but leaves a record of more than `byteLimit` bytes to a thread that may wait.
    func getIfCached(
        _ space: Space, token: UInt64, key: ByteBuffer, byteLimit: Int
    ) throws(StorageFailure) -> CachedRead {
        var older: [Candidate] = []
        guard let newest = try newest(of: token, in: space, older: &older) else { return .absent }
        if older.isEmpty { return try findIfCached(newest, token: token, key: key, in: space, byteLimit: byteLimit) }
        var isDamaged = false
        for candidate in [newest] + older.reversed() {
            do throws(StorageFailure) {
                let result = try findIfCached(candidate, token: token, key: key, in: space, byteLimit: byteLimit)
                if result != .absent { return result }
            } catch .damaged {
                isDamaged = true
            }
        }
        if isDamaged { throw .damaged }
        return .absent
    }

    /// Reads one candidate if it is in memory. The result is `absent` if it has another key.
    private func findIfCached(
        _ candidate: Candidate, token: UInt64, key: ByteBuffer, in space: Space, byteLimit: Int
    ) throws(StorageFailure) -> CachedRead {
        // Copying and checking a large record would hold up the caller as long as the disk does.
        guard !candidate.isGivenUp, candidate.slot.byteCount <= byteLimit,
            let bytes = try candidate.file.readIfCached(candidate.slot.byteCount, at: candidate.slot.offset)
        else { return .wouldBlock }
        switch candidate.examine(bytes, at: bytes.readerIndex, token: token, key: key) {
        case .record(let record): return .found(record)
        case .otherKey: return .absent
        case .damaged:
            noteDamage(candidate.slot, token: token, in: space)
            throw .damaged
        }
    }

    /// Returns the entries of a token range (``StorageEngine/scan(_:tokens:after:limit:)``).
    public func scan(
        _ space: Space, tokens: ClosedRange<UInt64>, after cursor: ScanCursor?, limit: Int
    ) -> [IndexEntry] {
        guard limit > 0 else { return [] }
        return catalog.withLock { catalog in
            var entries: [IndexEntry] = []
            guard !catalog.isClosed else { return entries }
            catalog[space].walk(from: tokens.lowerBound, after: cursor, through: tokens.upperBound) { token, slot in
                if !slot.isDrop {
                    entries.append(slot.entry(token: token, mayHaveEnded: catalog.hasSegmentEnded(of: slot)))
                }
                return entries.count < limit
            }
            return entries
        }
    }

    /// Returns a summary of each partition (``StorageEngine/summaries(in:)``).
    public func summaries(in space: TokenSpace) -> [PartitionSummary] {
        catalog.withLock { $0[.objects].summarize(in: space) }
    }

    /// Counts the records of a token range (``StorageEngine/usage(of:tokens:)``).
    public func usage(of space: Space, tokens: ClosedRange<UInt64>) -> SpaceUsage {
        if tokens == 0...UInt64.max {
            return catalog.withLock { $0.isClosed ? SpaceUsage() : $0[space].usage }
        }
        // Count in steps, so that other readers do not have to wait for a large range.
        var usage = SpaceUsage()
        var cursor: ScanCursor?
        while true {
            var left = 4096
            catalog.withLock { catalog in
                guard !catalog.isClosed else { return }
                catalog[space].walk(from: tokens.lowerBound, after: cursor, through: tokens.upperBound) { token, slot in
                    if !slot.isDrop { usage.count(slot) }
                    cursor = ScanCursor(token: token, sequence: slot.sequence)
                    left -= 1
                    return left > 0
                }
            }
            if left > 0 { return usage }
        }
    }

    /// Returns the slots of a space that point into a segment. O(keys), in steps between which others can use the
    /// index.
    func slots(of space: Space, in segment: UInt32) -> [(token: UInt64, slot: Slot)] {
        var found: [(token: UInt64, slot: Slot)] = []
        var cursor: ScanCursor?
        var left = 0
        while left == 0 {
            left = 4096
            catalog.withLock { catalog in
                catalog[space].walk(from: 0, after: cursor, through: .max) { token, slot in
                    if slot.segment == segment { found.append((token, slot)) }
                    cursor = ScanCursor(token: token, sequence: slot.sequence)
                    left -= 1
                    return left > 0
                }
            }
        }
        return found
    }

    /// Returns those of all spaces, in the order of their offsets.
    func liveSlots(in segment: UInt32) -> [Slot] {
        Space.allCases.flatMap { slots(of: $0, in: segment).map(\.slot) }.sorted { $0.offset < $1.offset }
    }

    /// Reads several records (``StorageEngine/read(_:in:)``).
    public func read(_ entries: [IndexEntry], in space: Space) throws(StorageFailure) -> [Record?] {
        var records = [Record?](repeating: nil, count: entries.count)
        let found = try locate(entries, in: space)
        // Neighbors in the index lie anywhere in the log, and a disk is several times as fast with many reads at once.
        for (_, candidate) in found.dropFirst() { candidate.prefetch() }
        var next = 0
        while next < found.count {
            // Read records that are close to each other on disk at once.
            var last = next
            let begin = found[next].candidate.slot.offset
            var end = begin + found[next].candidate.slot.byteCount
            while last + 1 < found.count, !found[next].candidate.isGivenUp {
                let following = found[last + 1].candidate.slot
                guard
                    following.segment == found[next].candidate.slot.segment, following.offset - end <= 4 << 10,
                    following.offset + following.byteCount - begin <= 1 << 20
                else { break }
                last += 1
                end = following.offset + following.byteCount
            }
            let bytes = try read(found[next].candidate, end - begin)
            for item in found[next...last] {
                let index = bytes.readerIndex + item.candidate.slot.offset - begin
                switch item.candidate.examine(bytes, at: index, token: entries[item.index].token, key: nil) {
                case .record(let record):
                    records[item.index] = record
                    noteIntact(item.candidate)
                case .otherKey: break
                case .damaged: noteDamage(item.candidate.slot, token: entries[item.index].token, in: space)
                }
            }
            next = last + 1
        }
        return records
    }

    /// Starts to load records into memory (``StorageEngine/prefetch(_:in:)``).
    public func prefetch(_ entries: [IndexEntry], in space: Space) {
        for (_, candidate) in (try? locate(entries, in: space)) ?? [] { candidate.prefetch() }
    }

    /// Loads parts of the index into the processor's caches (``StorageEngine/prefetchIndex(_:)``).
    public func prefetchIndex(_ tokens: [UInt64]) {
        catalog.withLock { $0.prefetch(tokens) }
    }

    /// Returns where the entries are now, sorted by their place on disk.
    private func locate(
        _ entries: [IndexEntry], in space: Space
    ) throws(StorageFailure) -> [(index: Int, candidate: Candidate)] {
        try catalog.withLock { (catalog: inout sending Catalog) throws(StorageFailure) in
            guard !catalog.isClosed else { throw .closed }
            var found: [(index: Int, candidate: Candidate)] = []
            found.reserveCapacity(entries.count)
            for (index, entry) in entries.enumerated() {
                guard
                    let slot = catalog.slot(of: entry.token, sequence: entry.sequence, in: space), !slot.isDrop,
                    let segment = catalog.index(of: slot.segment)
                else { continue }
                found.append((index, Candidate(slot: slot, segment: catalog.segments[segment])))
            }
            found.sort { left, right in
                (left.candidate.slot.segment, left.candidate.slot.offset)
                    < (right.candidate.slot.segment, right.candidate.slot.offset)
            }
            return found
        }
    }

    private func find(
        _ candidate: Candidate, token: UInt64, key: ByteBuffer, in space: Space
    ) throws(StorageFailure) -> Candidate.Finding {
        let bytes = try read(candidate, candidate.slot.byteCount)
        let finding = candidate.examine(bytes, at: bytes.readerIndex, token: token, key: key)
        switch finding {
        case .record: noteIntact(candidate)
        case .otherKey: break
        case .damaged: noteDamage(candidate.slot, token: token, in: space)
        }
        return finding
    }

    /// Reads bytes of a segment, from the start of a record on.
    private func read(_ candidate: Candidate, _ byteCount: Int) throws(StorageFailure) -> ByteBuffer {
        do throws(StorageFailure) {
            return try candidate.read(byteCount)
        } catch {
            noteFailedRead(of: candidate.slot.segment, error)
            throw error
        }
    }

    /// Returns the newest record of a token that is not a drop. There are rarely `older` ones, the oldest first.
    private func newest(
        of token: UInt64, in space: Space, older: inout [Candidate]
    ) throws(StorageFailure) -> Candidate? {
        try catalog.withLock { (catalog: inout sending Catalog) throws(StorageFailure) in
            guard !catalog.isClosed else { throw .closed }
            var newest: (slot: Slot, segment: Int)?
            catalog.forEachSlot(of: token, in: space) { slot in
                guard !slot.isDrop, let segment = catalog.index(of: slot.segment) else { return }
                if let newest { older.append(Candidate(slot: newest.slot, segment: catalog.segments[newest.segment])) }
                newest = (slot, segment)
            }
            guard let newest else { return nil }
            return Candidate(slot: newest.slot, segment: catalog.segments[newest.segment])
        }
    }
}

/// A record that may have the wanted key, and the file that it is in.
struct Candidate: Sendable {
    enum Finding {
        case record(Record)
        case otherKey
        case damaged
    }

    let slot: Slot
    let file: any StorageFile
    let nonce: UInt64
    /// Whether compaction could not save the record. If the disk fails to read it, it counts as damaged.
    let isGivenUp: Bool

    init(slot: Slot, segment: SegmentState) {
        self.slot = slot
        file = segment.file
        nonce = segment.nonce
        isGivenUp = segment.condition.hasBadSectors || segment.condition.keepsDamage
    }

    /// Reads bytes from the start of the record on. Returns none if it was given up, and is still unreadable.
    func read(_ byteCount: Int) throws(StorageFailure) -> ByteBuffer {
        do throws(StorageFailure) {
            return try file.read(byteCount, at: slot.offset)
        } catch {
            guard isGivenUp, error != .closed else { throw error }
            return ByteBuffer()
        }
    }

    func prefetch() {
        file.prefetch(slot.byteCount, at: slot.offset)
    }

    /// Decodes the record at an index of the bytes that were read. Everything that is returned has been verified by its
    /// checks.
    func examine(_ bytes: ByteBuffer, at index: Int, token: UInt64, key: ByteBuffer?) -> Finding {
        guard
            let head = RecordHead(in: bytes, at: index), head.sequence == slot.sequence, head.token == token,
            head.kind == .put, head.isIntact(in: bytes, at: index, offset: slot.offset, nonce: nonce),
            let stored = head.key(in: bytes, at: index)
        else { return .damaged }
        if let key, key != stored { return .otherKey }
        guard let value = head.value(in: bytes, at: index) else { return .damaged }
        return .record(Record(token: token, key: stored, value: value, hash: head.hash, sequence: head.sequence))
    }

    /// The result of comparing the key. It is `damaged` if the bytes do not match their checks.
    enum KeyFinding {
        case same
        case other
        case damaged
    }

    /// Compares the record's key, and reads only its head and key for this.
    func compareKey(_ key: ByteBuffer) throws(StorageFailure) -> KeyFinding {
        try readStart().map { $0.key == key ? .same : .other } ?? .damaged
    }
}
