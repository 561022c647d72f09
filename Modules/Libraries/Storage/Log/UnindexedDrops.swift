/// What the engine knows about the drops in one segment that are not in the index: their size, and which segments may
/// have the records that they hide. Compaction reads the exact range of each from its head.
struct UnindexedDrops: Equatable, Sendable {
    /// Some drops, which are needed as long as another segment of a range exists.
    struct Span: Equatable, Sendable {
        var oldest: UInt32
        var written: UInt32
        var byteCount: Int

        fileprivate func widening(toCover other: Span) -> UInt32 {
            (oldest - min(oldest, other.oldest)) &+ (max(written, other.written) - written)
        }
    }

    private static let spanLimit: Int = 16

    private(set) var spans: [Span] = []

    var isEmpty: Bool { spans.isEmpty }

    /// Adds a span. Beyond the limit, the nearest one grows instead, which only keeps drops for longer.
    mutating func add(_ span: Span) {
        var nearest: (index: Int, distance: UInt32)?
        for (index, own) in spans.enumerated() {
            let distance = own.widening(toCover: span) &+ span.widening(toCover: own)
            if distance < nearest?.distance ?? .max { nearest = (index, distance) }
        }
        guard let (index, distance) = nearest, distance == 0 || spans.count >= Self.spanLimit else {
            return spans.append(span)
        }
        spans[index].oldest = min(spans[index].oldest, span.oldest)
        spans[index].written = max(spans[index].written, span.written)
        spans[index].byteCount += span.byteCount
    }

    /// Removes some spans, and returns their size.
    mutating func remove(where isOver: (Span) -> Bool) -> Int {
        guard spans.contains(where: isOver) else { return 0 }
        let byteCount = spans.reduce(0) { $0 + (isOver($1) ? $1.byteCount : 0) }
        spans.removeAll(where: isOver)
        return byteCount
    }
}

extension UnindexedDrops.Span {
    init(_ drop: Slot) { self.init(oldest: drop.oldest, written: drop.written, byteCount: drop.byteCount) }
}
