import Causality
import StateMachines

/// The objects that an earlier start could not read. Copies from other replicas have replaced them since, and may be
/// older. If that start has dropped such a copy, they take its place: the drop was not meant for them.
///
/// It leaves out those that are old enough to have been reaped. A member that is down stops the generations, so nearly
/// all writes that it misses stay young. Without the whole log, the store's generation may be an old one, which does
/// not tell what is young.
struct OverlookedObjects {
    private let log: LogEngine
    private let reader: ObjectReader

    /// Returns `nil` if there cannot be any.
    init?(in reader: ObjectReader) {
        guard reader.engine.recovery.hasKnownDamage, reader.isComplete, let log = reader.logEngine else { return nil }
        (self.log, self.reader) = (log, reader)
    }

    /// Merges them into the copies of a store.
    func merge(into store: ObjectStore) throws(StorageFailure) {
        try log.forEachReplacedObject(since: reader.firstYoungSequence(under: reader.generation)) {
            (record) throws(StorageFailure) in
            guard let old = ObjectReader.object(in: record),
                let copy = try? store.batch.localCopy(token: record.token, key: record.key),
                copy.isNew ? log.hasDropWithKey(of: record.token) : copy.object?.covers(old) == false
            else { return }
            _ = try? store.writer.merge(old, token: record.token, key: record.key, wall: 0, into: &store.batch)
            if store.batch.byteCount >= 1 << 20 { try store.commit() }
        }
        if !store.batch.records.isEmpty { try store.commit() }
    }
}
