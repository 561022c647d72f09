import AntiEntropy
import Causality
import Coordinator
import Histories
import NodeCore
import Ring
import StateMachines

/// An order of events that random runs rarely meet, written down. The seed only chooses delays and identities, so a
/// script keeps its meaning when the protocol changes.
package enum Script: String, CaseIterable, Sendable {
    /// A coordinator is killed when only its peers have stored a write, and then writes the key again.
    case lostWrite
    /// The same, with a clean stop before it writes again.
    case lostWriteAndCleanStop
    /// A coordinator's disk fails to store a write that its peers have, and it writes the key again.
    case failedCommit
    /// A single node acknowledges writes while syncs fail, and then loses power.
    case failedSync
    /// An owner is down during a write, and nobody reads the key.
    case missedWrite
    /// A backup and a restore under faults (``BackupDrill``).
    case backup

    /// Returns the first rule that is broken, if any.
    package func run(seed: UInt64) -> Violation? {
        guard self != .backup else { return BackupDrill(seed: seed).run() }
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        // Comparisons would repair what the script has arranged.
        options.repair.period = nil
        let writer = SiblingWriter(of: "scripted", in: ScriptedCluster(options: options, seed: seed))
        do throws(Violation) {
            try writer.cluster.start(nodes: self == .failedSync ? 1 : 3)
            switch self {
            case .lostWrite, .lostWriteAndCleanStop: try loseWrite(of: writer)
            case .failedCommit: try failCommit(of: writer)
            case .failedSync: try failSyncs(of: writer)
            case .missedWrite: try missWrite(of: writer)
            case .backup: break
            }
            return nil
        } catch {
            var violation = error
            violation.story = writer.cluster.story
            return violation
        }
    }

    private func loseWrite(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.commitFactor = 100_000
        try writer.write(coordinatedBy: host)
        writer.cluster.world.end(host, by: .kill)
        host.commitFactor = 1
        try writer.cluster.restart(host)
        if self == .lostWriteAndCleanStop {
            try writer.cluster.starting { try host.node?.close() }
            writer.cluster.world.end(host, by: .kill)
            try writer.cluster.restart(host)
        }
        try writer.write(coordinatedBy: host)
    }

    private func failCommit(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.diskFaults.change { $0.failing = 1 }
        try writer.attempt(at: host)
        writer.cluster.run(for: 100)
        host.diskFaults.endAll()
        // Until a commit succeeds, another owner would coordinate, and bring the lost write back.
        try SiblingWriter(of: "other", in: writer.cluster).attempt(at: host)
        writer.cluster.run(for: 1000)
        try writer.write(coordinatedBy: host)
    }

    private func failSyncs(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        host.diskFaults.change { $0.failingSync = 2 }
        for _ in 0..<4 { try writer.attempt(at: host) }
        host.diskFaults.endAll()
        writer.cluster.world.end(host, by: .powerCut)
        try writer.cluster.restart(host)
        guard writer.isComplete(at: host) else {
            throw Violation(.enoughCopies, "a power failure has lost an acknowledged write")
        }
    }

    private func missWrite(of writer: SiblingWriter) throws(Violation) {
        let host = try writer.findCoordinator()
        let absent = writer.cluster.world.hosts[(host.index + 1) % 3]
        writer.cluster.world.end(absent, by: .kill)
        try writer.write(coordinatedBy: host)
        writer.cluster.run(for: 10_000)
        try writer.cluster.restart(absent)
        guard writer.cluster.run(for: 60_000, until: { writer.isComplete(at: absent) }) else {
            throw Violation(.ownersAreTold, "host \(absent.index) never gets the write that it has missed")
        }
    }
}
