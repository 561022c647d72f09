import Hashing
import NIOCore
import NodeCore
import NodeGate
import RedisCommands
import Ring
import RowGroups
import StateMachines
import Storage
import Synchronization
import TableEngine

/// Finds the groups that lack a page, for `toystore status --check`, by reading those that this node runs.
///
/// It sends ordinary requests, one at a time. So the runner decides whether a page is lost, and a node that has found
/// damage sees it end, whichever node runs the group by then.
final class GroupScrub: Sendable {
    private struct Group {
        let name: ByteBuffer
        /// What is reported if it is damaged. It names no node, so that the status has it once.
        let message: String
        var progress: GroupScrubProgress = GroupScrubProgress()
        var isRunHere: Bool = false
    }

    private struct State {
        var groups: [Group] = GroupScrub.databases + GroupScrub.tables
        var view: ClusterView?
        var timer: Scheduled<Void>?
        var isStopped: Bool = false
    }

    /// The least time between two steps, which allows about 5 MiB a second.
    private static let stepPause: Duration = .milliseconds(50)
    private static let idlePause: Duration = .seconds(2)

    private static let databases: [Group] = DatabaseStep.databases.map { number in
        Group(
            name: DatabaseStep.groups[number],
            message: "atomic database \(number) has lost data that no owner has: replace it with "
                + "toystore restore DIR --atomic-db \(number) --replace, or clear it with FLUSHDB")
    }
    private static let tables: [Group] = TableLimits().groups.map { group in
        Group(
            name: group.name,
            message: "the tables have lost data that no owner has: restore a backup into a new cluster")
    }

    private let state: Mutex<State> = Mutex(State())
    private let control: ControlRunner

    init(control: ControlRunner) {
        self.control = control
    }

    var problems: [HealthProblem] {
        Set(state.withLock { $0.groups.filter(\.progress.isDamaged).map(\.message) }).sorted().map {
            HealthProblem(.damage, $0)
        }
    }

    func start(with service: any GroupService) { goOn(with: service, after: Self.idlePause) }

    func stop() {
        state.withLock { state in
            state.isStopped = true
            return state.timer.take()
        }?.cancel()
    }

    /// Takes what the rows of a group have thrown at another program, if anything.
    func note(_ failure: GroupFailure?, in name: ByteBuffer) {
        guard failure?.kind == .damaged else { return }
        state.withLock { state in
            if let index = state.groups.firstIndex(where: { $0.name == name }) {
                state.groups[index].progress.noteDamage()
            }
        }
    }

    private func goOn(with service: any GroupService, after pause: Duration) {
        state.withLock { state in
            guard !state.isStopped else { return }
            state.timer = control.eventLoop.scheduleTask(in: TimeAmount(pause)) { self.takeStep(with: service) }
        }
    }

    private func takeStep(with service: any GroupService) {
        let began: Instant = Clock.now()
        guard let index = state.withLock({ nextGroup(in: &$0, at: began) }) else {
            return goOn(with: service, after: Self.idlePause)
        }
        let (name, cursor): (ByteBuffer, ByteBuffer) = state.withLock {
            ($0.groups[index].name, $0.groups[index].progress.beginStep())
        }
        _ = service.perform(GroupScrubProgram.request(from: cursor), on: name) { outcome in
            let now: Instant = Clock.now()
            let isDamaged: Bool = self.state.withLock { state in
                state.groups[index].progress.endStep(with: outcome, at: now)
                return state.groups[index].progress.isDamaged
            }
            // An operator who has restored a group waits for the end of its pass.
            let spent: Duration = .nanoseconds(began.nanoseconds(to: now))
            self.goOn(with: service, after: min(isDamaged ? spent : max(spent * 3, Self.stepPause), Self.idlePause))
        }
    }

    /// Returns the group that has waited longest, so that a large one does not hold up the others.
    private func nextGroup(in state: inout State, at now: Instant) -> Int? {
        guard control.storage.reader.hasGroups || state.groups.contains(where: \.progress.isDamaged) else { return nil }
        let view: ClusterView = control.machine.view
        if exchange(&state.view, with: view) !== view {
            for index in state.groups.indices { Self.place(&state.groups[index], in: view) }
        }
        return state.groups.enumerated().filter { _, group in
            group.progress.due <= now && (group.progress.isDamaged || group.isRunHere && exists(group, in: view))
        }.min { $0.element.progress.due < $1.element.progress.due }?.offset
    }

    /// A removal changes the replicas, and `--accept-loss` takes a start. Both show in the boot IDs.
    private static func place(_ group: inout Group, in view: ClusterView) {
        let head: ByteBuffer = GroupKeys.standard.head(of: group.name)
        let replicas: ReplicaSet = view.ring.replicas(of: view.ring.partition(of: view.ring.tokenSpace.token(of: head)))
        group.isRunHere = view.runners(forHead: head).first == view.own
        group.progress.adopt(
            placement: group.isRunHere ? replicas.indices.map { view.ring.members[Int(replicas[$0])].bootID } : [])
    }

    private func exists(_ group: Group, in view: ClusterView) -> Bool {
        let token: Token = view.ring.tokenSpace.token(of: GroupKeys.standard.head(of: group.name))
        return !control.storage.reader.entries(of: token.value).isEmpty
    }
}
