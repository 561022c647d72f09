import StateMachines

/// The state that the writer shares with readers: the indexes, and the segments that they point into.
///
/// It is guarded by one mutex, which is held for work on the index and never during a call to the disk. Only the writer
/// changes it, except for counters and marks of damage, so what the writer has read stays true until it writes.
struct Catalog: ~Copyable {
    private var indexes = SpaceIndexes()
    /// Sorted by number.
    var segments: [SegmentState]
    /// The sums over all segments.
    private(set) var totals: (logBytes: Int, liveBytes: Int, endingBytes: Int, unindexedBytes: Int) = (0, 0, 0, 0)
    /// The numbers of the segments that have had damage or failed reads, in their order.
    private(set) var troubled: [UInt32] = []
    /// How often the live bytes of a segment have changed.
    private(set) var changeCount: Int = 0
    /// The time up to which values have expired, in seconds since 1970, from the last call of compaction.
    var endedBy: UInt32 = 0
    /// How many values were shrunk since the start.
    var shrunkenValues = 0
    /// How often compaction has chosen a segment, or looked for one.
    var choices = 0
    /// Whether a read has failed that the next start must repeat, so that no checkpoint may take the place of the log.
    var needsReplay = false
    var damage = DamageLedger()
    var corruptRecords = 0
    var failedWrites = 0
    var isReadOnly = false
    var isClosed = false

    init(segments: [SegmentState] = []) {
        self.segments = segments
    }

    subscript(space: Space) -> TokenIndex {
        _read { yield indexes[space] }
        _modify { yield &indexes[space] }
    }

    /// Whether the index has drops of objects.
    var hasDrops: Bool { indexes.objects.dropCount > 0 }

    /// The number of records and drops in all spaces.
    var entryCount: Int {
        var count = 0
        indexes.forEach { count += $0.usage.records + $0.dropCount }
        return count
    }

    /// The number of records with a value in all spaces.
    var recordCount: Int {
        var count = 0
        indexes.forEach { count += $0.usage.records }
        return count
    }

    /// Returns whether the index takes a further drop, if it may have this many in any case. The recovery from damage
    /// needs all of them.
    func hasRoomForDrop(limit: Int) -> Bool {
        let records = recordCount
        return entryCount - records < max(limit, records / 128) || !isSound
    }

    /// Passes every slot of a token to `body`, in the order of their sequence numbers.
    func forEachSlot(of token: UInt64, in space: Space, _ body: (Slot) -> Void) {
        indexes.forEachSlot(of: token, in: space, body)
    }

    /// Returns the slot of a token's object, unless it has none or several.
    func onlyObject(of token: UInt64) -> Slot? {
        var (last, count): (Slot?, Int) = (nil, 0)
        forEachSlot(of: token, in: .objects) { if !$0.isDrop { (last, count) = ($0, count + 1) } }
        return count == 1 && !isClosed ? last : nil
    }

    /// Returns the slot of a record, or `nil` if there is none.
    func slot(of token: UInt64, sequence: UInt64, in space: Space) -> Slot? {
        indexes.slot(of: token, sequence: sequence, in: space)
    }

    /// Prefetches the objects' index in a loop over `count` items. Call it with each index before its item is used.
    @inline(__always)
    func prefetch(at index: Int, of count: Int, token: (_ index: Int) -> UInt64?) {
        if indexes.objects.exceedsCaches, let tokens = (index..<count).prefetchGroup(token) { prefetch(tokens) }
    }

    func prefetch(_ tokens: [UInt64]) {
        indexes.objects.prefetch(tokens)
    }

