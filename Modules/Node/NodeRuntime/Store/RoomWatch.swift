import ClusterMessages
import GroupKinds
import NodeControl
import NodeRequests
import StateMachines
import Storage
import Synchronization
import TableEngine

/// Measures the room on the node's disk each second, and has the streams give up records if it runs short.
final class RoomWatch: Sendable {
    private struct State {
        var isMeasuring: Bool = false
        var room: DiskRoom?
    }

    private let name: String
    private let warnings: LogThrottle = LogThrottle(interval: .seconds(600))
    private let state: Mutex<State> = Mutex(State())

    init(name: String) { self.name = name }

    var problems: [HealthProblem] { problems(of: state.withLock { $0.room }) }

    /// Call it on the event loop of the control plane.
    func tick(at control: ControlRunner) {
        let (storage, view) = (control.storage, control.machine.view)
        let room = state.withLock { $0.room }
        control.freeBytes = room?.byteCount
        let level = StoreRoom(room, failure: storage.writeFailure)
        let logs = TableGroup.logs.filter { level != .ample && storage.reader.hasHead(of: $0.name, in: view) }
        control.groups?.tables.main.receive(.roomIsKnown(level, logs: logs))
        guard !state.withLock({ exchange(&$0.isMeasuring, with: true) }) else { return }
        storage.runOnTaskThread { [self] isOpen in
            let room = isOpen ? storage.measureRoom() : nil
            let earlier = state.withLock { exchange(&$0, with: State(room: room)) }.room
            guard !problems(of: room).isEmpty, problems(of: earlier).isEmpty, warnings.admitLine(at: Clock.now())
            else { return }
            control.observers.log?.note(problems: problems(of: room), after: [])
        }
    }

    private func problems(of room: DiskRoom?) -> [HealthProblem] {
        guard room?.isNearlyUsedUp == true else { return [] }
        return [HealthProblem(.room, "the disk of \(name) is nearly full: delete data, enlarge it, or add members")]
    }
}
