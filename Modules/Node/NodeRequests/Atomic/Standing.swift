import Consensus
import PlantedBugs
import Ring
import Storage

/// How far this node's copies count as votes (`CatchUp` in `ReplicaSync`).
package struct Standing: Equatable, Sendable {
    /// The partitions with which the node is catching up; `nil` if there are none.
    package var doubted: PartitionSet?
    /// How often the store had forgotten a copy when the node began to catch up.
    package var forgettings: UInt64
    /// Whether the node never trusts a disk in place of a holder that is down (`--trust-disk-after never`).
    package var waitsForEveryHolder: Bool
    /// Whether the node or a peer has been away, and their copies were not compared since (``Doubt``).
    package var awaitsComparison: Bool

    package init(
        doubted: PartitionSet? = nil, forgettings: UInt64 = 0, waitsForEveryHolder: Bool = false,
        awaitsComparison: Bool = false
    ) {
        self.doubted = doubted
        self.forgettings = forgettings
        self.waitsForEveryHolder = waitsForEveryHolder
        self.awaitsComparison = awaitsComparison
    }

    package func doubts(_ partition: PartitionID) -> Bool {
        doubted?.contains(partition) ?? false
    }

    /// Returns whether a copy counts, and has the node catch up again if its store has forgotten something.
    func vouches(for change: RegisterChange, in partition: PartitionID, into effects: inout [AtomicEffect]) -> Bool {
        guard let count = change.forgettings else { return false }
        if count > forgettings { effects.append(.storeHasForgotten(count)) }
        return count <= forgettings && !doubts(partition)
    }
}

extension RegisterChange {
    /// What a replica answers if this copy does not count.
    var abstention: ExchangeAnswer {
        forgettings == nil && !PlantedBug.damagedVoterIsSilent.isPlanted ? .lacksRecords : .abstains
    }
}

extension ReplicaPlan {
    /// The fingerprint of the replicas and of the starts of their processes. Without these, a promise could count
    /// although its replica was restored since, and has caught up before any other got the ballot.
    var bootFingerprint: UInt64 {
        if PlantedBug.viewOmitsBoots.isPlanted { return replicas.fingerprint }
        return replicas.reduce(replicas.fingerprint) { fingerprint, member in
            ((fingerprint << 23 | fingerprint >> 41) ^ view.ring.members[Int(member)].bootID) &* 0x9e37_79b9_7f4a_7c15
        }
    }
}
