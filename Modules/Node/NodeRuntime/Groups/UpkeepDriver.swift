import ClusterMessages
import GroupKinds
import NIOCore
import NodeMetrics
import NodeRequests
import RedisCommands
import RowGroups
import StateMachines
import Synchronization
import TableEngine

/// Drives the `GroupUpkeep` on one event loop. There is one for all groups, so a node scrubs one at a time.
// Unchecked, because its variables are only used on that event loop, as it asserts. Other threads use the inbox.
final class UpkeepDriver: @unchecked Sendable {
    private enum Input: Sendable {
        case event(UpkeepEvent)
        case view(ClusterView)
    }

    private static let names: [ByteBuffer] = GroupKind.all.map(\.name)

    private let reported: Mutex<[UpkeepProblem]> = Mutex([])
    private let board: Mutex<TriggerBoard> = Mutex(TriggerBoard())
    private let inbox: Inbox<Input>
    private let eventLoop: any EventLoop
    private let control: ControlRunner
    private var groups: GroupRouter?
    private var upkeep: GroupUpkeep = GroupUpkeep(of: names, at: Clock.now())
    private var effects: Effects<UpkeepEffect> = Effects()
    private var timer: DeadlineTimer = DeadlineTimer()

    init(on eventLoop: any EventLoop, control: ControlRunner) {
        self.eventLoop = eventLoop
        self.control = control
        inbox = Inbox(on: eventLoop)
    }

    // MARK: - From any thread

    /// What keeps failing.
    var problems: [HealthProblem] {
        reported.withLock { $0.map(\.health) } + board.withLock { $0.problems(at: Clock.now()) }
    }

    var triggers: [TriggerStanding] { board.withLock { $0.triggers(at: Clock.now()) } }

    func note(_ triggers: [TriggerStanding], in group: TableGroup, at now: Instant) {
        let (earlier, current): ([HealthProblem], [HealthProblem]) = board.withLock { board in
            let earlier = board.problems(at: now)
            board.note(triggers, in: group, at: now)
            return (earlier, board.problems(at: now))
        }
        control.observers.log?.note(problems: current, after: earlier)
    }

    func start(with groups: GroupRouter) {
        eventLoop.execute {
            self.groups = groups
            self.takeTurn()
        }
    }

    func stop() async {
        try? await eventLoop.submit {
            self.timer.cancel()
            self.groups = nil
            _ = self.inbox.close()
        }.get()
    }

    func adopt(_ view: ClusterView) { inbox.post(.view(view)) { self.takeTurn() } }

    func receive(_ event: UpkeepEvent) { inbox.post(.event(event)) { self.takeTurn() } }

    // MARK: - On the event loop

    private func takeTurn() {
        eventLoop.assertInEventLoop()
        guard groups != nil else { return }
        let now = Clock.now()
        for input in inbox.takeAll() {
            switch input {
            case .event(let event):
                if case .visited(.failure, _) = event { control.observers.count(.failedVisit) }
                upkeep.receive(event, at: now, into: &effects)
            case .view(let view):
                upkeep.receive(.placed(view.placements(of: Self.names)), at: now, into: &effects)
            }
        }
        carryOutEffects(at: now)
    }

    private func carryOutEffects(at now: Instant) {
        guard let groups else { return }
        for effect in effects.takeAll() {
            switch effect {
            case .inspect(let group): groups.driver(of: group).inspect(group)
            case .visit(let group): visit(group, through: groups)
            case .sweep(let group): groups.driver(of: group).receive(.sweepIsDue(group: group))
            case .scrub(let request, let group): _ = groups.perform(request, on: group) { self.receive(.scrubbed($0)) }
            case .report(let troubles): report(UpkeepProblem.all(in: troubles))
            }
        }
        timer.arm(at: upkeep.nextDeadline, now: now, on: eventLoop) {
            self.timer.cancel()
            let now = Clock.now()
            self.upkeep.expire(at: now, into: &self.effects)
            self.carryOutEffects(at: now)
        }
    }

    private func visit(_ group: ByteBuffer, through groups: GroupRouter) {
        switch GroupKind(name: group) {
        case .tables(let own):
            groups.tables.main.receive(.visitIsDue(own))
        case .database(let number):
            _ = groups.perform(DatabaseVisit.request(for: number), on: group) { outcome in
                let visit = DatabaseVisit(outcome)
                if !visit.messages.isEmpty { self.control.publish(visit.messages) }
                self.receive(.visited(visit.result, group: group))
            }
        case .logbook:
            receive(.visited(.success(nil), group: group))
        case nil:
            preconditionFailure("the upkeep visits the unknown group \(String(buffer: group))")
        }
    }

    private func report(_ problems: [UpkeepProblem]) {
        let earlier = reported.withLock { exchange(&$0, with: problems) }
        control.observers.log?.note(upkeep: problems, after: earlier)
    }
}
