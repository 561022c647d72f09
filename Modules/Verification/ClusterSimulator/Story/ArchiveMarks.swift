/// What was restored and judged in some runs with an archive.
struct ArchiveMarks: Equatable, Sendable {
    var whole: Int = 0
    var partial: Int = 0
    var snapshots: Int = 0
    /// The runs whose last point was compared with the cluster.
    var audited: Int = 0

    mutating func merge(_ other: ArchiveMarks) {
        whole += other.whole
        partial += other.partial
        snapshots += other.snapshots
        audited += other.audited
    }

    /// A heading and a line for each count; nothing without an archive.
    var lines: [String] {
        guard self != ArchiveMarks() else { return [] }
        return [
            "archive: what was judged, and the runs whose last point was compared with the cluster",
            "  wholePoint: \(whole)", "  partialPoint: \(partial)", "  readerSnapshot: \(snapshots)",
            "  archiveAudited: \(audited)",
        ]
    }
}
