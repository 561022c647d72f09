import Causality
import Histories
import SimulatedNode
import StateMachines
import VirtualDisk

/// Reaps keys whose first values stay in the log, while their drops are not in the index. Compaction moves the drops,
/// and a start then reads the whole log.
struct DropScript {
    private static let large: Sibling.Content = .value(ByteBuffer(repeating: 1, count: 8 << 10), contentType: "")

    let cluster: ScriptedCluster
    private var host: SimulatedHost { cluster.world.hosts[0] }

    func run() throws(Violation) {
        let keys = (0..<3).map { ScriptedKey("dropped-\($0)", in: cluster) }
        for key in keys { try key.write(ScriptedKey.value) }
        // These leave too little garbage in the first segment for its compaction.
        for number in 0..<16 { try ScriptedKey("lasting-\(number)", in: cluster).write(Self.large) }

        try reap(keys[0])
        try check(keys[0])

        try reap(keys[1])
        try cluster.starting { try host.node?.close() }
        cluster.world.end(host, by: .kill)
        try cluster.restart(host)
        try check(keys[1])

        try reap(keys[2])
        try keys[2].write(ScriptedKey.value)
        // This start has room for the drop, and then replaces it with the new value.
        host.indexedDropCount = 16
        try replayLog()
        try reap(keys[2])
        try check(keys[2])
    }

    private func reap(_ key: ScriptedKey) throws(Violation) {
        try key.write(.tombstone)
        key.beginRound()
        key.awaitRound()
        guard !key.isStored(at: host) else { throw Violation(.tombstonesAreReaped, "the script's round reaps nothing") }
    }

    private func check(_ key: ScriptedKey) throws(Violation) {
        for _ in 0..<40 { try ScriptedKey("overwritten", in: cluster).write(Self.large) }
        cluster.run(for: 20_000)
        try replayLog()
        guard !key.isStored(at: host) else { throw Violation(.reapedStaysGone, "a start brings a reaped key back") }
    }

    private func replayLog() throws(Violation) {
        cluster.world.end(host, by: .kill)
        let store: String = SimulatedHost.directory + "/store"
        try cluster.starting {
            for name in try host.fileSystem.list(store) where name.hasSuffix(".checkpoint") {
                try host.fileSystem.unlink(store + "/" + name)
            }
        }
        try cluster.restart(host)
    }
}
