import Causality
import Ring
package import StateMachines

/// What a store does about its own damage, without other nodes.
extension ObjectStore {
    /// The hash with which ``StoreOperation/dropIfUnchanged(token:hash:)`` drops a copy only if it is destroyed
    /// (``ObjectReader/isDestroyed(_:in:)``).
    package static let hashOfDestroyed: UInt64 = 0

    /// Drops the only copy under a token, whose key cannot be read. Does nothing if the batch has another.
    func drop(unreadable entry: IndexEntry) {
        guard !batch.operations.contains(where: { $0.space == .objects && $0.token == entry.token }) else { return }
        batch.drop(unreadable: entry, in: .objects)
    }

    /// Merges the objects that an earlier start could not read into the copies that have replaced them since, which
    /// came from other replicas and may be older.
    ///
    /// It leaves out those that are old enough to have been reaped. A member that has missed a write stops the
    /// generations, so they are not needed for that. Without the whole log, the store's generation may be an old one,
    /// which does not tell what is young.
    func mergeOverlookedObjects() throws(StorageFailure) {
        guard engine.recovery.hasKnownDamage, reader.isComplete, let log = engine as? LogEngine else { return }
        try log.forEachReplacedObject(since: reader.firstYoungSequence(under: reader.generation)) {
            (record) throws(StorageFailure) in
            guard let old = ObjectReader.object(in: record),
                let copy = try? localCopy(token: record.token, key: record.key), copy.object?.covers(old) == false
            else { return }
            _ = try? merge(old, token: record.token, key: record.key, wall: 0)
            if batchByteCount >= 1 << 20 { try commit() }
        }
        if !batch.isEmpty { try commit() }
    }

    /// Returns all recipients of hints, sorted, and restores the marks that cannot be read. The index has half of each
    /// recipient's identity, which is enough to find it among the members. What is for none of them is dropped.
    package func recoverHints(members: [NodeID]) throws(StorageFailure) -> [NodeID] {
        var recipients = try reader.hintRecipients()
        var known = Set(recipients.map(HintRecord.engineHash))
        forEachEntry(in: .hints) { entry in
            guard !known.contains(entry.hash) else { return }
            guard let member = members.first(where: { HintRecord.engineHash(recipient: $0) == entry.hash }) else {
                return batch.drop(.hints, token: entry.token, key: ByteBuffer(), replacing: entry.sequence)
            }
            recipients.append(member)
            known.insert(entry.hash)
        }
        forEachEntry(in: .meta) { entry in
            guard !entry.isDeleted, (try? engine.read([entry], in: .meta))?[0] == nil else { return }
            if let member = members.first(where: { $0.low == entry.token }), let index = UInt32(exactly: entry.hash) {
                _ = markDirty(PartitionID(index: index), for: member)
            } else {
                batch.drop(.meta, token: entry.token, key: ByteBuffer(), replacing: entry.sequence)
            }
        }
        // After a failure, the marks are in force, and the next start drops the rest.
        if !batch.isEmpty { try? commit() }
        return recipients.sorted()
    }

    private func forEachEntry(in space: Space, _ body: (IndexEntry) -> Void) {
        var next: UInt64? = 0
        while let first = next {
            let page = reader.page(of: space, tokens: first...UInt64.max, limit: 4096)
            page.entries.forEach(body)
            next = page.next
        }
    }
}
