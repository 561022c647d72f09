import ClusterAdministration
import StateMachines
import TableEngine

/// What a node knows of the triggers whose checkpoints it keeps. Each trigger is on the board of one node.
package struct TriggerBoard: Sendable {
    /// The lag that is a problem.
    private static let patience: Duration = .seconds(600)
    /// A report that is not renewed for so long is of a group that another node runs now.
    private static let lifetime: Duration = .seconds(40)
    private static let triggerLimit: Int = 100

    /// Never iterated.
    private var reports: [TableGroup: (triggers: [TriggerStanding], expiry: Instant)] = [:]

    package init() {}

    package mutating func note(_ triggers: [TriggerStanding], in group: TableGroup, at now: Instant) {
        reports[group] = (triggers, now.advanced(by: Self.lifetime))
    }

    /// Returns up to a hundred triggers: those with a problem first, and then by their lag.
    package func triggers(at now: Instant) -> [TriggerStanding] {
        let all = TableGroup.logs.compactMap { reports[$0] }.filter { now < $0.expiry }.flatMap(\.triggers)
        let ranked = all.map { (trigger: $0, rank: (Self.trouble(of: $0) == nil ? 0 : 1, $0.lag)) }
        return ranked.sorted { $0.rank > $1.rank }.prefix(Self.triggerLimit).map(\.trigger)
    }

    /// Returns the problems. They name no figure, so that each is logged once.
    package func problems(at now: Instant) -> [HealthProblem] {
        triggers(at: now).compactMap { trigger in
            Self.trouble(of: trigger).map { HealthProblem(ofTrigger: trigger.name, of: trigger.table, $0) }
        }
    }

    private static func trouble(of trigger: TriggerStanding) -> String? {
        let remedy =
            trigger.isRunning ? "look at its output" : "it is not running. Start it, or use toystore trigger --remove"
        if trigger.hasMissedRecords { return "has missed records, which are gone: \(remedy)" }
        if trigger.lag > patience { return "is more than ten minutes behind: \(remedy)" }
        guard trigger.isRunning, !trigger.hasStream else { return nil }
        return "gets no changes, because the table does not have a stream: enable one, or stop the trigger"
    }
}
