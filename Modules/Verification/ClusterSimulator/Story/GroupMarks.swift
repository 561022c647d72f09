/// How the requests for groups have ended while some runs were judged.
struct GroupMarks: Equatable, Sendable {
    var done: Int = 0
    var notApplied: Int = 0
    var unknown: Int = 0
    /// The runs whose pages were compared with their heads.
    var audited: Int = 0
    /// The records of streams that were judged.
    var records: Int = 0

    mutating func merge(_ other: GroupMarks) {
        self = GroupMarks(
            done: done + other.done, notApplied: notApplied + other.notApplied, unknown: unknown + other.unknown,
            audited: audited + other.audited, records: records + other.records)
    }

    /// A heading and a line for each count; nothing if there was no request.
    var lines: [String] {
        guard self != GroupMarks() else { return [] }
        return [
            "groups: the outcomes that were judged, and the runs whose pages were counted", "  groupDone: \(done)",
            "  groupNotApplied: \(notApplied)", "  groupUnknown: \(unknown)", "  groupAudited: \(audited)",
            "  streamRecords: \(records)",
        ]
    }
}
