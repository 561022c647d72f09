import Causality
import ClusterBackup
import Coordinator
import Hashing
import Histories
import ReplicaSync
import Ring
import StateMachines
import Storage
import VirtualDisk

/// Backs up a cluster and restores it, while members fail and join, and keys are deleted and reaped.
///
/// ```
///   write, delete ─► one member fails ─► write, delete ─► back up ─┬─► delete, perhaps reap ─► restore ─► read
///                                                                  └─► restore into a growing cluster ─► read
/// ```
/// Some drills then offer the backup to a cluster with keys of its own, which has to refuse it.
///
/// Each key is written once and deleted at most once, so its state follows from the acknowledgements.
final class BackupDrill {
    private enum KeyState {
        case written, deleted
        /// A request has failed, and may still take effect.
        case unknown
    }

    private static let page: ByteBuffer = ByteBuffer(string: "the rows of a page")

    /// Whether pages of groups are written between the keys.
    private let hasPages: Bool
    private var generator: SeededGenerator
    private var cluster: ScriptedCluster
    private var keys: [KeyState] = []
    private var world: World { cluster.world }

    init(seed: UInt64, tracer: ((String) -> Void)? = nil) {
        hasPages = !seed.isMultiple(of: 3)
        generator = SeededGenerator(seed: seed ^ 0xbac_0b5)
        cluster = Self.makeCluster(id: 1, using: &generator)
        cluster.world.trace.printer = tracer
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do {
            world.report("a drill with a backup begins, in a new cluster")
            try cluster.start(nodes: [3, 3, 4, 5][draw(below: 4)])
            try fill()
            let (manifest, entries) = try backUp()
            try draw(below: 2) == 0 ? restoreInPlace(entries, of: manifest) : restoreElsewhere(entries, of: manifest)
            if draw(below: 4) == 0 { try restoreIntoClusterInUse(entries, of: manifest) }
            return nil
        } catch {
            var violation = error as? Violation ?? Violation(.backupsKeepWrites, "a command fails: \(error)")
            violation.story = cluster.story
            return violation
        }
    }

    private static func makeCluster(id: UInt64, using generator: inout SeededGenerator) -> ScriptedCluster {
        let ring = RingConfiguration(partitions: 16 << Int(generator.below(2)), replicas: 3, clusterID: id)
        var options = WorldOptions(ring: ring ?? .standard)
        options.isAsynchronous = true
        // Comparisons would hide what a backup or a restore has missed.
        options.repair.period = nil
        options.reaping.period = .milliseconds(500)
        options.reaping.generationTime = .milliseconds(100 << generator.below(4))
        return ScriptedCluster(options: options, seed: generator.next())
    }

    private static func name(of key: Int) -> ByteBuffer { ByteBuffer(string: "drill-\(key)") }

    private func draw(below limit: Int) -> Int { Int(generator.below(UInt64(limit))) }

    // MARK: - Clients and faults

    private func write(_ key: Int, _ content: Sibling.Content) -> KeyState {
        let put = PutRequest(key: Self.name(of: key), content: content, options: RequestOptions(sloppy: false))
        guard !world.running.isEmpty else { return .unknown }
        let host = world.running[draw(below: world.running.count)]
        if hasPages { submitPages(beside: put.key, to: host) }
        guard case .written = cluster.ask(.put(put), of: host) else { return .unknown }
        return content == .tombstone ? .deleted : .written
    }

    /// Begins to write pages to the owners of a key, so that its next write shares their batches.
    private func submitPages(beside key: ByteBuffer, to host: Int) {
        for _ in 0..<2 {
            var name = ClosedKeys.start(of: .page, at: UInt16(world.ring.tokenSpace.token(of: key).value >> 48))
            name.writeInteger(generator.next())
            let put = PutRequest(
                key: name, content: .value(Self.page, contentType: ""), options: RequestOptions(sloppy: false))
            _ = cluster.submit(.put(put), to: host)
        }
    }

    private func add(_ count: Int) {
        for _ in 0..<count { keys.append(write(keys.count, .value(ByteBuffer(string: "value"), contentType: ""))) }
    }

    private func delete(_ count: Int) {
        for key in (0..<count).map({ _ in draw(below: keys.count) }) where keys[key] == .written {
            keys[key] = write(key, .tombstone)
        }
    }

    private func startAll() throws(Violation) {
        try cluster.starting { for host in world.hosts { try world.start(host) } }
    }

    private func join() throws(Violation) {
        guard world.hosts.count < 7, let member = world.running.first else { return }
        try cluster.starting { try world.add(joining: world.invitation(from: member)) }
    }

    private func disturb() throws(Violation) {
        cluster.run(for: Int64(draw(below: 40)), step: 40)
        switch draw(below: 64) {
        case 0: world.end(world.hosts[draw(below: world.hosts.count)], by: .powerCut)
        case 1, 2: try startAll()
        case 3: try join()
        case 4: cluster.run(for: 3000)
        case 5...8: delete(1)
        default: break
        }
    }

    /// Repeats a command until it succeeds: first under faults, then in a cluster at rest.
    private func insist<Result>(_ command: (BackupTerminal) throws -> Result?) throws -> Result {
        if let result = try command(BackupTerminal(at: cluster, meanwhile: disturb)) { return result }
        try comeToRest()
        if let result = try command(BackupTerminal(at: cluster) {}) { return result }
        throw Violation(.backupsKeepWrites, "a backup or a restore fails in a cluster at rest")
    }

