import Synchronization

/// Hands the batches of an ``ObjectStore`` to its engine, and tells the feeds.
struct BatchAppender {
    private let reader: ObjectReader
    private let identity: IdentityFile
    private let durability: Durability

    init(reader: ObjectReader, identity: IdentityFile, durability: Durability) {
        self.reader = reader
        self.identity = identity
        self.durability = durability
        reader.shared.hasRegisters.store(identity.identity.hasRegisters, ordering: .releasing)
        reader.shared.hasGroups.store(identity.identity.hasGroups, ordering: .releasing)
    }

    /// Writes a batch, and syncs it if that is needed.
    ///
    /// - Parameter onAwaitedChange: Called if a reader has asked about one of its changes.
    func append(
        _ batch: inout Batch, with record: FeedRecord?, onAwaitedChange: (() -> Void)?
    ) throws(StorageFailure) {
        // The store has checked the space for each operation's own use.
        batch.records.use = .maintenance
        batch.records.attachValues()
        if batch.hasGroups, !identity.identity.hasGroups {
            try identity.update { $0.hasGroups = true }
            reader.shared.hasGroups.store(true, ordering: .sequentiallyConsistent)
        }
        if batch.hasRegisters, !identity.identity.hasRegisters {
            try identity.update { $0.hasRegisters = true }
            reader.shared.hasRegisters.store(true, ordering: .sequentiallyConsistent)
        }
        if !batch.records.isEmpty {
            // Synced before it is in the index, where a repeated transfer would find it after a failure.
            let needed: Durability = batch.generation != nil || batch.needsSync ? .sync : durability
            let first: UInt64 = try reader.engine.append(batch.records, durability: needed)
            if reader.changes.note(batch.records, first: first, with: record) { onAwaitedChange?() }
        }
        if batch.needsSync, durability != .sync { try reader.engine.sync() }
    }
}
