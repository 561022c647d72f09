import ClusterArchive
import ClusterMessages
import PlantedBugs
import Ring
import StateMachines

/// Judges the archive or the standby by what a node has last read. Ages go on growing while it cannot read any more.
/// Times are milliseconds since 1970.
package struct ArchiveHealth: Sendable {
    package struct Verdict: Equatable, Sendable {
        package var archive: ArchiveSummary?
        package var standby: StandbySummary?
        /// Why recent writes are not protected. It names no age, so that all members report the same sentence.
        package var standstill: HealthProblem?
        /// The settings in which the members differ.
        package var disagreement: HealthProblem?
        /// What the active archiver has reported.
        package var failure: HealthProblem?

        package init() {}

        package var problems: [HealthProblem] { [failure, standstill, disagreement].compactMap(\.self) }
    }

    /// How long an archive may be without any status.
    private static let claimPatience: UInt64 = 150_000

    private static let emptyLogbook: String =
        "the archive's logbook has lost its data: if that lasts, run toystore repair --adopt-archive PLACE"

    /// This node's own setting.
    private let place: String?
    private var lastAnswer: ApplyAnswer?
    private var hasSeenStatus: Bool = false
    /// What has become of the logbook, if it has had a status and has none now.
    private var logbookLoss: String?
    private var overdueAt: UInt64?
    private var standby: StandbyHealth = StandbyHealth()

    package init(place: String?) { self.place = place }

    package static func question(for role: ClusterRole) -> ApplyRequest {
        role == .standby ? .readRecord : .logbook(.report)
    }

    package mutating func receive(_ answer: ApplyAnswer) {
        if case .failed(let failure) = answer {
            if failure.kind == .refused, hasSeenStatus { logbookLoss = failure.description }
            return
        }
        lastAnswer = answer
        guard case .logbook(let report) = answer else { return }
        if report.status != nil { hasSeenStatus = true }
        logbookLoss = hasSeenStatus && report.status == nil ? Self.emptyLogbook : nil
    }

    package mutating func judge(as role: ClusterRole, with members: [Member], at time: UInt64) -> Verdict {
        let earlier = overdueAt.take()
        var verdict = Verdict()
        guard role != .standby else {
            verdict.standby = StandbySummary()
            if case .record(let record)? = lastAnswer {
                verdict.standby = StandbyHealth.summary(of: record, at: time)
                verdict.standstill = standby.problem(of: record, at: time).map { HealthProblem(.standby, $0) }
            } else {
                overdueAt = earlier ?? time + StandbyHealth.patience
                if time > overdueAt ?? time {
                    verdict.standstill = HealthProblem(
                        .standby, "the standby cannot read its record, which a promotion needs")
                }
            }
            return verdict
        }
        let report: LogbookReport? = if case .logbook(let report)? = lastAnswer { report } else { nil }
        guard place != nil || report?.isInUse(by: members) == true else { return verdict }
        let deadline = report?.status?.overdueAt ?? earlier ?? time + Self.claimPatience
        let lacksWholePoints = report?.status?.lacksWholePoints(at: time) == true
        overdueAt = deadline
        verdict.archive = summary(of: report?.status, at: time)
        let isFirstCopy = report?.status?.whole == nil && report?.status?.lostTime ?? 0 == 0
        verdict.archive?.overdue = time > deadline || lacksWholePoints && !isFirstCopy
        verdict.failure = (report?.problem ?? logbookLoss).map { HealthProblem(.archive, $0) }
        verdict.disagreement = report.flatMap { Self.disagreement(of: $0.candidates(among: members), among: members) }
        if time > deadline {
            verdict.standstill = HealthProblem(
                .archive, "the archive gets no points: check its place, and the logs of the members with --archive")
        } else if lacksWholePoints, let status = report?.status {
            verdict.standstill = HealthProblem(.archive, status.reasonForPartialPoints)
        }
        return verdict
    }

    private func summary(of status: ArchiveStatus?, at time: UInt64) -> ArchiveSummary {
        var summary = ArchiveSummary()
        summary.place = status?.place ?? place
        guard let status else { return summary }
        summary.archiver = status.archiver
        summary.window = status.window.map(ArchiveSummary.Window.init(milliseconds:))
        summary.window?.gaps = status.gapCount
        summary.lostSeconds = (status.lostTime + 999) / 1000
        summary.bytes = status.storedBytes
        if status.unfinishedBases > 0 {
            summary.bases = ArchiveSummary.Bases(unfinished: status.unfinishedBases, copiedBytes: status.copiedBytes)
        }
        let age = time.since(status.heldUntil) / 1000
        summary.ageSeconds = status.wholeUntil.map { time.since($0) / 1000 }
        summary.lastPoint = status.newest.map {
            ArchiveSummary.Point(number: $0.number, time: $0.time, whole: status.isWhole, ageSeconds: age)
        }
        return summary
    }

    private static func disagreement(of candidates: [ArchiverCandidate], among members: [Member]) -> HealthProblem? {
        let named: [(name: String, times: ArchiverCandidate.Times)] = members.compactMap { member in
            guard member.effectiveState.isInRing else { return nil }
            return candidates.first { $0.node == member.id }?.times.map { (member.name, $0) }
        }
        func extremes(of value: (ArchiverCandidate.Times) -> Int) -> (lowest: String, highest: String)? {
            let sorted = named.map { (value($0.times), $0.name) }.sorted { $0 < $1 }
            guard let first = sorted.first, let last = sorted.last, first.0 != last.0 else { return nil }
            return (first.1, last.1)
        }
        let advice = "give all members the same"
        if let names = extremes(of: \.retention) {
            return HealthProblem(
                .archive,
                "\(names.lowest) has a shorter --archive-keep than \(names.highest): \(advice). Until then, the longest counts"
            )
        }
        return extremes(of: \.interval).map {
            HealthProblem(.archive, "\($0.highest) has a longer --archive-every than \($0.lowest): \(advice)")
        }
    }
}

extension ArchiveStatus {
    /// The last time at which the cluster had a state that can be restored whole.
    fileprivate var wholeUntil: UInt64? {
        PlantedBug.partialPointsPassForWhole.isPlanted ? heldUntil : whole.map { $0.last ?? heldUntil }
    }

    fileprivate var reasonForPartialPoints: String {
        let advice =
            unfinishedBases > 0
            ? "wait until its bases are complete"
            : "a part cannot be read, or plain keys change faster than it can copy them. See toystore archive PLACE"
        guard let wholeUntil else { return "the archive has no point that can be restored whole: \(advice)" }
        return "the archive has no whole point after \(Timestamp(milliseconds: wholeUntil).rfc3339): \(advice)"
    }

    /// Returns whether there are points, but no whole one for as long as makes a gap.
    fileprivate func lacksWholePoints(at time: UInt64) -> Bool {
        guard newest != nil, !isWhole else { return false }
        return wholeUntil.map { time.since($0) > WindowGap.tolerance(at: interval) } ?? true
    }
}

extension UInt64 {
    /// Returns the time since an event, which is 0 if that is later.
    package func since(_ event: UInt64) -> UInt64 { self - Swift.min(event, self) }
}
