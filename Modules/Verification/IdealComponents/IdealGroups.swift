import GroupSnapshots
import RowGroups
import StateMachines
import TableEngine

/// A port to ideal groups, for tests. They hold no writes, and their pins do not run out.
package final class IdealGroups: GroupPort {
    /// The tables in these groups.
    package let tables: IdealTables
    /// A request and its answer each take a random time up to this.
    package var latency: Duration = .milliseconds(1)
    /// Sees each request when it arrives, and may return an outcome in place of its run.
    package var intercept: (GroupRequest, _ group: ByteBuffer) -> GroupOutcome? = { _, _ in nil }
    /// The interpreters of groups other than those of the tables, by name.
    package var interpreters: [ByteBuffer: GroupInterpreter] = [:]
    private let scheduler: IdealScheduler
    private let limits: TableLimits

    package init(on scheduler: IdealScheduler, limits: TableLimits = TableLimits()) {
        self.scheduler = scheduler
        self.limits = limits
        tables = IdealTables(limits: limits)
    }

    package func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        scheduler.after(delay()) { [self] in
            let outcome = intercept(request, group) ?? run(request, on: group)
            scheduler.after(delay()) { next(outcome) }
        }
    }

    /// Runs a request at once.
    package func run(_ request: GroupRequest, on group: ByteBuffer) -> GroupOutcome {
        do {
            let end = try run(on: group) { rows throws(GroupFailure) in
                if let end = try SnapshotProgram.run(request.program, on: rows) { return end }
                if let interpreter = interpreters[group] { return try interpreter(request.program, rows) }
                return try TableInterpreter.run(request.program, on: rows, at: scheduler.time, limits: limits)
            }
            return .done(end.output)
        } catch {
            return .notApplied(error)
        }
    }

    /// Sets or removes a row at once.
    package func apply(_ row: ChangedRow, to group: ByteBuffer) throws(GroupFailure) {
        _ = try run(on: group) { rows throws(GroupFailure) in
            if let value = row.value { try rows.set(row.key, to: value) } else { try rows.remove(row.key) }
            return ProgramEnd(ByteBuffer())
        }
    }

    package func pins(of group: ByteBuffer) throws(GroupFailure) -> [UInt64] {
        var pins: [UInt64] = []
        _ = try run(on: group) { rows in
            pins = rows.snapshotPins.map(\.id)
            return ProgramEnd(ByteBuffer())
        }
        return pins
    }

    private func run(on group: ByteBuffer, _ program: (GroupRows) throws(GroupFailure) -> ProgramEnd)
        throws(GroupFailure) -> ProgramEnd
    {
        try tables.groups[group, default: IdealGroup()].run(seed: scheduler.draw(), program)
    }

    private func delay() -> Duration { .nanoseconds(scheduler.draw() % UInt64(latency.nanoseconds + 1)) }
}
