import Causality
import ClusterArchive
import ClusterBackup
import Coordinator
import GroupKinds
import GroupSnapshots
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import NodeRequests
import RedisCommands
import Ring
import RowGroups
import Standby
import StateMachines
import Synchronization
import TableEngine

/// Connects an `ApplyDesk` on some event loop to this node.
final class LocalApplyPort: ApplyPort {
    let pendingMerges: PendingMerges
    private let node: LocalNodeService
    private let eventLoop: any EventLoop

    init(to node: LocalNodeService, on eventLoop: any EventLoop, pendingMerges: PendingMerges) {
        self.pendingMerges = pendingMerges
        self.node = node
        self.eventLoop = eventLoop
    }

    var ring: HashRing { node.control.publishedView.withLock { $0.ring } }
    var generation: ReapGeneration { node.control.publishedView.withLock { $0.generation } }
    var databases: [ByteBuffer] { DatabaseStep.groups }
    var valueByteLimit: Int { RestoreLimits.ofStore.valueBytes }

    func advance(to role: ClusterRole) {
        node.onControlLoop { [control = node.control] in
            let now = control.readClock()
            control.machine.advance(to: role, at: now, into: &control.effects)
            control.carryOutEffects(at: now)
            control.finishBatch()
        } stopped: { _ in
        }
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        _ = node.groups.perform(request, on: group, completion: resumption(next))
    }

    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) {
        node.groups.tables.perform(request, on: eventLoop, completion: resumption(next))
    }

    func list(_ request: RangeRequest, then next: @escaping (QueryAnswer) -> Void) {
        _ = node.begin(
            .range(request), reading: { [node] in node.perform(.get($0), via: .rpc, completion: $1) },
            completion: resumption(next))
    }

    func merge(_ request: BackupRequest, then next: @escaping (BackupResponse) -> Void) {
        node.backups.serve(request, completion: resumption(next))
    }

    /// Returns a function for any thread, which calls another one on the event loop.
    private func resumption<Value: Sendable>(_ next: @escaping (Value) -> Void) -> @Sendable (Value) -> Void {
        let bound = NIOLoopBound(next, eventLoop: eventLoop)
        return { [eventLoop] value in eventLoop.execute { bound.value(value) } }
    }
}

extension LocalNodeService {
    func desk(on eventLoop: any EventLoop, pendingMerges: PendingMerges) -> ApplyDesk {
        let ports = SnapshotService.Ports(to: self, on: eventLoop)
        return ApplyDesk(
            at: LocalApplyPort(to: self, on: eventLoop, pendingMerges: pendingMerges),
            logbook: Logbook(groups: ports, scheduler: ports), hasArchive: archive != nil)
    }
}
