import Causality
import ClusterBackup
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The commands `backup` and `restore` at a scripted cluster: the second driver of ``BackupSession``,
/// ``RestorePlan``, ``RestoreSession`` and ``BackupDesk``. Between any two of their steps, its owner lets things happen
/// in the cluster.
final class BackupTerminal {
    private let cluster: ScriptedCluster
    private let meanwhile: () throws(Violation) -> Void
    private var desks: [Int: (life: UInt32, desk: BackupDesk)] = [:]
    private var world: World { cluster.world }

    init(at cluster: ScriptedCluster, meanwhile: @escaping () throws(Violation) -> Void) {
        self.cluster = cluster
        self.meanwhile = meanwhile
    }

    /// Makes a backup. Returns `nil` if the command fails.
    func backUp(into directory: BackupDirectory) throws -> BackupManifest? {
        guard let description = try describe() else { return nil }
        var session = BackupSession(
            id: world.generator.next(), of: description, into: directory, scope: nil, isPartial: false)
        var step = BackupSession.Step.ask(session.requests)
        while true {
            switch step {
            case .ask(let requests):
                step = session.membersAnswered(try requests.map(ask))
            case .copy(var copies):
                for index in copies.indices {
                    while let request = try copies[index].nextRequest() { try copies[index].handle(ask(request)) }
                }
                step = session.copiesEnded(copies)
            case .commit(let manifest):
                try directory.commit(manifest)
                _ = try session.releases.included.map(ask)
                return manifest
            case .fail:
                _ = try session.releases.included.map(ask)
                return nil
            }
        }
    }

    /// Restores a backup in small batches. Returns whether the command succeeds, and throws if its plan refuses.
    func restore(
        _ entries: [TransferEntry], of manifest: BackupManifest, into contents: RestorePlan.Contents,
        choice: RestorePlan.Choice = .open
    ) throws -> Bool {
        guard let description = try describe() else { return false }
        let plan: RestorePlan = try RestorePlan(for: manifest, into: description, with: contents, choice: choice)
        var session = RestoreSession(
            plan, into: description, quarantineMember: description.reporter, timeout: .seconds(5))
        let batches = stride(from: 0, to: entries.count, by: 8).map { Array(entries[$0...].prefix(8)) }
        if plan.needsComparison {
            guard try batches.allSatisfy({ try carryOut(session.compare($0), of: &session) }) else { return false }
            try plan.check(session.comparison)
        }
        return try batches.allSatisfy { try carryOut(session.restore($0), of: &session) }
    }

    /// Carries out the steps of one batch. Returns whether they succeed.
    private func carryOut(_ first: RestoreSession.Step, of session: inout RestoreSession) throws -> Bool {
        var step = first
        while true {
            switch step {
            case .ask(let requests):
                step = session.membersAnswered(try requests.map(ask), at: world.instant)
            case .describe(let pause):
                cluster.run(for: Int64(pause / .milliseconds(1)))
                guard let description = try describe() else { return false }
                step = session.clusterDescribed(description)
            case .done: return true
            case .lackQuorum, .stopForReaping: return false
            }
        }
    }

    private func describe() throws(Violation) -> ClusterDescription? {
        guard let first = world.running.first,
            case .cluster(let description) = try ask(BackupRequest(.describe, to: world.hosts[first].id))
        else { return nil }
        return description
    }

    private func ask(_ request: BackupRequest) throws(Violation) -> BackupResponse {
        let unreachable = BackupResponse.failed("it cannot be reached")
        guard let host = world.directory.hostOfNode[request.member].map({ world.hosts[$0] }), let node = host.node
        else { return unreachable }
        let desk = desk(of: node, on: host)
        var step = desk.begin(request, at: node.id, in: world.ring.tokenSpace) {
            ClusterDescription(
                name: World.cluster, configuration: world.ring, membership: node.exchange.membership,
                reporter: node.id, generation: node.view.generation, time: node.time)
        }
        while true {
            if case .store = step {} else { try meanwhile() }
            // This store is used beside the node, so the node's own writes have to be out of the way.
            if case .admit = step { cluster.run(for: 60_000, step: 1) { !node.hasUncommitted } }
            guard host.node === node else { return unreachable }
            switch step {
            case .respond(let response): return response
            case .useSnapshot(let use): step = desk.useSnapshot(use, at: world.instant)
            case .readContexts(let keys, let space): step = desk.readContexts(keys, in: space)
            case .screen(let write): step = desk.screen(write)
            case .admit(let merge): step = desk.admit(merge, by: node.view.ring)
            case .store(let task, let response): return store(task, at: node) ? response : BackupDesk.unwritten
            }
        }
    }

    private func store(_ task: StorageTask, at node: SingleThreadedNode) -> Bool {
        guard cluster.run(for: 60_000, step: 1, until: { !node.hasUncommitted }) else { return false }
        let results = (task.operations(in: world.ring.tokenSpace) ?? []).map { node.store.prepare($0, wall: node.time) }
        return (try? node.store.commit()) != nil && results.allSatisfy { $0 == .accepted }
    }

    private func desk(of node: SingleThreadedNode, on host: SimulatedHost) -> BackupDesk {
        if let (life, desk) = desks[host.index], life == host.life { return desk }
        SnapshotKeeper.removeLeftovers(in: SimulatedHost.directory, on: host.fileSystem)
        let desk = BackupDesk(of: node.reader, in: SimulatedHost.directory, on: host.fileSystem, limits: .ofStore)
        desks[host.index] = (host.life, desk)
        return desk
    }
}
