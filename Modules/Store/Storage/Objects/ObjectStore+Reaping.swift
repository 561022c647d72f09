public import Causality
import PlantedBugs
public import StateMachines
import Synchronization

/// A change to an ``ObjectStore`` for the reaping of tombstones.
public enum ReapingOperation: Sendable {
    /// Moves to a generation, and ends a suspension. The batch is synced, whatever the configured durability.
    case enter(ReapGeneration)
    /// Stops serving and accepting copies (``ObjectReader/isSuspended``).
    case suspend
    /// Removes a tombstone if it still has this hash.
    case reap(token: UInt64, hash: UInt64)
    /// Replaces the copy with this hash by what other nodes have under its token, which may be nothing. If it has a
    /// value that they do not know of, it goes to the quarantine.
    case replace(token: UInt64, hash: UInt64, by: [(key: ByteBuffer, object: Object)])
    /// Adds an object from a backup to the quarantine.
    case quarantine(token: UInt64, key: ByteBuffer, object: Object)
    /// Removes an object from the quarantine if it still has this hash.
    case discard(token: UInt64, hash: UInt64)
}

/// The store's generation, and the quarantine.
///
/// The generation is a record in the same log as the objects, so a log that loses its end goes back to an earlier
/// generation too. Its number is the record's hash, which the index has even if the disk fails to read the record.
extension ObjectStore {
    /// Why the store gives up a copy that has not been handed over.
    package enum Removal {
        case reaped, replaced
    }

    private static let generationToken: UInt64 = 1
    private static let generationKey = ByteBuffer(string: "generation")

    private var generationEntry: IndexEntry? {
        engine.scan(.meta, tokens: Self.generationToken...Self.generationToken, after: nil, limit: 64).last {
            $0.isDeleted
        }
    }

    /// Sets the time up to which values have certainly expired, in seconds since 1970.
    public func noteExpiry(upTo time: UInt32) {
        reader.shared.endedBy.store(time, ordering: .relaxed)
    }

    /// Writes the generation again with the next batch, if its record is among the damaged ones. No other node could
    /// restore it.
    public func restoreGeneration(damagedIn reports: [SegmentDamage]) {
        let isDamaged = reports.contains { $0.tokens.contains(Self.generationToken) || $0.records > $0.tokens.count }
        if isDamaged, !reader.isSuspended, reader.generation > .first { enter(reader.generation) }
    }

    /// Reads the generation at a start. Suspends the store if records were lost since it was written: one of them may
    /// have been all that hid a deleted value further back in the log.
    func loadGeneration() {
        if PlantedBug.generationIsNotLoaded.isPlanted { return }
        let record = generationEntry.flatMap { (try? engine.read([$0], in: .meta))?[0] }
        publish(ReapGeneration(generationEntry?.hash ?? 0), starts: GenerationStarts(decoding: record?.value))
        let isInDoubt = reader.generation > .first && reader.generationSequence < engine.lossSequence
        reader.shared.isSuspended.store(isInDoubt, ordering: .releasing)
    }

    /// Shows readers the generation, once everything that was accepted before it is visible.
    func publish(_ generation: ReapGeneration) {
        publish(generation, starts: starts(entering: generation))
    }

    private func starts(entering generation: ReapGeneration) -> GenerationStarts {
        reader.shared.starts.withLock { $0 }.moving(from: reader.generation, to: generation)
    }

    private func publish(_ generation: ReapGeneration, starts: GenerationStarts) {
        let sequence = generationEntry?.sequence ?? 0
        reader.shared.starts.withLock { $0 = starts.stored(at: sequence) }
        reader.shared.generationSequence.store(sequence, ordering: .releasing)
        reader.shared.generation.store(generation.number, ordering: .releasing)
        noteStart(of: generation, at: reader.generationSequence)
        if endsSuspension { reader.shared.isSuspended.store(false, ordering: .releasing) }
    }

    /// Returns why a copy that was read under a generation must not be stored, or `nil` if it may be.
    func refusal(ofCopyFrom generation: ReapGeneration) -> StoreRefusal? {
        if reader.isSuspended { return .suspended }
        return reader.generation.overlaps(generation) || PlantedBug.oldCopyIsMerged.isPlanted ? nil : .otherGeneration
    }

