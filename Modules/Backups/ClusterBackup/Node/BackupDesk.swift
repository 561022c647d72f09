import Causality
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Decides how a member serves the requests of backups and restores. Its driver has the threads, and limits how many
/// requests use them.
///
/// ```
///   describe                       begin ─────────────────────────────────► respond
///   take, read, renew, release     begin ──► useSnapshot ─────────────────► respond
///   contexts                       begin ──► readContexts ────────────────► respond
///   merge                          begin ──► screen ──► admit ──► store ──► respond
///   quarantine                     begin ──► screen ────────────► store ──► respond
/// ```
package struct BackupDesk: Sendable {
    /// What the driver has to do next for a request. The three after `respond` call the method of their name, on a
    /// thread that may wait for the disk.
    package enum Step: Sendable {
        /// Send the response.
        case respond(BackupResponse)
        /// Take, read, renew or release a snapshot.
        case useSnapshot(SnapshotUse)
        /// Read the contexts of keys.
        case readContexts([ByteBuffer], in: TokenSpace)
        /// Check the limits of entries against the stored copies. So no other request may be between this step and its
        /// response: answer `busy` if one is.
        case screen(Write)
        /// Call ``admit(_:by:)`` where rings are adopted, and carry out its step at once. The merge is then queued
        /// before any transfer that a later ring causes.
        case admit(Merge)
        /// Store this, and send the response, or ``unwritten`` if the store fails.
        case store(StorageTask, then: BackupResponse)
    }

    /// What a backup wants of a snapshot.
    package struct SnapshotUse: Sendable {
        fileprivate let id: UInt64
        fileprivate let action: BackupRequest.SnapshotAction
        fileprivate let readsRegisters: Bool
        fileprivate let knowsGroups: Bool
        fileprivate let extractOffset: Int?

        /// Whether it reads a chunk, and so is paced together with the node's transfers.
        package var isPaced: Bool { if case .read = action { true } else { false } }
    }

    /// The entries that a restore has sent.
    package struct Write: Sendable {
        fileprivate enum Target {
            case objects(of: NodeID, readUnder: ReapGeneration?, heldKeys: Set<ByteBuffer>)
            case quarantine
        }

        fileprivate let entries: [TransferEntry]
        fileprivate let target: Target
        fileprivate let tokenSpace: TokenSpace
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
        switch request.operation {
        case .describe:
            return .respond(.cluster(describe()))
        case _ where request.member != member:
            return .respond(.failed("another node answers at its address"))
        case .snapshot(let id, let action):
            return .useSnapshot(
                SnapshotUse(
                    id: id, action: action, readsRegisters: request.readsRegisters, knowsGroups: request.knowsGroups,
                    extractOffset: request.extractOffset))
        case .contexts(let keys):
            return .readContexts(keys, in: tokenSpace)
        case .merge(let entries, let generation):
            let target: Write.Target = .objects(of: member, readUnder: generation, heldKeys: request.heldKeys)
            return .screen(Write(entries: entries, target: target, tokenSpace: tokenSpace))
        case .quarantine(let entries):
            return .screen(Write(entries: entries, target: .quarantine, tokenSpace: tokenSpace))
        }
    }

    /// Carries out ``Step/useSnapshot(_:)``.
    package func useSnapshot(_ use: SnapshotUse, at now: Instant) -> Step {
        if case .read(let segment, let offset) = use.action, let extractOffset = use.extractOffset {
            let start = SegmentExtractor.Position(inSegment: offset, inExtract: extractOffset)
            return .respond(.bytes(snapshots.extract(segment, from: start, of: use.id, at: now).encoded))
        }
        let response: BackupResponse = snapshots.perform(use.action, on: use.id, at: now)
        guard case .snapshot(let snapshot) = response else { return .respond(response) }
        guard snapshot.hasRegisters && !use.readsRegisters || snapshot.hasGroups && !use.knowsGroups else {
            return .respond(response)
        }
        _ = snapshots.perform(.release, on: use.id, at: now)
        let feature: String = snapshot.hasGroups ? "groups" : "atomic operations"
        return .respond(.failed("it has data of \(feature), so the backup needs a later toystore"))
    }

    /// Carries out ``Step/readContexts(_:in:)``.
    package func readContexts(_ keys: [ByteBuffer], in tokenSpace: TokenSpace) -> Step {
        .respond(reader.contexts(of: keys, in: tokenSpace))
    }

    /// Carries out ``Step/screen(_:)``.
    package func screen(_ write: Write) -> Step {
        switch write.target {
        case .objects(let member, let generation, let heldKeys):
            let (kept, response) = limits.screen(write.entries, for: .objects, of: reader, in: write.tokenSpace)
            return .admit(
                Merge(member: member, generation: generation, entries: kept, heldKeys: heldKeys, response: response))
        case .quarantine:
            let (kept, response) = limits.screen(write.entries, for: .quarantine, of: reader, in: write.tokenSpace)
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
