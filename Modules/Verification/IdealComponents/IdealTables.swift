import Causality
import RowGroups
import StateMachines
import TableEngine

/// Tables in one process, on groups that answer at once, for tests.
package final class IdealTables {
    /// The time at the start, in milliseconds since 1970.
    package var epoch: UInt64 = 1_800_000_000_000
    /// Never iterated.
    package var groups: [ByteBuffer: IdealGroup] = [:]
    /// The limits within which new groups store their pages, if they do.
    package var storage: GroupLimits?
    /// Sees each program, and may return an outcome in place of its run.
    package var intercept: (GroupRequest, _ group: ByteBuffer) -> GroupOutcome? = { _, _ in nil }
    /// The table of each collision.
    package private(set) var collisions: [String] = []
    /// The setting of each node that has reported another number of shards.
    package private(set) var overruledSettings: [Int] = []
    /// The failures of the last round of visits.
    package private(set) var failedVisits: [TableGroup: GroupFailure] = [:]
    /// The last report of each group of logs. Never iterated.
    package private(set) var triggers: [TableGroup: [TriggerStanding]] = [:]
    private let limits: TableLimits
    package let planes: [TablePlane]
    private var generator: SeededGenerator = SeededGenerator(seed: 1)
    package private(set) var now: Instant = .zero

    /// Creates two nodes. Node 1 may have a lower setting for the number of shards.
    package init(limits: TableLimits = TableLimits(), secondShardCount: Int? = nil) {
        self.limits = limits
        var second = limits
        second.shardCount = secondShardCount ?? limits.shardCount
        planes = [TablePlane(limits: limits, seed: 2), TablePlane(limits: second, seed: 3)]
    }

    /// Performs a request at node 0 or 1, and all that follows from it.
    package func perform(_ request: TableRequest, at node: Int = 0) -> TableOutcome {
        guard let outcome = handle(.requested(request, client: 0), by: planes[node]) else {
            preconditionFailure("\(request) has no outcome")
        }
        return outcome
    }

    /// Lets some time pass, and then visits each group.
    package func wait(_ duration: Duration) {
        now = now.advanced(by: duration)
        let logs = TableGroup.logs.filter { groups[$0.name] != nil }
        for group in limits.groups + logs { _ = handle(.visitIsDue(group), by: planes[0]) }
    }

    /// Tells node 0 how much room it has.
    package func note(_ room: StoreRoom) { _ = handle(.roomIsKnown(room, logs: TableGroup.logs), by: planes[0]) }

    private func handle(_ event: TableEvent, by plane: TablePlane) -> TableOutcome? {
        var effects: Effects<TableEffect> = Effects()
        var reply: TableOutcome?
        plane.receive(event, at: now, into: &effects)
        while let time = effects.isEmpty ? plane.nextDeadline : now {
            now = max(now, time)
            plane.expire(at: now, into: &effects)
            for effect in effects.takeAll() {
                switch effect {
                case .reply(let outcome, _):
                    reply = outcome
                case .endVisit(let group, let result):
                    failedVisits[group] = if case .failure(let failure) = result { failure } else { nil }
                case .reportTriggers(let all, let group):
                    triggers[group] = all
                case .reportCollision(let table):
                    collisions.append(table)
                case .reportShards(_, let setting):
                    overruledSettings.append(setting)
                case .perform(let request, let group, let call):
                    let outcome: GroupOutcome = intercept(request, group) ?? run(request, on: group)
                    plane.receive(.answered(outcome, call: call), at: now, into: &effects)
                }
            }
        }
        return reply
    }

    package func run(_ request: GroupRequest, on group: ByteBuffer) -> GroupOutcome {
        let time: CommonTime = CommonTime(epoch + UInt64(now.nanoseconds / 1_000_000))
        do {
            let end: ProgramEnd = try groups[group, default: IdealGroup(storingWithin: storage)].run(
                seed: generator.next()
            ) {
                rows throws(GroupFailure) in
                try TableInterpreter.run(request.program, on: rows, at: time, limits: limits)
            }
            if !end.awaited.isEmpty { now = now.advanced(by: request.patience) }
            return .done(end.output)
        } catch {
            return .notApplied(error)
        }
    }
}