    func perform(_ operation: ReapingOperation, wall: UInt64) throws(StorageFailure) -> PreparedOperation {
        switch operation {
        case .enter(let generation):
            enter(generation)
            endsSuspension = true
        case .suspend:
            reader.shared.isSuspended.store(true, ordering: .releasing)
            endsSuspension = false
        case .reap(let token, let hash):
            // One record that cannot be read must not end every round.
            _ = try? dropIfUnchanged(token: token, hash: hash, as: .reaped, wall: wall)
        case .replace(let token, let hash, let others):
            return try replace(token: token, hash: hash, by: others)
        case .quarantine(let token, let key, let object):
            guard hasRoom(for: key.readableBytes + object.encodedByteLimit, .write) else {
                return .refused(.storage(.full))
            }
            if try quarantined(token: token, key: key)?.covers(object) != true {
                try quarantine(object, token: token, key: key)
            }
        case .discard(let token, let hash):
            let entries = reader.page(of: .quarantine, tokens: token...token, limit: 64).entries
            for entry in entries where entry.hash == hash {
                let key = try engine.readEach([entry], in: .quarantine)[0]?.key ?? ByteBuffer()
                // The batch has changed the object, so that it no longer has this hash.
                guard pendingQuarantine[key] == nil else { continue }
                batch.drop(.quarantine, token: token, key: key, replacing: entry.sequence)
                pendingQuarantine[key] = Object()
            }
        }
        return .accepted
    }

    private func enter(_ generation: ReapGeneration) {
        let number = max(generation, generationInBatch ?? reader.generation).number
        generationInBatch = ReapGeneration(number)
        // The next start may find records that this one cannot check, so it has to find the old generation too.
        guard !engine.recovery.isPartial else { return }
        // The state tells this record from a mark with the same token.
        batch.put(
            .meta, token: Self.generationToken, key: Self.generationKey,
            value: starts(entering: ReapGeneration(number)).encoded, hash: number,
            state: .deleted, replacing: generationEntry?.sequence, mayRepeat: true)
    }

    private func replace(
        token: UInt64, hash: UInt64, by others: [(key: ByteBuffer, object: Object)]
    ) throws(StorageFailure) -> PreparedOperation {
        let entries = reader.entries(of: token).filter { $0.hash == hash }
        let records = try engine.read(entries, in: .objects)
        // A record with a wrong checksum is never served, so it can stay. One in a bad sector may be served later.
        if zip(entries, records).contains(where: { $1 == nil && engine.isGivenUp($0, in: .objects) }) { throw .damaged }
        for case let record? in records {
            guard let own = ObjectReader.object(in: record) else { continue }
            let other = others.filter { $0.key == record.key }.reduce(into: Object()) { $0.merge($1.object) }
            let isUnknown = own.siblings.contains {
                $0.content != .tombstone && !$0.isShrunken && !other.context.contains($0.dot)
            }
            // The reserve is for this too, because a suspended store accepts no delete that could free space.
            guard hasRoom(for: other.encodedByteLimit + (isUnknown ? own.encodedByteLimit : 0), .delete) else {
                return .refused(.storage(.full))
            }
            guard let epoch = epoch(after: LocalCopy(epoch: 0), incoming: other.context) else { return .refused(.busy) }
            if isUnknown, !PlantedBug.quarantineIsSkipped.isPlanted {
                try quarantine(own, token: token, key: record.key)
            }
            if !other.covers(own) { willRemove?(record.key, own, .replaced) }
            if other.isEmpty {
                batch.drop(.objects, token: token, key: record.key, replacing: record.sequence)
            } else {
                put(other, epoch: epoch, token: token, key: record.key, replacing: record.sequence)
            }
        }
        return .accepted
    }

    private func quarantined(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Object? {
        if let object = pendingQuarantine[key] { return object }
        return try engine.intact(.quarantine, token: token, key: key).flatMap(ObjectReader.object)
    }

    private func quarantine(_ object: Object, token: UInt64, key: ByteBuffer) throws(StorageFailure) {
        var kept = try quarantined(token: token, key: key) ?? Object()
        kept.merge(object)
        pendingQuarantine[key] = kept
        let value = ObjectRecord(epoch: 0, object: kept).encoded()
        batchByteCount += key.readableBytes + value.readableBytes
        batch.put(.quarantine, token: token, key: key, value: value, hash: kept.hash(key: key, using: &scratch))
    }
}
