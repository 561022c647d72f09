import GroupKinds
import NIOCore
import NodeCore
import NodeMetrics
import RedisCommands
import RowGroups
import StateMachines
import Synchronization
import TableEngine

/// Drives the `GroupUpkeep` on the event loop of the ``GroupDriver``, which runs its programs.
// Unchecked, because its variables are only used on that event loop, as it asserts.
final class UpkeepDriver: @unchecked Sendable {
    private static let names: [ByteBuffer] = GroupKind.all.map(\.name)

    private let reported: Mutex<[UpkeepProblem]> = Mutex([])
    private let eventLoop: any EventLoop
    private let control: ControlRunner
    private var groups: GroupDriver?
    private var upkeep: GroupUpkeep = GroupUpkeep(of: names, at: Clock.now())
    private var effects: Effects<UpkeepEffect> = Effects()
    private var timer: DeadlineTimer = DeadlineTimer()

    init(on eventLoop: any EventLoop, control: ControlRunner) {
        self.eventLoop = eventLoop
        self.control = control
    }

    /// What keeps failing. Any thread may ask.
    var problems: [HealthProblem] { reported.withLock { $0.map(\.health) } }

    // MARK: - On the event loop

    func start(with groups: GroupDriver) { self.groups = groups }

    func stop() {
        timer.cancel()
        groups = nil
    }

    func adopt(_ view: ClusterView) { receive(.placed(view.placements(of: Self.names))) }

    func receive(_ event: UpkeepEvent, at now: Instant = Clock.now()) {
        eventLoop.assertInEventLoop()
        if case .visited(.failure, _) = event { control.observers.count(.failedVisit) }
        upkeep.receive(event, at: now, into: &effects)
        carryOutEffects(at: now)
    }

    private func carryOutEffects(at now: Instant) {
        guard let groups else { return }
        for effect in effects.takeAll() {
            switch effect {
            case .inspect(let group): receive(.inspected(groups.inspect(group), group: group), at: now)
            case .visit(let group): visit(group, through: groups)
            case .sweep(let group): groups.receive(.sweepIsDue(group: group))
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

    private func visit(_ group: ByteBuffer, through groups: GroupDriver) {
        switch GroupKind(name: group) {
        case .tables(let own):
            groups.tables.receive(.visitIsDue(own))
        case .database(let number):
            _ = groups.perform(DatabaseVisit.request(for: number), on: group) { outcome in
                let visit = DatabaseVisit(outcome)
                if !visit.messages.isEmpty { self.control.publish(visit.messages) }
                self.receive(.visited(visit.result, group: group))
            }
        case nil:
            preconditionFailure("the upkeep visits the unknown group \(String(buffer: group))")
        }
    }

    private func report(_ problems: [UpkeepProblem]) {
        let earlier = reported.withLock { exchange(&$0, with: problems) }
        control.observers.log?.note(upkeep: problems, after: earlier)
    }
}
