import Causality
import StateMachines
import Storage
import Synchronization

/// Keeps the snapshots of a node's store while backups copy them.
///
/// A snapshot consists of hard links in the data directory. It takes space only for the segments that compaction has
/// removed since. Any thread that may wait for the disk can use the keeper.
package final class SnapshotKeeper: Sendable {
    /// The maximum number of snapshots at one time.
    package static let limit = 4
    /// The time without a request after which a snapshot is removed.
    package static let timeout = Duration.seconds(60)

    private struct Kept {
        var id: UInt64
        var segments: [SealedSegment]
        var deadline: Instant
    }

    private let reader: ObjectReader
    private let directory: String
    private let fileSystem: any FileSystem
    /// The snapshot in each of the directories.
    private let slots = Mutex([Kept?](repeating: nil, count: SnapshotKeeper.limit))
    private let hasSnapshots = Atomic(false)

    /// Creates the keeper for the store in a node's data directory.
    package init(of reader: ObjectReader, in directory: String, on fileSystem: any FileSystem) {
        self.reader = reader
        self.directory = directory
        self.fileSystem = fileSystem
    }

    /// Removes the snapshots that an earlier process has left in a data directory.
    package static func removeLeftovers(in directory: String, on fileSystem: any FileSystem) {
        for slot in 0..<limit { clear(path(of: slot, in: directory), on: fileSystem) }
    }

    /// Whether there is no snapshot. Never waits.
    package var isEmpty: Bool { !hasSnapshots.load(ordering: .relaxed) }

    /// Carries out an action on the snapshot with an ID.
    package func perform(_ action: BackupRequest.SnapshotAction, on id: UInt64, at now: Instant) -> BackupResponse {
        let deadline = now.advanced(by: Self.timeout)
        switch action {
        case .take:
            remove { $0.id == id }
            return take(id, until: deadline)
        case .read(let number, let offset):
            guard let (slot, segments) = renew(id, until: deadline) else { return Self.gone }
            guard let segment = segments.first(where: { $0.number == number }), offset < segment.byteCount else {
                return .failed("its snapshot does not have these bytes")
            }
            return read(segment, at: offset, in: slot)
        case .renew:
            return renew(id, until: deadline) == nil ? Self.gone : .done
        case .release:
            remove { $0.id == id }
            return .done
        }
    }

    /// Reads chunks of a segment until a batch is complete, and returns their extract. It declines on any failure: the
    /// ordinary read that follows reports it.
    func extract(
        _ number: UInt32, from start: SegmentExtractor.Position, of id: UInt64, at now: Instant
    ) -> ExtractPiece {
        guard let (slot, segments) = renew(id, until: now.advanced(by: Self.timeout)),
            let segment = segments.first(where: { $0.number == number })
        else { return .declined }
        var extractor = SegmentExtractor(of: segment, from: start)
        let end = min(segment.byteCount, start.inSegment + ExtractPiece.coverageLimit)
        for offset in stride(from: start.inSegment, to: end, by: BackupRequest.chunkByteCount) {
            guard case .bytes(let chunk) = read(segment, at: offset, in: slot), let bytes = extractor.append(chunk),
                bytes.readableBytes + ByteBuffer.varintByteLimit <= ExtractPiece.byteLimit
            else { break }
            let covered = extractor.position.inSegment - start.inSegment
            if covered > 0 { return ExtractPiece(coveredByteCount: covered, bytes: bytes) }
        }
        return .declined
    }

    /// Removes the snapshots whose timeout has passed. If the disk is nearly full, it also removes those that keep
    /// compacted segments, because writes matter more than a backup.
    package func expire(at now: Instant) {
        remove { $0.deadline <= now }
        guard !isEmpty, reader.isShortOfSpace, let names = try? fileSystem.list(directory + "/store") else { return }
        let live = Set(names)
        remove { kept in kept.segments.contains { !live.contains($0.fileName) } }
    }

    private static let gone = BackupResponse.failed(
        "it has removed its snapshot, because it has restarted, needed the disk space, or waited too long")

    private func take(_ id: UInt64, until deadline: Instant) -> BackupResponse {
        slots.withLock { slots in
            guard let slot = slots.firstIndex(where: { $0 == nil }) else {
                let seconds = Self.timeout.components.seconds
                return .failed("it serves \(Self.limit) other backups; an interrupted one counts for \(seconds) s")
            }
            let path = Self.path(of: slot, in: directory)
            // Before the snapshot: a later generation would make its copies look more recent than they are.
            let (generation, wasComplete) = (reader.generation, reader.isComplete)
            guard !reader.isSuspended else { return .failed("its store is being checked against the other members") }
            do throws(StorageFailure) {
                Self.clear(path, on: fileSystem)
                try reader.snapshot(into: path)
                let segments = try SealedSegment.list(in: path, on: fileSystem)
                slots[slot] = Kept(id: id, segments: segments, deadline: deadline)
                hasSnapshots.store(true, ordering: .relaxed)
                let isSound = wasComplete && reader.damagedRecords == 0
                // After the snapshot: the store sets this flag before it writes its first register.
                let hasRegisters = reader.hasRegisters
                return .snapshot(
                    StoreSnapshot(
                        generation: generation, isSound: isSound, segments: segments, hasRegisters: hasRegisters,
                        hasGroups: reader.hasGroups))
            } catch {
                Self.clear(path, on: fileSystem)
                return .failed(Self.reason(for: error))
            }
        }
    }

    /// Returns why a snapshot has failed, as a sentence about the member.
    static func reason(for failure: StorageFailure) -> String {
        // EPERM, ENOSYS and EOPNOTSUPP are what `link` returns on FAT, and on some shares and FUSE file systems.
        guard case .inputOutput(let code, let sentence) = failure, [1, 38, 95].contains(code),
            sentence.hasPrefix("cannot link ")
        else { return "it cannot take a snapshot: \(failure)" }
        return """
            its data directory does not allow hard links, which a backup needs. Move it to a file system that has them, \
            or use toystore export: \(failure)
            """
    }

    private func renew(_ id: UInt64, until deadline: Instant) -> (slot: Int, segments: [SealedSegment])? {
        slots.withLock { slots in
            guard let slot = slots.firstIndex(where: { $0?.id == id }) else { return nil }
            slots[slot]?.deadline = deadline
            return (slot, slots[slot]?.segments ?? [])
        }
    }

    private func read(_ segment: SealedSegment, at offset: Int, in slot: Int) -> BackupResponse {
        do throws(StorageFailure) {
            let file = try fileSystem.openFile(Self.path(of: slot, in: directory) + "/" + segment.fileName)
            return .bytes(try file.read(min(BackupRequest.chunkByteCount, segment.byteCount - offset), at: offset))
        } catch {
            return .failed("it cannot read its snapshot: \(error)")
        }
    }

    private func remove(where condition: (Kept) -> Bool) {
        slots.withLock { slots in
            for slot in slots.indices where slots[slot].map(condition) == true {
                Self.clear(Self.path(of: slot, in: directory), on: fileSystem)
                slots[slot] = nil
            }
            hasSnapshots.store(slots.contains { $0 != nil }, ordering: .relaxed)
        }
    }

    private static func path(of slot: Int, in directory: String) -> String { "\(directory)/snapshot-\(slot)" }

    /// Empties a directory. What a failure leaves is removed before the next snapshot in it, or at the next start.
    private static func clear(_ path: String, on fileSystem: any FileSystem) {
        guard let names = try? fileSystem.list(path), !names.isEmpty else { return }
        for name in names { try? fileSystem.unlink(path + "/" + name) }
        try? fileSystem.syncDirectory(path)
    }
}
