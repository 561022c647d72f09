import Causality
import PlantedBugs
import ReplicaSync
import StateMachines
import Storage

/// A task for the thread that writes: deletes the chosen keys that have not changed since.
package struct ExpiryDeletion: Equatable, Sendable {
    package struct Outcome: Sendable {
        var tombstones: [TransferEntry]
        /// The number of those keys that had not expired yet.
        var earlyCount: Int

        package init(tombstones: [TransferEntry] = [], earlyCount: Int = 0) {
            self.tombstones = tombstones
            self.earlyCount = earlyCount
        }
    }

    let candidates: [ExpiryCandidate]

    /// Adds the tombstones to the store's batch, at a time in milliseconds since 1970.
    package func perform(on store: ObjectStore, at wall: UInt64) -> Outcome {
        var outcome: Outcome = Outcome()
        let generation: ReapGeneration = store.reader.generation
        for candidate in candidates {
            var entry: IndexEntry = candidate.entry
            if PlantedBug.earlyExpiryTakesLaterWrite.isPlanted {
                entry = store.reader.entries(of: entry.token).first ?? entry
            }
            guard let copy = try? store.reader.object(of: entry), let last = copy.object.siblings.map(\.timestamp).max()
            else { continue }
            // The condition is for the writes in the batch, which the reader does not see.
            var write: ClientWrite = ClientWrite(
                token: copy.token, key: copy.key.detached, content: .tombstone, seeing: .seen(copy.object.context),
                precondition: .unchanged(since: copy.object.context))
            // With the time of the value, the tombstone hides no write that the value has not hidden.
            if !PlantedBug.earlyExpiryIsStampedAnew.isPlanted {
                write.stage = .backdated(HybridTimestamp(rawValue: max(last.rawValue, 1) - 1))
            }
            guard case .written(let object, _) = store.prepare(.write(write), wall: wall) else { continue }
            outcome.tombstones.append(TransferEntry(key: write.key, object: object, generation: generation))
            if candidate.expiry > wall { outcome.earlyCount += 1 }
        }
        return outcome
    }
}
