import Causality
import PlantedBugs
import StateMachines

/// Gives up local copies. Each is named by its hash, so no state is removed that the caller has not seen.
struct ObjectRemover {
    let reader: ObjectReader
    /// See ``ObjectStore/willRemove``.
    var willRemove: ((_ key: ByteBuffer, Object, ObjectStore.Removal) -> Void)?

    /// Drops the copy with this hash, unless it was changed by an operation of the batch.
    func dropIfUnchanged(token: UInt64, hash: UInt64, in batch: inout Batch) throws(StorageFailure) {
        try forEachUnchanged(token: token, hash: hash, isReaping: false, in: &batch) { record, batch in
            batch.drop(token: token, key: record.key, replacing: record.sequence, isHandedOver: true)
        }
    }

    /// Drops a confirmed tombstone in the same way, at a time in milliseconds since 1970. One that has to wait for a
    /// later round is replaced instead (`replacementOfTombstone`).
    func reap(token: UInt64, hash: UInt64, check: ReapCheck, wall: UInt64, in batch: inout Batch) throws(StorageFailure)
    {
        try forEachUnchanged(token: token, hash: hash, isReaping: true, in: &batch) { record, batch in
            check.countIfUnproven(record, at: reader)
            var value = record.value
            if let stored = try? ObjectRecord(decoding: &value) {
                if let object = stored.object.replacementOfTombstone(at: wall, hash: hash) {
                    batch.put(object, epoch: stored.epoch, token: token, key: record.key, replacing: record.sequence)
                    return
                }
                willRemove?(record.key, stored.object, .reaped)
            }
            batch.drop(token: token, key: record.key, replacing: record.sequence)
        }
    }

    /// Drops the damaged pages that the copies of the other holders have not replaced. If those have discarded a page,
    /// nothing else ever would. A damaged head stays, because it shows that its group is not empty.
    /// Returns whether there were any.
    func dropUnrestoredPages(in batch: inout Batch) -> Bool {
        var hasDropped = false
        for token in reader.logEngine?.closedTokensWithReportedDamage() ?? [] where !reader.isOfHead(token) {
            let entries = reader.entries(of: token)
            // A bad sector may have become readable again.
            guard entries.count == 1, let records = try? reader.engine.read(entries, in: .objects), records[0] == nil
            else { continue }
            let key: ByteBuffer? = reader.key(of: entries[0])
            if let key, !ClosedKeys.isPage(key) { continue }
            // Without its key, it may have been the head of an unknown group, with a vote.
            if key == nil { reader.countForgetting() }
            batch.drop(unreadable: entries[0])
            hasDropped = true
        }
        return hasDropped
    }

    /// Calls `body` for the record with this hash, unless the batch changes it. Drops one that cannot be read.
    private func forEachUnchanged(
        token: UInt64, hash: UInt64, isReaping: Bool, in batch: inout Batch, _ body: (Record, inout Batch) -> Void
    ) throws(StorageFailure) {
        let all = reader.entries(of: token)
        if hash == ObjectStore.hashOfDestroyed {
            if all.count == 1, reader.isDestroyed(all[0]) { batch.drop(unreadable: all[0]) }
            return
        }
        let entries = all.filter {
            if PlantedBug.changedStrayIsDropped.isPlanted { return true }
            if PlantedBug.rewrittenKeyIsReaped.isPlanted, isReaping { return true }
            return $0.hash == hash
        }
        let records = try reader.engine.read(entries, in: .objects)
        // The index shows that it is the copy that the caller means.
        if all.count == 1, records.count == 1, records[0] == nil { batch.drop(unreadable: all[0]) }
        for case let record? in records where !batch.changes(record) {
            if all.count > 1,
                try reader.engine.intact(.objects, token: token, key: record.key)?.sequence != record.sequence
            {
                // Recovery could not read the key of this older record. Dropping the key would hide the newest one.
                continue
            }
            body(record, &batch)
        }
    }

    /// Performs ``ReapingOperation/replace(token:hash:by:)``.
    func replace(
        token: UInt64, hash: UInt64, by others: [(key: ByteBuffer, object: Object)], epochs: inout Epochs,
        in batch: inout Batch
    ) throws(StorageFailure) -> PreparedOperation {
        let engine = reader.engine
        let entries = reader.entries(of: token).filter { $0.hash == hash }
        let records = try engine.read(entries, in: .objects)
        // A record with a wrong checksum is never served, so it can stay. One in a bad sector may be served later.
        if zip(entries, records).contains(where: { $1 == nil && engine.isGivenUp($0, in: .objects) }) { throw .damaged }
        for case let record? in records {
            guard let own = ObjectReader.object(in: record) else { continue }
            let other = others.filter { $0.key == record.key }.reduce(into: Object()) { $0.merge($1.object) }
            // A head may name this page. If none does, nothing reads it, and a sweep deletes it again.
            if other.isEmpty, ClosedKeys.isPage(record.key) { continue }
            // An old head cannot be restored, because its pages may be swept.
            let isUnknown =
                !ClosedKeys.contains(record.key)
                && own.siblings.contains {
                    $0.content != .tombstone && !$0.isShrunken && !other.context.contains($0.dot)
                }
            guard other.fitsRecord else { return .refused(.exceedsRecord) }
            // The reserve is for this too, because a suspended store accepts no delete that could free space.
            guard batch.hasRoom(for: other.encodedByteLimit + (isUnknown ? own.encodedByteLimit : 0), .delete) else {
                return .refused(.storage(.full))
            }
            guard let epoch = epochs.epoch(after: Batch.LocalCopy(), incoming: other.context) else {
                return .refused(.busy)
            }
            if isUnknown, !PlantedBug.quarantineIsSkipped.isPlanted {
                let unknown: Object = own.withoutSiblings(knownTo: other.context)
                try Quarantine(reader: reader).merge(unknown, token: token, key: record.key, into: &batch)
            }
            if !other.covers(own) { willRemove?(record.key, own, .replaced) }
            if other.isEmpty {
                batch.drop(token: token, key: record.key, replacing: record.sequence)
            } else {
                batch.put(other, epoch: epoch, token: token, key: record.key, replacing: record.sequence)
            }
        }
        return .accepted
    }
}

extension Object {
    /// Returns what has to take the place of a confirmed tombstone until a later round, or `nil` if it can be dropped.
    fileprivate func replacementOfTombstone(at wall: UInt64, hash: UInt64) -> Object? {
        if PlantedBug.hidingVoteIsReaped.isPlanted, hidesValue { return nil }
        guard hidesValue else { return restamped(at: wall, hash: hash) }
        // A later vote would uncover the value at an owner that has missed the drop.
        var folded = self
        folded.fold()
        return folded
    }
}
