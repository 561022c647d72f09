import NodeCore
import Ring
import StateMachines

/// Judges the archive or the standby by what a node has last read. Ages go on growing while it cannot read any more.
/// Times are milliseconds since 1970.
package struct ArchiveHealth: Sendable {
    package struct Verdict: Equatable, Sendable {
        package var archive: ArchiveSummary?
        package var standby: StandbySummary?
        /// Why nothing advances. It names no age, so that all members report the same sentence.
        package var standstill: HealthProblem?
        /// What the active archiver has reported.
        package var failure: HealthProblem?

        package init() {}
    }

    private static let followerPatience: UInt64 = 60_000
    /// How long an archive may be without any status.
    private static let claimPatience: UInt64 = 150_000

    /// This node's own setting.
    private let place: String?
    private var lastAnswer: ApplyAnswer?
    private var overdueAt: UInt64?
    /// When this node has first seen a standby whose follower has never reported. That follower may be starting.
    private var unheardSince: UInt64?

    package init(place: String?) { self.place = place }

    package static func question(for role: ClusterRole) -> ApplyRequest {
        role == .standby ? .readRecord : .logbook(.report)
    }

    package mutating func receive(_ answer: ApplyAnswer) {
        if case .failed = answer { return }
        lastAnswer = answer
    }

    package mutating func judge(as role: ClusterRole, with members: [Member], at time: UInt64) -> Verdict {
        let earlier = overdueAt.take()
        guard role != .standby else { return judgeStandby(at: time) }
        let report: LogbookReport? = if case .logbook(let report)? = lastAnswer { report } else { nil }
        var verdict = Verdict()
        guard place != nil || report?.isInUse(by: members) == true else { return verdict }
        let deadline = report?.status?.overdueAt ?? earlier ?? time + Self.claimPatience
        overdueAt = deadline
        verdict.archive = summary(of: report?.status, at: time)
        verdict.archive?.overdue = time > deadline
        verdict.failure = report?.problem.map { HealthProblem(.archive, $0) }
        if let refusal = Capabilities.snapshots.refusal(by: members) {
            verdict.standstill = HealthProblem(.archive, "nothing is archived, because \(refusal)")
        } else if time > deadline {
            verdict.standstill = HealthProblem(
                .archive, "the archive gets no points: check its place, and the logs of the members with --archive")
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
        summary.bytes = status.storedBytes
        if status.unfinishedBases > 0 {
            summary.bases = ArchiveSummary.Bases(unfinished: status.unfinishedBases, copiedBytes: status.copiedBytes)
        }
        let age = Self.age(of: status.heldUntil, at: time) / 1000
        summary.lastPoint = status.newest.map {
            ArchiveSummary.Point(number: $0.number, time: $0.time, whole: $0.isWhole, ageSeconds: age)
        }
        return summary
    }

    private mutating func judgeStandby(at time: UInt64) -> Verdict {
        var summary = StandbySummary()
        if case .record(let record)? = lastAnswer {
            summary.place = record?.place
            summary.point = record?.reached?.number
            let heardAt = record?.heardAt ?? 0
            unheardSince = heardAt == 0 ? unheardSince ?? time : nil
            summary.followerHeard = Self.age(of: heardAt, at: time) <= Self.followerPatience
            if let record, record.hasFirstCopy { summary.lagSeconds = Self.age(of: record.holdsUntil, at: time) / 1000 }
        }
        var verdict = Verdict()
        verdict.standby = summary
        if summary.followerHeard == false, Self.age(of: unheardSince ?? 0, at: time) > Self.followerPatience {
            verdict.standstill = HealthProblem(
                .standby, "the standby hears no follower: run toystore restore PLACE --follow, or toystore promote")
        }
        return verdict
    }

    private static func age(of event: UInt64, at time: UInt64) -> UInt64 { time - min(event, time) }
}
