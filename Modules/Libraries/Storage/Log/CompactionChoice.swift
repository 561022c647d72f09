/// Chooses the segment to compact.
///
/// Damaged segments come first. Otherwise, while the log is too long for its live data, it is the one with the most
/// garbage. Its share of garbage is at least the average, so each copied byte frees more than `threshold − 1` bytes. If
/// the disk runs short of space, any segment qualifies that is at least 1/30 garbage. In each case, there must be space
/// for a copy of the live data.
///
/// Each failed sync ends a segment early. If there are too many short ones, they are merged, because each has an open
/// file.
///
/// The segment that is being written is taken once expired values fill a quarter of a segment, and hardly anything else
/// in it is live. An idle store takes every segment that is a tenth garbage, this one too. So does a store that has
/// shrunk by a tenth, once.
///
/// Groups rewrite heads and pages in order to shrink, so the reserve fills with garbage that these rules would leave.
/// Once a quarter of it is used, far less garbage is enough, and the segment that is being written competes too.
/// However many other segments there are, they then keep at most 1/16 of the reserve as garbage.
struct CompactionChoice {
    let configuration: LogEngine.Configuration
    /// The segment that is being written.
    let active: UInt32?
    /// The free bytes of the disk.
    let free: Int
    let isShort: Bool
    let isIdle: Bool
    let reserve: SpaceReserve
    /// Whether half of the disk is free, so that a longer log is worth the copies that it saves.
    var isRoomy: Bool = false
    /// The segments before this one are from before the store has last shrunk.
    var shrunkenBefore: UInt32 = 0

    private static let shortSegmentLimit = 16

    /// Returns the number of the segment, or `nil` if none is worth it. O(segments).
    func segment(in catalog: borrowing Catalog) -> UInt32? {
        let isNearlyOut = free < reserve.floor(for: .copy)
        let shareOfReserve = reserve.byteCount / 16 / max(catalog.segments.count, 1)
        var live = 0
        var total = 0
        var best: (garbage: Int, number: UInt32)?
        var oldest: UInt32?
        var expired: UInt32?
        var shortest: (byteCount: Int, number: UInt32)?
        var shortCount = 0
        for segment in catalog.segments {
            if segment.condition.keepsDamage {
                // It stays as it is until everything in it has been replaced.
                if segment.liveBytes == 0 { return segment.number }
                continue
            }
            let ended = segment.endedBytes(by: catalog.endedBy)
            let needed = segment.liveBytes - ended
            live += needed
            total += segment.end
            guard !segment.condition.awaitsStart, segment.nextTry <= catalog.choices else { continue }
            let garbage = segment.end - SegmentHeader.byteCount - segment.copiedHeaderBytes - needed
            let isLastResort = isNearlyOut && garbage > min(max(segment.end / 512, 4 << 10), shareOfReserve)
            let isWorthwhile = (garbage * (isShort ? 30 : 10) > segment.end || isLastResort) && needed < free
            // Without a minimum, each pause of a few writes would cost a new segment.
            if isIdle || segment.number < shrunkenBefore, isWorthwhile, garbage >= configuration.idleGarbageByteCount {
                oldest = oldest ?? segment.number
            }
            if segment.number == active {
                if ended >= configuration.segmentByteCount / 4, needed <= segment.end / 8 { expired = segment.number }
                if isLastResort, isWorthwhile, garbage > max(configuration.segmentByteCount / 4, best?.garbage ?? 0) {
                    best = (garbage, segment.number)
                }
                continue
            }
            if segment.needsRescue, needed < free { return segment.number }
            // This only frees space.
            if segment.liveBytes == 0 { return segment.number }
            if segment.end < configuration.segmentByteCount / 16 {
                shortCount += 1
                if needed < free, segment.end < shortest?.byteCount ?? .max { shortest = (segment.end, segment.number) }
            }
            if isWorthwhile, garbage > best?.garbage ?? 0 { best = (garbage, segment.number) }
        }
        // Older segments go first, because drops in later ones wait for them.
        if let oldest { return oldest }
        if shortCount > Self.shortSegmentLimit, let shortest { return shortest.number }
        let threshold: Double = isRoomy ? configuration.roomyThreshold : configuration.compactionThreshold
        guard isShort || Double(total) > threshold * Double(live) else { return nil }
        return best?.number ?? expired
    }

    /// Returns the first segment for which drops wait that should go, whatever garbage it has. O(segments).
    ///
    /// Unindexed drops should go if they are a large share of the live bytes, or keep a damaged segment.
    func barrier(in catalog: borrowing Catalog, awaited: ((UInt32) -> Bool)?) -> UInt32? {
        let (drops, live) = (catalog.totals.unindexedBytes, catalog.totals.liveBytes)
        let areMany = drops > max(live / 10, configuration.segmentByteCount)
        guard areMany || awaited != nil || drops > 0 && !catalog.troubled.isEmpty else { return nil }
        var barriers: Set<UInt32> = []
        for segment in catalog.segments where areMany || segment.condition.keepsDamage {
            guard let first = catalog.firstBarrier(of: segment) else { continue }
            let isDue = isIdle || isShort || first < shrunkenBefore || drops > live / 2 || segment.condition.keepsDamage
            if isDue { barriers.insert(first) }
        }
        return catalog.segments.first { [choices = catalog.choices] segment in
            (barriers.contains(segment.number) || awaited?(segment.number) == true) && segment.number != active
                && segment.liveBytes < free && !segment.condition.keepsDamage && !segment.condition.awaitsStart
                && segment.nextTry <= choices
        }?.number
    }
}
