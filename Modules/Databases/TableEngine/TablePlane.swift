import RowGroups
import StateMachines
import TableItems

/// What happens to a ``TablePlane``.
package enum TableEvent: Sendable {
    /// A request has arrived. No other one that is in progress has the number `client`.
    case requested(TableRequest, client: UInt64)
    case answered(GroupOutcome, call: UInt64)
    /// The `GroupUpkeep` wants a group visited.
    case visitIsDue(TableGroup)
    /// The node has measured its room, as it does each second. It stores these groups of logs.
    case roomIsKnown(StoreRoom, logs: [TableGroup])
}

/// What a ``TablePlane`` wants done.
package enum TableEffect: Sendable {
    case reply(TableOutcome, client: UInt64)
    /// Tell the `GroupUpkeep` that a visit has ended.
    case endVisit(TableGroup, VisitResult)
    /// Tell the operator that two requests for a table had the same invocation.
    case reportCollision(table: String)
    /// Tell the operator that the tables have another number of shards than this node's setting.
    case reportShards(count: Int, setting: Int)
    /// Tell the operator of the triggers whose checkpoints are in a group, in place of the earlier report.
    case reportTriggers([TriggerStanding], group: TableGroup)
    /// Have ``TableInterpreter`` run a program on a group, and report its outcome.
    case perform(GroupRequest, group: ByteBuffer, call: UInt64)
}

/// Serves the requests for tables at one node, by steps on groups. It keeps nothing that has to survive the node.
package final class TablePlane: StateMachine {
    private let calls: Calls
    private let catalogue: Catalogue
    private let visits: Visits
    private let streams: StreamDesk
    private let relief: StreamRelief

    /// Creates a plane. Those of one node share a pool. Each needs another seed, because IDs are drawn from it.
    package init(limits: TableLimits = TableLimits(), pool: OutputPool = OutputPool(), seed: UInt64) {
        calls = Calls(limits: limits, pool: pool, seed: seed)
        catalogue = Catalogue(calls)
        visits = Visits(catalogue: catalogue)
        streams = StreamDesk(calls)
        relief = StreamRelief(calls)
    }

    deinit {
        calls.abandon()
        catalogue.abandon()
    }

    package var nextDeadline: Instant? { calls.nextDeadline }

    /// Notes the size of the replies that the node's clients have not read, which leaves less room for outputs.
    package func note(unreadBytes: Int) { calls.outputs.unreadBytes = unreadBytes }

    package func receive(_ event: consuming TableEvent, at now: Instant, into effects: inout Effects<TableEffect>) {
        calls.now = now
        switch event {
        case .requested(let request, let client):
            serve(request) { [calls] in calls.effects.append(.reply($0, client: client)) }
        case .answered(let outcome, let call): calls.receive(outcome, of: call)
        case .visitIsDue(let group): visits.visit(group) { [calls] in calls.effects.append(.endVisit(group, $0)) }
        case .roomIsKnown(let room, let logs): relief.note(room, storing: logs)
        }
        pass(into: &effects)
    }

    package func expire(at now: Instant, into effects: inout Effects<TableEffect>) {
        calls.now = now
        calls.expire()
        pass(into: &effects)
    }

    private func serve(_ request: TableRequest, then reply: @escaping (TableOutcome) -> Void) {
        switch request {
        case .perform(let names, let plan):
            PlanRun(plan, on: names, in: catalogue, then: reply).run()
        case .performOnExisting(let names, let plan):
            PlanRun(plan, on: names, needsAll: false, in: catalogue, then: reply).run()
        case .measuring(let request):
            serve(request) { [catalogue] outcome in
                guard case .success(.table(let table, _)) = outcome else { return reply(outcome) }
                catalogue.describe(table.schema.name, withSizes: true) { result in
                    guard case .success(.table(let current, let sizes)) = result, current.schema == table.schema else {
                        return reply(outcome)
                    }
                    reply(.success(.table(table, sizes: sizes)))
                }
            }
        case .describe(let name, let withSizes):
            catalogue.describe(name, withSizes: withSizes) { reply($0.mapError(\.failure)) }
        case .edit(let name, let request, let change):
            TableEdit(of: name, by: change, as: request, in: catalogue) { reply($0.mapError(\.failure)) }.run()
        case .draft(let request):
            Drafts(catalogue: catalogue).serve(request) { reply($0.map { .draft($0) }.mapError(\.failure)) }
        case .recover(let request):
            Recovery(group: request.group, calls: calls).serve(request.work) {
                reply($0.map { .recovery($0) }.mapError(\.failure))
            }
        case .standby(let request):
            StandbyTables(catalogue: catalogue).serve(request) { reply($0.mapError(\.failure)) }
        case .stream(let request):
            streams.serve(request) { reply($0.map { .stream($0) }.mapError(\.failure)) }
        case .list:
            calls.send(ListNames(), to: .catalogue) { reply($0.map { .names($0) }.mapError(\.failure)) }
        }
    }

    private func pass(into effects: inout Effects<TableEffect>) {
        for effect in calls.effects { effects.emit(effect) }
        calls.effects.removeAll(keepingCapacity: true)
    }
}
