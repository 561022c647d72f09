import Causality
import GroupSnapshots
import NIOCore
import NodeRequests
import RedisCommands
import Ring
import RowGroups
import StateMachines
import Synchronization

/// Runs the node's `SnapshotDesk` on the last event loop. Any thread may use it.
final class SnapshotService: Sendable {
    final class Ports: Scheduler, GroupPort {
        private let node: LocalNodeService
        private let eventLoop: any EventLoop

        init(to node: LocalNodeService, on eventLoop: any EventLoop) {
            self.node = node
            self.eventLoop = eventLoop
        }

        var now: Instant { Clock.now() }
        var time: CommonTime { node.control.storage.time.read() }

        func draw() -> UInt64 { .random(in: 0 ... .max) }

        func after(_ delay: Duration, then next: @escaping () -> Void) {
            let bound = NIOLoopBound(next, eventLoop: eventLoop)
            eventLoop.scheduleTask(deadline: now.advanced(by: delay).deadline) { bound.value() }
        }

        func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
            let bound = NIOLoopBound(next, eventLoop: eventLoop)
            _ = node.groups.perform(request, on: group) { [eventLoop] outcome in
                eventLoop.execute { bound.value(outcome) }
            }
        }
    }

    private let node: LocalNodeService
    private let eventLoop: any EventLoop
    private let desk: NIOLoopBoundBox<SnapshotDesk?>

    init(of node: LocalNodeService) {
        self.node = node
        eventLoop = node.shards[node.shards.count - 1].eventLoop
        desk = .makeEmptyBox(valueType: SnapshotDesk.self, eventLoop: eventLoop)
    }

    func serve(_ request: ReaderRequest, isAdministrator: Bool, completion: @escaping @Sendable (ReaderAnswer) -> Void)
    {
        let memberCount = node.control.publishedView.withLock { $0.ring.members.count }
        eventLoop.execute { [self] in
            let own = desk.value ?? makeDesk()
            desk.value = own
            own.serve(request, isAdministrator: isAdministrator, memberCount: memberCount, then: completion)
        }
    }

    private func makeDesk() -> SnapshotDesk {
        let ports = Ports(to: node, on: eventLoop)
        let source = SnapshotSource(groups: ports, scheduler: ports, databaseRows: LastingRows.ranges)
        return SnapshotDesk(of: source, databases: DatabaseStep.groups)
    }
}
