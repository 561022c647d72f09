import Backup
import Causality
import Histories
import NodeCore
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import WireFormat

/// The commands `backup` and `restore` at a scripted cluster: the second driver of ``BackupSession``,
/// ``RestoreSession`` and ``BackupDesk``. Between any two of their steps, its owner lets things happen in the cluster.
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
                step = session.handle(try requests.map(ask))
            case .copy(var copies):
                for index in copies.indices {
                    while let request = try copies[index].nextRequest() { try copies[index].handle(ask(request)) }
                }
                step = session.handle(copies)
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

    /// Restores a backup in small batches. Returns whether the command succeeds.
    func restore(_ entries: [TransferEntry], of manifest: BackupManifest, isEmpty: Bool) throws -> Bool {
        guard let description = try describe() else { return false }
        var session = RestoreSession(
            into: description,
            mode: try RestoreMode(for: manifest, into: description, isEmpty: isEmpty, revives: nil),
            isSameCluster: manifest.isOf(description), timeout: .seconds(5))
        for start in stride(from: 0, to: entries.count, by: 8) {
            var step = session.restore(Array(entries[start...].prefix(8)))
            while step != .done {
                switch step {
                case .ask(let requests):
                    step = session.handle(try requests.map(ask), at: world.instant)
                case .describe(let pause):
                    cluster.run(for: Int64(pause / .milliseconds(1)))
                    guard let description = try describe() else { return false }
                    step = session.handle(description)
                case .done, .lackQuorum, .refuse:
                    return false
                }
            }
        }
        return true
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
            case .read(let request, let space): step = desk.read(for: request, in: space, at: world.instant)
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
        let desk = BackupDesk(
            of: node.reader, in: SimulatedHost.directory, on: host.fileSystem,
            limits: RestoreLimits(valueBytes: 1 << 20))
        desks[host.index] = (host.life, desk)
        return desk
    }
}
