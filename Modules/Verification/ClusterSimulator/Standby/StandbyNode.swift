import Causality
import ClusterArchive
import ClusterBackup
import GroupKinds
import GroupSnapshots
import KeyQueries
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import RowGroups
import SimulatedNode
import Standby
import StateMachines
import Storage
import TableEngine

/// Connects an `ApplyDesk` to one process of a ``StandbyCluster``. Nothing completes after the end of that process.
final class StandbyNode: ApplyPort {
    let pendingMerges: PendingMerges = PendingMerges()
    private let host: SimulatedHost
    private let node: SingleThreadedNode
    private let desk: BackupDesk
    private unowned let cluster: StandbyCluster

    init?(on host: SimulatedHost, in cluster: StandbyCluster) {
        guard let node = host.node else { return nil }
        self.host = host
        self.node = node
        self.cluster = cluster
        desk = BackupDesk(
            of: node.reader, in: SimulatedHost.directory, on: host.fileSystem,
            limits: RestoreLimits(valueBytes: StandbyCluster.valueByteLimit))
    }

    var isRunning: Bool { host.node === node }
    var ring: HashRing { node.view.ring }
    var generation: ReapGeneration { node.view.generation }
    var databases: [ByteBuffer] { SiteData.databases }
    var valueByteLimit: Int { StandbyCluster.valueByteLimit }

    var description: ClusterDescription {
        ClusterDescription(
            name: World.cluster, configuration: cluster.world.ring, membership: node.exchange.membership,
            reporter: node.id, generation: generation, time: node.time)
    }

    func advance(to role: ClusterRole) {
        cluster.world.after(0, .host(.role(role), host: Int32(host.index), life: host.life))
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        cluster.perform(request, on: group, at: host.index) { if self.isRunning { next($0) } }
    }

    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) {
        cluster.tables.send(request, to: host.index, then: next)
    }

    func list(_ request: RangeRequest, then next: @escaping (QueryAnswer) -> Void) {
        awaitAnswer(to: cluster.scripted.submit(request, to: host.index), then: next)
    }

    func merge(_ request: BackupRequest, then next: @escaping (BackupResponse) -> Void) {
        let first = desk.begin(request, at: node.id, in: ring.tokenSpace) { description }
        cluster.pass(.merge) { self.carryOut(first, then: next) }
    }

    private func awaitAnswer(to query: Int, then next: @escaping (QueryAnswer) -> Void) {
        guard isRunning else { return }
        if let answer = cluster.scripted.answers[query] { return next(answer) }
        cluster.after(5 * FaultInjector.millisecond) { self.awaitAnswer(to: query, then: next) }
    }

    private func carryOut(_ step: BackupDesk.Step, then next: @escaping (BackupResponse) -> Void) {
        guard isRunning else { return }
        // The store is used beside the node, so the node's own writes have to be out of the way.
        guard !node.hasUncommitted else {
            return cluster.after(FaultInjector.millisecond) { self.carryOut(step, then: next) }
        }
        switch step {
        case .respond(let response): next(response)
        case .screen(let write): carryOut(desk.screen(write), then: next)
        case .admit(let merge): carryOut(desk.admit(merge, by: ring), then: next)
        case .store(let task, let response):
            let results = (task.operations(in: ring.tokenSpace) ?? []).map { node.store.prepare($0, wall: node.time) }
            let isStored = (try? node.store.commit()) != nil && results.allSatisfy { $0 == .accepted }
            next(isStored ? response : BackupDesk.unwritten)
        case .useSnapshot, .readContexts: preconditionFailure("a merge has the step \(step)")
        }
    }
}
