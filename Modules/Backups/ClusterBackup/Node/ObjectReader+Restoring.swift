import Causality
import Hashing
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// What a member does with copies from a backup.
package enum MergeAdmission: Equatable, Sendable {
    /// Pass them to the store, which checks their generation again.
    case merge([TransferEntry])
    /// Answer with this, and store nothing.
    case reject(BackupResponse)
}

/// What a member answers to a restore.
extension ObjectReader {
    private static let outOfService = BackupResponse.failed("its store is being checked against the other members")

    /// Decides whether this store of a member may merge copies that were read under a generation. If that is `nil`,
    /// they come from another cluster, whose generations mean nothing here. The member has to own all keys but the
    /// `heldKeys`. Never touches the disk.
    func admit(
        _ entries: [TransferEntry], heldKeys: Set<ByteBuffer>, readUnder generation: ReapGeneration?, at member: NodeID,
        in ring: HashRing
    ) -> MergeAdmission {
        let own = self.generation
        var stamp = generation ?? own
        if PlantedBug.oldBackupIsMerged.isPlanted { stamp = own }
        guard stamp.overlaps(own) else { return .reject(stamp < own ? .tooOld : Self.outOfService) }
        guard !isSuspended else { return .reject(Self.outOfService) }
        guard let index = ring.index(of: member),
            entries.allSatisfy({ entry in
                let replicas = ring.replicas(of: ring.partition(of: ring.tokenSpace.token(of: entry.key)))
                return replicas.isOwner(index) || replicas.isHolder(index) && heldKeys.contains(entry.key)
            })
        else { return .reject(.notOwner) }
        // Without their registers: the votes in a backup are not those of these replicas.
        return .merge(entries.map { TransferEntry(key: $0.key, object: $0.object.visible, generation: stamp) })
    }

    /// Returns the context of each key. May wait for the disk.
    package func contexts(of keys: [ByteBuffer], in space: TokenSpace) -> BackupResponse {
        guard !isSuspended else { return Self.outOfService }
        guard !keys.contains(where: { ClosedKeys.contains($0) }) else { return .failed(ClosedKeys.refusal) }
        var contexts: [CausalContext] = []
        for key in keys {
            do throws(StorageFailure) {
                contexts.append(try context(token: space.token(of: key).value, key: key) ?? CausalContext())
            } catch {
                return .failed("it cannot read its store: \(error)")
            }
        }
        return .contexts(contexts)
    }
}
