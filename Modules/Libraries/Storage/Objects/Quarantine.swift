import Causality
import StateMachines

/// Objects that may have been deleted and reaped. They are never served, and stay until an operator decides.
struct Quarantine {
    let reader: ObjectReader

    /// Adds an object from a backup, unless the quarantine has all of it.
    func add(_ object: Object, token: UInt64, key: ByteBuffer, to batch: inout Batch) throws(StorageFailure) {
        let object = object.visible
        guard batch.hasRoom(for: key.readableBytes + object.encodedByteLimit, .write) else { throw .full }
        if try kept(token: token, key: key, in: batch)?.covers(object) != true {
            try merge(object, token: token, key: key, into: &batch)
        }
    }

    /// Merges an object into what is kept of its key. The caller has checked the space.
    func merge(_ object: Object, token: UInt64, key: ByteBuffer, into batch: inout Batch) throws(StorageFailure) {
        var merged = try kept(token: token, key: key, in: batch) ?? Object()
        merged.merge(object)
        guard merged.fitsRecord else { throw .tooLarge(limit: ObjectSize.limit) }
        batch.quarantined[key] = merged
        let value = ObjectRecord(epoch: 0, object: merged).encoded()
        let hash = merged.hash(key: key)
        batch.byteCount += key.readableBytes + value.readableBytes
        batch.records.put(.quarantine, token: token, key: key, value: value, hash: hash)
    }

    /// Removes an object if it still has this hash.
    func discard(token: UInt64, hash: UInt64, in batch: inout Batch) throws(StorageFailure) {
        for entry in reader.page(of: .quarantine, tokens: token...token, limit: 64).entries where entry.hash == hash {
            let key = try reader.engine.readEach([entry], in: .quarantine)[0]?.key ?? ByteBuffer()
            // The batch has changed the object, so that it no longer has this hash.
            guard batch.quarantined[key] == nil else { continue }
            batch.records.drop(.quarantine, token: token, key: key, replacing: entry.sequence)
            batch.quarantined[key] = Object()
        }
    }

    private func kept(token: UInt64, key: ByteBuffer, in batch: Batch) throws(StorageFailure) -> Object? {
        if let object = batch.quarantined[key] { return object }
        return try reader.engine.intact(.quarantine, token: token, key: key).flatMap(ObjectReader.object)
    }
}
