import Causality
import ReplicaHandoff
import Ring
import StateMachines
import Storage

/// Decides how a member serves the requests of backups and restores. Its driver only chooses the threads.
///
/// ```
///   begin ──► performOnDisk ──► admit ──► store ──► respond
///     └─────────────┴─────────────┴────────────────────▲
/// ```
/// The driver lets one request write at a time, because each is checked against what the earlier ones have stored.
package struct BackupDesk: Sendable {
    /// What the driver has to do next for a request.
    package enum Step: Sendable {
        /// Send the response.
        case respond(BackupResponse)
        /// Call ``performOnDisk(_:in:at:)`` on a thread that may wait for the disk.
        case performOnDisk(BackupRequest, in: TokenSpace)
        /// Call ``admit(_:by:)`` where rings are adopted, and carry out its step at once. The merge is then queued
        /// before any transfer that a later ring causes.
        case admit(Merge)
        /// Store this, and send the response, or ``unwritten`` if the store fails.
        case store(StorageTask, then: BackupResponse)
    }

    /// The entries of a merge that are within the limits.
    package struct Merge: Sendable {
        fileprivate let member: NodeID
        fileprivate let generation: ReapGeneration?
        fileprivate let entries: [TransferEntry]
        fileprivate let heldKeys: Set<ByteBuffer>
        fileprivate let response: BackupResponse
    }

    /// The response if the store cannot carry out ``Step/store(_:then:)``.
    package static let unwritten = BackupResponse.failed("it cannot write to its store: check its log and disk")

    /// The snapshots of the store. The driver lets them expire.
    package let snapshots: SnapshotKeeper
    private let reader: ObjectReader
    private let limits: RestoreLimits

    /// Creates the desk of the store in a node's data directory.
    package init(
        of reader: ObjectReader, in directory: String, on fileSystem: any FileSystem,
        limits: RestoreLimits
    ) {
        snapshots = SnapshotKeeper(of: reader, in: directory, on: fileSystem)
        self.reader = reader
        self.limits = limits
    }

    /// Returns the first step for a request that has reached a member.
    package func begin(
        _ request: BackupRequest, at member: NodeID, in tokenSpace: TokenSpace, describe: () -> ClusterDescription
    ) -> Step {
        guard request.operation != .describe else { return .respond(.cluster(describe())) }
        guard request.member == member else { return .respond(.failed("another node answers at its address")) }
        return .performOnDisk(request, in: tokenSpace)
    }

    /// Carries out ``Step/performOnDisk(_:in:)``: works on a snapshot, reads contexts, or checks the limits of entries.
    package func performOnDisk(_ request: BackupRequest, in tokenSpace: TokenSpace, at now: Instant) -> Step {
        switch request.operation {
        case .describe:
            preconditionFailure("a description does not read the disk")
        case .snapshot(let id, let action):
            let response = snapshots.perform(action, on: id, at: now)
            guard case .snapshot(let snapshot) = response, snapshot.hasRegisters, !request.readsRegisters else {
                return .respond(response)
            }
            _ = snapshots.perform(.release, on: id, at: now)
            return .respond(.failed("it has data of atomic operations, so the backup needs a later toystore"))
        case .contexts(let keys):
            return .respond(reader.contexts(of: keys, in: tokenSpace))
        case .merge(let entries, let generation):
            let (kept, response) = limits.screen(entries, for: .objects, of: reader, in: tokenSpace)
            return .admit(
                Merge(
                    member: request.member, generation: generation, entries: kept, heldKeys: request.heldKeys,
                    response: response))
        case .quarantine(let entries):
            let (kept, response) = limits.screen(entries, for: .quarantine, of: reader, in: tokenSpace)
            return .store(.reaping(.quarantine(kept)), then: response)
        }
    }

    /// Carries out ``Step/admit(_:)`` with the member's current ring.
    package func admit(_ merge: Merge, by ring: HashRing) -> Step {
        let admission = reader.admit(
            merge.entries, heldKeys: merge.heldKeys, readUnder: merge.generation, at: merge.member, in: ring)
        switch admission {
        case .merge(let entries): return .store(.merge(entries), then: merge.response)
        case .reject(let response): return .respond(response)
        }
    }
}
