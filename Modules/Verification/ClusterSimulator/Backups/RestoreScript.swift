import Causality
import ClusterBackup
import Coordinator
import Histories
import ReplicaSync
import Ring
import StateMachines
import VirtualDisk

/// Five owners are cut off from each other, and each accepts writes within its limits. Once they have merged them, one
/// key has too many bytes for a node's clients, one too many siblings, and one too long a context. A backup and a
/// restore into a new cluster have to keep all of that.
struct RestoreScript {
    private static let sides: Int = 5
    private static let keys: [ByteBuffer] = ["large", "many", "long"].map { ByteBuffer(string: $0) }

    let seed: UInt64

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        var cluster: ScriptedCluster = makeCluster(id: 1, replicas: Self.sides)
        do {
            try cluster.start(nodes: Self.sides)
            try writeApart(in: cluster)
            let written: [Object] = try read(in: cluster)
            guard written.map(\.siblings.count) == [20, 500, 5], written[2].context.entryCount > 5000 else {
                throw Violation(.enoughCopies, "the keys have \(written.map(\.siblings.count)) siblings")
            }
            let directory = try BackupDirectory(at: "backup", on: VirtualFileSystem(), creating: true)
            guard let manifest = try BackupTerminal(at: cluster, meanwhile: {}).backUp(into: directory) else {
                throw Violation(.backupsKeepWrites, "a backup fails in a cluster at rest")
            }
            cluster = makeCluster(id: 2, replicas: 3)
            try cluster.start(nodes: 3)
            try restore(manifest, from: directory, into: cluster)
            let lacking: [String] = zip(Self.keys, zip(written, try read(in: cluster))).filter { $1.0 != $1.1 }
                .map { String(buffer: $0.0) }
            guard lacking.isEmpty else { throw Violation(.backupsKeepWrites, "the restore has not kept \(lacking)") }
            return nil
        } catch {
            var violation: Violation = error as? Violation ?? Violation(.backupsKeepWrites, "a command fails: \(error)")
            violation.story = cluster.story
            return violation
        }
    }

    private func makeCluster(id: UInt64, replicas: Int) -> ScriptedCluster {
        var options = WorldOptions(
            ring: RingConfiguration(partitions: 16, replicas: replicas, clusterID: id) ?? .standard)
        (options.repair.period, options.reaping.period) = (nil, nil)
        return ScriptedCluster(options: options, seed: seed &+ id)
    }

    private func writeApart(in cluster: ScriptedCluster) throws(Violation) {
        let hosts: Range<Int> = 0..<Self.sides
        cluster.world.report("each host is cut off from the others")
        cluster.world.network.block(hosts.flatMap { from in hosts.filter { $0 != from }.map { World.pair(from, $0) } })
        cluster.run(for: 20_000)
        for host in hosts {
            func put(_ key: Int, byteCount: Int, seeing seen: CausalContext = CausalContext()) throws(Violation) {
                let value: ByteBuffer = ByteBuffer(repeating: UInt8(host), count: byteCount)
                let request: PutRequest = PutRequest(
                    key: Self.keys[key], content: .value(value, contentType: ""), seeing: .seen(seen),
                    options: RequestOptions(write: .one))
                let response: KeyResponse? = cluster.ask(.put(request), of: host)
                guard case .written = response else {
                    throw Violation(.goodput, "host \(host) answers a write with \(String(describing: response))")
                }
            }
            for _ in 0..<4 { try put(0, byteCount: SiblingLimits().valueBytes) }
            for _ in 0..<SiblingLimits().siblings { try put(1, byteCount: 1) }
            // These stand for the coordinators that the key has had in its long life.
            let actors: [ActorID] = (1...1000).map { ActorID(node: NodeID(high: UInt64(host), low: $0), epoch: 1) }
            try put(2, byteCount: 1, seeing: CausalContext(actors.map { Dot(actor: $0, counter: 1) }))
        }
        cluster.world.report("the network heals")
        cluster.world.network.unblockAll()
        guard cluster.run(for: 300_000, step: 500, until: { ClusterChecker(world: cluster.world).isAtRest }) else {
            throw Violation(.comesToRest, "the cluster does not come to rest after the partition")
        }
    }

    /// Returns what all owners together have of each key.
    private func read(in cluster: ScriptedCluster) throws(Violation) -> [Object] {
        try Self.keys.map { (key) throws(Violation) in
            switch cluster.ask(.get(GetRequest(key: key, options: RequestOptions(read: .all, sloppy: false))), of: 0) {
            case .found(let object): return object
            case .absent: return Object()
            default: throw Violation(.goodput, "\(String(buffer: key)) cannot be read")
            }
        }
    }

    private func restore(_ manifest: BackupManifest, from directory: BackupDirectory, into cluster: ScriptedCluster)
        throws
    {
        var reader: BackupReader = try BackupReader(manifest, in: directory, damaged: [])
        var entries: [TransferEntry] = []
        while let batch = try reader.nextBatch() { entries += batch }
        guard try BackupTerminal(at: cluster, meanwhile: {}).restore(entries, of: manifest, into: .nothing) else {
            throw Violation(.backupsKeepWrites, "a restore fails in a cluster without faults")
        }
    }
}
