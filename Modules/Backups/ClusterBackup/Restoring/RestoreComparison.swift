import Causality
import ReplicaSync
import Ring
import StateMachines

/// Compares a backup with another cluster that is not empty, before anything is written.
///
/// The dots tell whether that cluster got its keys from an earlier restore, which may have been interrupted, or has a
/// history of its own. The backup's values cannot be ordered against such a history: they become siblings of its
/// values, and outlive its deletes.
package struct RestoreComparison: Equatable, Sendable {
    /// The number of keys whose copy in the cluster is that of the backup, or an earlier or a later state of it.
    package private(set) var relatedCount = 0
    /// The number of keys of which the cluster and the backup each have a write or a delete that the other lacks.
    package private(set) var conflictCount = 0

    /// Creates the comparison of no keys.
    init() {}

    /// Returns the requests for some keys of the backup, which can be sent at the same time.
    func requests(for entries: [TransferEntry], in ring: HashRing) -> [BackupRequest] {
        RestoreRecipients(askingHoldersOf: entries, in: ring).shares.map { share in
            BackupRequest(.contexts(share.indices.map { entries[$0].key }), to: share.member)
        }
    }

    /// Counts the keys by the replies to their ``requests(for:in:)``. Returns `false` if too few have succeeded, so
    /// that the requests have to be repeated.
    mutating func handle(_ replies: RestoreReplies, for entries: [TransferEntry], in ring: HashRing) -> Bool {
        guard let contexts = RestoreRecipients(askingHoldersOf: entries, in: ring).contexts(in: replies) else {
            return false
        }
        for (entry, known) in zip(entries, contexts) where !known.isEmpty {
            if known.descends(from: entry.object.context) || entry.object.context.descends(from: known) {
                relatedCount += 1
            } else {
                conflictCount += 1
            }
        }
        return true
    }

    /// Returns whether a merge would mix two histories, once all keys are counted. `hasKeys` tells whether the cluster
    /// has more than tombstones.
    func mixesHistories(hasKeys: Bool) -> Bool {
        conflictCount > 0 || hasKeys && relatedCount == 0
    }
}
