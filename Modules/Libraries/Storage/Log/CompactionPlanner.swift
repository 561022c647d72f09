/// Decides when to look for a segment to compact, and how thorough that is.
struct CompactionPlanner: Sendable {
    /// What a choice depends on, besides the live bytes of the segments.
    private struct Circumstances: Equatable, Sendable {
        let isIdle: Bool
        let isHastened: Bool
        let endedBy: UInt32
        let lastSegment: UInt32?
        let segmentCount: Int
    }

    /// Up to so many segments, a search costs too little to be left out.
    private static let fewSegments: Int = 32

    /// The most live bytes since the store has last shrunk.
    private var peak: Int = 0
    /// The segments before this one are from before the store has last shrunk.
    private var shrunkenBefore: UInt32 = 0
    /// The last search, if it has found nothing.
    private var lull: (circumstances: Circumstances, changeCount: Int)?

    /// Returns the segment to compact. It looks at all segments only once for as many changes of records.
    ///
    /// - Parameter awaited: Tells whether indexed drops wait for a segment, if their memory is needed.
    mutating func segment(
        by given: CompactionChoice, in catalog: inout Catalog, awaited: ((UInt32) -> Bool)?
    ) -> UInt32? {
        catalog.choices += 1
        noteSize(of: catalog, segmentByteCount: given.configuration.segmentByteCount)
        var choice = given
        choice.shrunkenBefore = shrunkenBefore
        let now = Circumstances(
            isIdle: choice.isIdle, isHastened: awaited != nil, endedBy: catalog.endedBy,
            lastSegment: choice.active, segmentCount: catalog.segments.count)
        if let lull, lull.circumstances == now, now.segmentCount > Self.fewSegments, catalog.troubled.isEmpty,
            !choice.isShort, catalog.changeCount - lull.changeCount < now.segmentCount
        {
            return nil
        }
        let chosen = choice.segment(in: catalog) ?? choice.barrier(in: catalog, awaited: awaited)
        lull = chosen == nil ? (now, catalog.changeCount) : nil
        return chosen
    }

    /// After many deletes or a handover, the log would stay as long as it was, because it is within its threshold.
    private mutating func noteSize(of catalog: borrowing Catalog, segmentByteCount: Int) {
        let live = catalog.totals.liveBytes - catalog.totals.unindexedBytes
        peak = max(peak, live)
        guard peak - live > max(peak / 10, 2 * segmentByteCount) else { return }
        (peak, shrunkenBefore) = (live, catalog.segments.last?.number ?? 0)
    }
}
