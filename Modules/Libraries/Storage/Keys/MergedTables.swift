import StateMachines

/// The merged key tables of a log, which keep a listing from opening a table for each segment.
///
/// A table has the segments whose numbers agree in all but their last hexadecimal digits, so ranges nest, and a key is
/// merged once for each digit.
struct MergedTables: Sendable {
    /// Up to so many tables, none is merged.
    private static let fewTables: Int = 16

    /// In the order of their ranges, which do not overlap.
    private var all: [MergedTable] = []

    /// Takes the files of a directory. A crash may have left narrow ones beside the wide one that replaces them.
    init(among names: [String], in engine: LogEngine) {
        let found = names.compactMap(MergedTable.init(fileName:)).sorted { $0.segments.count > $1.segments.count }
        // After damage, records can be back that were replaced at the time of a merge.
        for table in found
        where !engine.recovery.isDamaged && !all.contains(where: { $0.segments.overlaps(table.segments) }) {
            all.append(table)
        }
        all.sort { $0.segments.lowerBound < $1.segments.lowerBound }
        let obsolete = Set(found.map(\.fileName) + [TableMerge.fileName]).subtracting(all.map(\.fileName))
        for name in names where obsolete.contains(name) { try? engine.fileSystem.unlink(engine.path(name)) }
    }

    init() {}

    /// Returns the range of the table that has a segment.
    func range(around number: UInt32) -> ClosedRange<UInt32>? { index(around: number).map { all[$0].segments } }

    /// Returns the table that has a segment. If its file cannot be used, that is removed.
    mutating func table(around number: UInt32, in engine: LogEngine) -> (table: KeyTable, last: UInt32)? {
        guard let index = index(around: number) else { return nil }
        all[index].table = all[index].table ?? all[index].load(in: engine)
        if let table = all[index].table { return (table, all[index].segments.upperBound) }
        remove(from: engine) { $0.segments.contains(number) }
        return nil
    }

    mutating func add(_ table: MergedTable, in engine: LogEngine) {
        // The new file may have the name of an old one.
        all.removeAll { $0.fileName == table.fileName }
        remove(from: engine) { $0.segments.overlaps(table.segments) }
        all.insert(table, at: all.indices.partitionPoint { all[$0].segments.lowerBound > table.segments.lowerBound })
    }

    mutating func remove(from engine: LogEngine, where isObsolete: (MergedTable) -> Bool) {
        let obsolete = all.filter(isObsolete).map(\.fileName)
        all.removeAll { obsolete.contains($0.fileName) }
        for name in obsolete { try? engine.fileSystem.unlink(engine.path(name)) }
    }

    /// Returns the range to merge next: that of a table which has lost half of its segments, or else the narrowest
    /// one that is sealed and has several tables. O(tables).
    func dueRange(in catalog: borrowing Catalog) -> ClosedRange<UInt32>? {
        guard catalog.isSound, let last = catalog.segments.last?.number else { return nil }
        for table in all where 2 * catalog.indices(of: table.segments).count <= table.segmentCount {
            return table.segments
        }
        var firsts: [UInt32] = []
        var next = catalog.firstSegment(from: 0)
        while let number = next {
            firsts.append(number)
            next = catalog.firstSegment(from: (range(around: number)?.upperBound ?? number) + 1)
        }
        guard firsts.count > Self.fewTables else { return nil }
        for mask: UInt32 in [0xf, 0xff, 0xfff, 0xffff, 0xf_ffff] {
            for (one, other) in zip(firsts, firsts.dropFirst()) where one | mask == other | mask && one | mask < last {
                return (one & ~mask)...(one | mask)
            }
        }
        return nil
    }

    private func index(around number: UInt32) -> Int? {
        let index = all.indices.partitionPoint { all[$0].segments.upperBound >= number }
        return index < all.count && all[index].segments.contains(number) ? index : nil
    }
}