    /// Returns the index in ``segments`` of the first segment with at least this number.
    func lowerBound(of number: UInt32) -> Int {
        var low = 0
        var high = segments.count
        while low < high {
            let middle = (low + high) / 2
            if segments[middle].number < number { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Returns the index of a segment in ``segments``, or `nil` if it has been deleted.
    func index(of number: UInt32) -> Int? {
        let index = lowerBound(of: number)
        return index < segments.count && segments[index].number == number ? index : nil
    }

    /// Returns the number of the first remaining segment with at least this number.
    func firstSegment(from number: UInt32) -> UInt32? {
        let index = lowerBound(of: number)
        return index < segments.count ? segments[index].number : nil
    }

    /// The oldest segment that may hold records that recovery did not see.
    var oldestDamaged: UInt32? { firstTroubled { $0.condition.isDamaged }?.number }

    /// Whether compaction has yet to save the intact records of a segment.
    var awaitsRescue: Bool {
        firstTroubled { $0.needsRescue && !$0.condition.keepsDamage && !$0.condition.awaitsStart } != nil
    }

    /// Whether the index certainly has what the next start will find.
    var isSound: Bool { troubled.isEmpty && !needsReplay }

    func firstTroubled(where isWanted: (SegmentState) -> Bool) -> SegmentState? {
        for number in troubled {
            if let index = index(of: number), isWanted(segments[index]) { return segments[index] }
        }
        return nil
    }

    /// Notes that a segment has got damage or a failed read.
    mutating func noteTrouble(in number: UInt32) {
        let place = troubled.indices.partitionPoint { troubled[$0] >= number }
        if place == troubled.count || troubled[place] != number { troubled.insert(number, at: place) }
    }

    /// Derives the totals and the troubled segments, after a start has filled in the segments.
    mutating func takeStock() {
        troubled = segments.filter(\.isTroubled).map(\.number)
        totals = (0, 0, 0, 0)
        for segment in segments {
            totals.logBytes += segment.end
            totals.liveBytes += segment.liveBytes
            totals.endingBytes += segment.endingBytes
            for span in segment.unindexed.spans { totals.unindexedBytes += span.byteCount }
        }
    }

    mutating func append(_ segment: SegmentState) {
        segments.append(segment)
        totals.logBytes += segment.end
    }

    mutating func extend(_ number: UInt32, to end: Int) {
        if let index = index(of: number) { totals.logBytes += end - exchange(&segments[index].end, with: end) }
    }

    /// Removes a segment without live bytes, and forgets the unindexed drops that have waited only for it. Returns its
    /// file. O(segments).
    mutating func removeSegment(_ number: UInt32) -> (any StorageFile)? {
        guard let place = index(of: number) else { return nil }
        let removed = segments.remove(at: place)
        totals.logBytes -= removed.end
        troubled.removeAll { $0 == number }
        guard totals.unindexedBytes > 0 else { return removed.file }
        for index in place..<segments.count
        where segments[index].unindexed.spans.contains(where: { $0.oldest <= number }) {
            forgetUnneededDrops(at: index)
        }
        return removed.file
    }

    /// Counts a drop as live in its segment, without an entry in the index.
    mutating func addUnindexed(_ drop: Slot) {
        guard let index = index(of: drop.segment) else { return }
        segments[index].unindexed.add(UnindexedDrops.Span(drop))
        count(drop, sign: 1)
        totals.unindexedBytes += drop.byteCount
    }

    /// Forgets the unindexed drops of a segment that hide nothing any more; with `areCopied`, all of them.
    mutating func forgetUnneededDrops(at index: Int, areCopied: Bool = false) {
        var drops = segments[index].unindexed
        let own = segments[index].number
        let byteCount = drops.remove { areCopied || barrier(oldest: $0.oldest, written: $0.written, own: own) == nil }
        segments[index].unindexed = drops
        segments[index].liveBytes -= byteCount
        totals.liveBytes -= byteCount
        totals.unindexedBytes -= byteCount
    }

    /// Returns the first segment for which an unindexed drop of a segment waits.
    func firstBarrier(of segment: SegmentState) -> UInt32? {
        segment.unindexed.spans.compactMap { barrier(oldest: $0.oldest, written: $0.written, own: segment.number) }
            .min()
    }

    /// Returns the segment that a drop has to wait for: the first remaining one that may hold a record that it hides.
    /// Its own does not count, since the two are deleted together. Returns `nil` if the drop is no longer needed.
    func barrier(oldest: UInt32, written: UInt32, own: UInt32) -> UInt32? {
        guard var first = firstSegment(from: oldest) else { return nil }
        if first == own {
            guard own < .max, let next = firstSegment(from: own + 1) else { return nil }
            first = next
        }
        return first <= written ? first : nil
    }

    /// Adds a slot and counts its bytes as live in its segment.
    mutating func insert(_ token: UInt64, _ slot: Slot, in space: Space) {
        self[space].insert(token, slot)
        count(slot, sign: 1)
    }

    /// Removes a slot, and counts its bytes as garbage in its segment.
    @discardableResult
    mutating func remove(_ token: UInt64, sequence: UInt64, in space: Space) -> Slot? {
        guard let slot = self[space].remove(token, sequence: sequence) else { return nil }
        damage.remove(sequence)
        count(slot, sign: -1)
        return slot
    }

    /// Removes the slot of an object and inserts a newer one, with one search. Returns `false` and does nothing unless
    /// the old record is the last one of its token.
    mutating func supersedeObject(_ token: UInt64, sequence: UInt64, by slot: Slot) -> Bool {
        guard let old = indexes.objects.supersede(token, sequence: sequence, by: slot) else { return false }
        damage.remove(sequence)
        count(old, sign: -1)
        count(slot, sign: 1)
        return true
    }

    /// Removes the twins that compaction has not copied: they have the key of the newer record, or are lost anyway.
    mutating func removeTwins(leftIn segment: UInt32) {
        guard let index = index(of: segment) else { return }
        for (sequence, twin) in segments[index].twins.sorted(by: { $0.key < $1.key })
        where slot(of: twin.token, sequence: sequence, in: .objects)?.segment == segment {
            remove(twin.token, sequence: sequence, in: .objects)
        }
        segments[index].twins = [:]
    }

    /// Points the index to a record's new place.
    mutating func move(_ token: UInt64, to slot: Slot, in space: Space) {
        guard let position = self[space].position(of: token, sequence: slot.sequence),
            let old = self[space].entry(at: position)?.slot
        else { return }
        self[space].replace(at: position, with: slot)
        damage.remove(slot.sequence)
        count(old, sign: -1)
        count(slot, sign: 1)
    }

    /// Returns whether a record has a time to live, and all values of its segment that have one have expired.
    func hasSegmentEnded(of slot: Slot) -> Bool {
        guard slot.ends, let index = index(of: slot.segment) else { return false }
        return segments[index].ends.steps.last?.end ?? 0 <= endedBy
    }

    /// Notes when a value expires that was written to a segment.
    mutating func noteEnd(_ state: ValueState, valueByteCount: Int, in segment: UInt32) {
        guard case .ending(let end) = state, let index = index(of: segment) else { return }
        segments[index].ends.add(valueByteCount, endingAt: end)
    }

    private mutating func count(_ slot: Slot, sign: Int) {
        if let index = index(of: slot.segment) {
            segments[index].liveBytes += sign * slot.byteCount
            totals.liveBytes += sign * slot.byteCount
            changeCount += 1
            guard slot.ends else { return }
            segments[index].endingBytes += sign * slot.byteCount
            totals.endingBytes += sign * slot.byteCount
        }
    }

    /// O(segments) if values expire, otherwise O(1).
    var statistics: StorageStatistics {
        var statistics = StorageStatistics()
        statistics.records = recordCount
        statistics.logBytes = totals.logBytes
        statistics.liveBytes = totals.liveBytes
        if totals.endingBytes > 0 {
            for segment in segments { statistics.liveBytes -= segment.endedBytes(by: endedBy) }
        }
        statistics.segments = segments.count
        statistics.shrunkenValues = shrunkenValues
        statistics.corruptRecords = corruptRecords
        statistics.damagedRecords = damage.count
        statistics.failedWrites = failedWrites
        statistics.isReadOnly = isReadOnly
        return statistics
    }
}
