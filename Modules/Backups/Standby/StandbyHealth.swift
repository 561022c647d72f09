import ClusterArchive
import ClusterMessages
import StateMachines

/// Judges whether a standby could be promoted with recent data. Times are milliseconds since 1970.
struct StandbyHealth: Sendable {
    /// How long a follower may be silent, or inside one point.
    static let patience: UInt64 = 60_000

    /// When this node has first seen a standby whose follower has never reported. That follower may be starting.
    private var unheardSince: UInt64?
    /// When it has first seen the pass that is under way.
    private var pass: (number: Int, since: UInt64)?

    static func summary(of record: StandbyRecord?, at time: UInt64) -> StandbySummary {
        var summary = StandbySummary()
        summary.place = record?.place
        summary.point = record?.reached?.number
        summary.followerHeard = time.since(record?.heardAt ?? 0) <= patience
        summary.promotable = record?.hasFirstCopy == true && record?.applying == nil
        if let record, record.hasFirstCopy { summary.lagSeconds = time.since(record.holdsUntil) / 1000 }
        return summary
    }

    mutating func problem(of record: StandbyRecord?, at time: UInt64) -> String? {
        let heardAt = record?.heardAt ?? 0
        unheardSince = heardAt == 0 ? unheardSince ?? time : nil
        if pass?.number != record?.pass { pass = record?.pass.map { ($0, time) } }
        if time.since(unheardSince ?? heardAt) > Self.patience {
            return "the standby hears no follower: run toystore restore PLACE --follow, or toystore promote"
        }
        if let trouble = record?.trouble { return "the standby's follower is stalled, because \(trouble)" }
        guard let record, record.hasFirstCopy else {
            return "the standby cannot be promoted until its first copy is complete: its follower shows the progress"
        }
        if let point = record.applying, time.since(pass?.since ?? time) > Self.patience {
            return
                "the standby cannot be promoted until it has the rest of point \(point.number): see its follower's output"
        }
        guard let interval = record.reached?.details.interval,
            .milliseconds(time.since(record.holdsUntil)) > ArchiverLimits().patience(at: .milliseconds(interval))
        else { return nil }
        return
            "the standby has no state after \(Timestamp(milliseconds: record.holdsUntil).rfc3339): see the primary's status"
    }
}
