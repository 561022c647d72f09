import Ring
import StateMachines
import TableItems

/// What any node can tell about the archive.
package struct LogbookReport: Equatable, Sendable {
    /// `nil` until an archiver has claimed a place.
    package let status: ArchiveStatus?
    /// What keeps an archiver from making whole points or from retiring old ones, with the name of its node.
    package let problem: String?
    /// Whether an operator's order still waits for the archiver.
    package let hasOrder: Bool
    let candidates: [ArchiverCandidate]
    /// The number of the last order of a point, and that of the last one which was answered.
    private(set) var orderedPoint: Int = 0
    private(set) var answeredPoint: Int = 0

    init(_ rows: LogbookRows) throws(ArchiveFailure) {
        status = try rows.records(.status, as: ArchiveStatus.self).first
        problem = try rows.records(.problem, as: String.self).first
        hasOrder = rows[.baseOrder] != nil || rows[.adoptionOrder] != nil
        candidates = try rows.records(.candidate, as: ArchiverCandidate.self)
        orderedPoint = try rows.records(.pointOrder, as: Int.self).first ?? 0
        answeredPoint = try rows.records(.pointAnswer, as: Int.self).first ?? 0
    }

    /// Returns whether a member had `--archive` at its last start. The logbook outlasts the setting.
    package func isInUse(by members: [Member]) -> Bool { !candidates(among: members).isEmpty }

    /// Returns the different values of that setting.
    package func places(of members: [Member]) -> [String] {
        Set(candidates(among: members).map(\.place)).sorted()
    }

    package func candidates(among members: [Member]) -> [ArchiverCandidate] {
        candidates.filter { candidate in members.contains { $0.id == candidate.node && $0.bootID == candidate.bootID } }
    }
}

extension LogbookReport: ArchiveRecord {
    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        status = try ArchiveStatus?(decoding: &fields)
        problem = try String?(decoding: &fields)
        hasOrder = try fields.unpack()
        candidates = try fields.unpack()
        if fields.readableBytes > 0 { (orderedPoint, answeredPoint) = try (fields.unpack(), fields.unpack()) }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(status, problem, hasOrder, candidates, orderedPoint, answeredPoint)
    }
}

/// What the archiver has last put into the bucket. Times are milliseconds since 1970.
package struct ArchiveStatus: ArchiveRecord {
    package internal(set) var place: String = ""
    /// The name of the archiver's node.
    package internal(set) var archiver: String = ""
    package internal(set) var newest: PointName?
    /// The time until which a reader of the archive knows the newest point to hold.
    package internal(set) var heldUntil: UInt64 = 0
    /// The time after which points count as stopped, unless there is a later status.
    package internal(set) var overdueAt: UInt64 = 0
    /// The time before which points are retired.
    var oldestTime: UInt64 = 0
    package var whole: RestorableSpan?
    /// The number of parts without a complete base.
    package internal(set) var unfinishedBases: Int = 0
    /// The size of the rows that those have so far, and of the bases of the others.
    package internal(set) var copiedBytes: Int = 0
    /// About the size of the manifests and the data files.
    package internal(set) var storedBytes: Int = 0
    package internal(set) var gapCount: Int = 0
    /// About how much of the window the points cover that lack files.
    package var lostTime: UInt64 = 0
    /// The time between two points. A row that release 0.6 has stored has the default.
    package var interval: UInt64 = 10_000
    /// The sites whose local writes the newest point may lack.
    package internal(set) var lackedSites: [String] = []

    /// Whether everything can be restored at the newest point.
    package var isWhole: Bool { whole != nil && whole?.last == nil }

    /// The times at which everything can be restored.
    package var window: ClosedRange<UInt64>? { window(of: whole) }

    init() {}

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        place = try fields.unpack()
        archiver = try fields.unpack()
        newest = try fields.unpack()
        heldUntil = try fields.unpack()
        overdueAt = try fields.unpack()
        oldestTime = try fields.unpack()
        whole = try fields.unpack()
        unfinishedBases = try fields.unpack()
        copiedBytes = try fields.unpack()
        storedBytes = try fields.unpack()
        gapCount = try fields.unpack()
        if fields.readableBytes > 0 { (lostTime, interval) = try (fields.unpack(), fields.unpack()) }
        if fields.readableBytes > 0 { lackedSites = try fields.unpack() }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(place, archiver, newest, heldUntil, overdueAt, oldestTime, whole)
        fields.pack(unfinishedBases, copiedBytes, storedBytes, gapCount)
        if lostTime > 0 || interval != Self().interval || !lackedSites.isEmpty { fields.pack(lostTime, interval) }
        if !lackedSites.isEmpty { fields.pack(lackedSites) }
    }

    func window(of span: RestorableSpan?) -> ClosedRange<UInt64>? {
        guard let span else { return nil }
        let start = max(span.first, oldestTime)
        let end = span.last ?? heldUntil
        return start <= end ? start...end : nil
    }
}