    private func comeToRest() throws(Violation) {
        try startAll()
        guard cluster.run(for: 300_000, step: 500, until: { ClusterChecker(world: world).isAtRest }) else {
            throw Violation(.comesToRest, "the cluster of the drill does not come to rest")
        }
    }

    private func hasValue(_ key: ByteBuffer, isSloppy: Bool = false) throws(Violation) -> Bool {
        for _ in 0..<20 {
            switch cluster.ask(.get(GetRequest(key: key, options: RequestOptions(sloppy: isSloppy))), of: 0) {
            case .found(let object): return !object.isDeleted(at: 0)
            case .absent: return false
            default: cluster.run(for: 500)
            }
        }
        throw Violation(.goodput, "\(String(buffer: key)) cannot be read after a restore")
    }

    // MARK: - The steps

    /// Writes and deletes keys, some of them while a member is down. That member may then be the only one that runs.
    private func fill() throws(Violation) {
        add(24)
        delete(6)
        cluster.run(for: Int64(draw(below: 5000)))
        let absent = world.hosts[draw(below: world.hosts.count)]
        world.end(absent, by: .kill)
        cluster.run(for: 100)
        add(8)
        delete(4)
        guard draw(below: 3) > 0 else { return }
        if draw(below: 2) == 0 { for host in world.hosts { world.end(host, by: .kill) } }
        try cluster.starting { try world.start(absent) }
    }

    private func backUp() throws -> (BackupManifest, [TransferEntry]) {
        let disk = VirtualFileSystem()
        let directory = try BackupDirectory(at: "backup", on: disk, creating: true)
        let before = keys
        let manifest = try insist { try $0.backUp(into: directory) }
        for file in manifest.members.flatMap(\.files) where file.isIntact {
            let bytes = try disk.openFile("backup/segments/" + file.name).read(file.segment.byteCount, at: 0)
            guard bytes.readableBytesView.firstRange(of: Self.page.readableBytesView) == nil else {
                throw Violation(.backupsKeepWrites, "the file \(file.name) of the backup has a page")
            }
        }
        var reader = try BackupReader(manifest, in: directory, damaged: [])
        var entries: [TransferEntry] = []
        while let batch = try reader.nextBatch() { entries += batch }
        for key in keys.indices where before[key] == keys[key] && keys[key] != .unknown {
            let hasValue = entries.contains { $0.key == Self.name(of: key) && !$0.object.isDeleted(at: 0) }
            guard hasValue == (keys[key] == .written) else {
                throw Violation(.backupsKeepWrites, "drill-\(key) was \(keys[key]) before the backup, which lacks that")
            }
        }
        return (manifest, entries)
    }

    private func restoreInPlace(_ entries: [TransferEntry], of manifest: BackupManifest) throws {
        try startAll()
        delete(8)
        cluster.run(for: draw(below: 2) == 0 ? 60_000 : Int64(draw(below: 2000))) { !cluster.hasTombstones }
        _ = try insist { try $0.restore(entries, of: manifest, into: .keys) ? true : nil }
        try comeToRest()
        for key in keys.indices where keys[key] == .deleted {
            guard try !hasValue(Self.name(of: key)) else {
                throw Violation(.restoresReviveNothing, "drill-\(key) was deleted, and is back after a restore")
            }
        }
    }

    private func startAnotherCluster(id: UInt64) throws(Violation) {
        let tracer = world.trace.printer
        cluster = Self.makeCluster(id: id, using: &generator)
        world.trace.printer = tracer
        try cluster.start(nodes: 3)
    }

    private func restoreIntoClusterInUse(_ entries: [TransferEntry], of manifest: BackupManifest) throws {
        try startAnotherCluster(id: 3)
        keys = []
        add(2)
        do {
            _ = try BackupTerminal(at: cluster) {}.restore(entries, of: manifest, into: .keys)
        } catch RestoreRefusal.mixedHistories {
            return
        }
        throw Violation(.restoresReviveNothing, "a cluster with keys of its own does not refuse the backup of another")
    }

    private func restoreElsewhere(_ entries: [TransferEntry], of manifest: BackupManifest) throws {
        try startAnotherCluster(id: 2)
        // With a slow disk, a new member owns partitions long before it holds them. Without pulls, it never does.
        let isPulling = draw(below: 2) == 0
        if !isPulling { cluster.holds.add([.pull]) }
        for _ in 0..<draw(below: 4) {
            try join()
            if isPulling { world.hosts.last?.commitFactor = 2000 }
        }
        cluster.run(for: 1000)
        let terminal = BackupTerminal(at: cluster) { [cluster] in cluster.run(for: 2, step: 2) }
        // The cluster may have reaped what an attempt has restored. The operator then has to pass `--revive`.
        let attempts: [RestorePlan.Choice] = [.open, .revive, .revive]
        guard try attempts.contains(where: { try terminal.restore(entries, of: manifest, into: .nothing, choice: $0) })
        else {
            throw Violation(.backupsKeepWrites, "a restore fails in a cluster without faults")
        }
        for entry in entries where !entry.object.isDeleted(at: 0) {
            // The sloppy read asks only the holders. It is first, because the strict one would repair them.
            guard try hasValue(entry.key, isSloppy: true), try hasValue(entry.key) else {
                throw Violation(.backupsKeepWrites, "\(String(buffer: entry.key)) is absent after its restore")
            }
        }
    }
}
