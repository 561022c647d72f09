import Storage

/// Reports damaged records again if a repair has ended without replacing them.
///
/// The other holders may get such a write only later. No comparison notices that, because the damaged record still has
/// its hash in the index. A repair reads whole partitions, so the pauses double.
struct UnrestoredDamage {
    /// In ticks of a second.
    private static let pauses: ClosedRange<Int> = 30...86_400
    private static let reportLimit: Int = 256

    private var reports: [SegmentDamage] = []
    private var pause: Int = Self.pauses.lowerBound
    private var ticksLeft: Int?

    mutating func note(_ found: [SegmentDamage]) {
        reports = (reports + found).suffix(Self.reportLimit)
        pause = Self.pauses.lowerBound
    }

    mutating func repairEnded() { ticksLeft = pause }

    /// Returns the damage that is left, if another repair is due.
    mutating func tick(in reader: ObjectReader) -> [SegmentDamage] {
        ticksLeft? -= 1
        guard ticksLeft == 0 else { return [] }
        ticksLeft = nil
        pause = min(2 * pause, Self.pauses.upperBound)
        reports = reports.compactMap { report in
            let damaged = report.tokens.flatMap { reader.entries(of: $0) }.filter {
                reader.withoutKnownDamage([$0]).isEmpty
            }
            var rest = report
            rest.tokens = Set(damaged.map(\.token)).sorted()
            rest.records = rest.tokens.count
            rest.bytes = damaged.reduce(0) { $0 + $1.byteCount }
            return damaged.isEmpty ? nil : rest
        }
        return reports
    }
}
