import ClusterMessages
import StateMachines
import TableEngine

/// What a node knows of the triggers whose checkpoints it keeps. Each trigger is on the board of one node.
package struct TriggerBoard: Sendable {
    /// The lag that is a problem, and the time for which a gap is one.
    private static let patience: Duration = .seconds(600)
    /// A report that is not renewed for so long is of a group that another node runs now.
    private static let lifetime: Duration = .seconds(40)
    private static let triggerLimit: Int = 100
    /// A node sends only a few problems to the others, and these must leave room for the rest.
    private static let problemLimit: Int = 8

    private struct Entry {
        let trigger: TriggerStanding
        /// Until then, a gap that the trigger has just passed is a problem. Otherwise only its own output would tell.
        let gapIsNewUntil: Instant
    }

    /// Never iterated.
    private var reports: [TableGroup: (entries: [Entry], expiry: Instant)] = [:]

    package init() {}

    package mutating func note(_ triggers: [TriggerStanding], in group: TableGroup, at now: Instant) {
        let last: [Entry] = reports[group].flatMap { now < $0.expiry ? $0.entries : nil } ?? []
        let known = Dictionary(last.map { ([$0.trigger.table, $0.trigger.name], $0) }) { $1 }
        let entries = triggers.map { trigger in
            let old = known[[trigger.table, trigger.name]]
            let hasNewGap = trigger.gaps > old?.trigger.gaps ?? .max
            return Entry(
                trigger: trigger,
                gapIsNewUntil: hasNewGap ? now.advanced(by: Self.patience) : old?.gapIsNewUntil ?? .zero)
        }
        reports[group] = (entries, now.advanced(by: Self.lifetime))
    }

    /// Returns up to a hundred triggers: those with a problem first, and then by their lag.
    package func triggers(at now: Instant) -> [TriggerStanding] { ranking(at: now).map(\.trigger) }

    /// Returns the problems. They name no figure, so that each is logged once.
    package func problems(at now: Instant) -> [HealthProblem] {
        ranking(at: now).prefix(Self.problemLimit).compactMap { trigger, trouble in
            trouble.map { HealthProblem(ofTrigger: trigger.name, of: trigger.table, $0) }
        }
    }

    private func ranking(at now: Instant) -> ArraySlice<(trigger: TriggerStanding, trouble: String?)> {
        let all = TableGroup.logs.compactMap { reports[$0] }.filter { now < $0.expiry }.flatMap(\.entries)
        return all.map {
            (trigger: $0.trigger, trouble: Self.trouble(of: $0.trigger, hasNewGap: now < $0.gapIsNewUntil))
        }
        .sorted { ($0.trouble == nil ? 0 : 1, $0.trigger.lag) > ($1.trouble == nil ? 0 : 1, $1.trigger.lag) }
        .prefix(Self.triggerLimit)
    }

    private static func trouble(of trigger: TriggerStanding, hasNewGap: Bool) -> String? {
        let remedy =
            trigger.isRunning ? "look at its output" : "it is not running. Start it, or use toystore trigger --remove"
        if trigger.hasMissedRecords { return "has missed records, which are gone: \(remedy)" }
        if trigger.lag > patience { return "is more than ten minutes behind: \(remedy)" }
        if hasNewGap { return "may have missed changes in the last ten minutes: \(remedy)" }
        guard trigger.isRunning, !trigger.hasStream else { return nil }
        return "gets no changes, because the table does not have a stream: enable one, or stop the trigger"
    }
}
