import PlantedBugs
public import Ring
public import StateMachines

/// Hints, and the marks on whole partitions in place of hints that cannot be kept.
///
/// They are written in the batches of clients' writes. So if the disk fails to read an old hint, it stays and is
/// delivered once more than needed: failing the batch would fail all of these writes.
extension ObjectStore {
    func addHint(recipient: NodeID, token: UInt64, key: ByteBuffer) -> PreparedOperation {
        let count = engine.usage(of: .hints, tokens: 0...UInt64.max).records
        guard count + hintsInBatch.count < configuration.hintLimit, hasRoom(for: 16 + key.readableBytes, .copy) else {
            return .partitionDirtied(markDirty(configuration.tokenSpace.partition(of: token), for: recipient))
        }
        hintsInBatch.append((recipient, token))
        let engineKey = HintRecord.engineKey(recipient: recipient, key: key)
        hintKeysInBatch.insert(engineKey)
        batchByteCount += engineKey.readableBytes
        batch.put(
            .hints, token: token, key: engineKey, value: ByteBuffer(),
            hash: HintRecord.engineHash(recipient: recipient),
            mayRepeat: true)
        return .accepted
    }

    func dropHint(
        recipient: NodeID, token: UInt64, key: ByteBuffer, sequence: UInt64
    ) -> PreparedOperation {
        let engineKey = HintRecord.engineKey(recipient: recipient, key: key)
        // A hint that was added in this batch belongs to a later write than the delivered one.
        guard !hintKeysInBatch.contains(engineKey) else { return .accepted }
        // A damaged hint is only known by its sequence number.
        let newest =
            (try? engine.get(.hints, token: token, key: engineKey))?.sequence
            ?? (engine.holds(sequence, of: token, in: .hints) ? sequence : nil)
        if newest == sequence {
            batch.drop(.hints, token: token, key: engineKey, replacing: sequence)
        }
        if PlantedBug.newerHintIsDropped.isPlanted, let newest, newest != sequence {
            batch.drop(.hints, token: token, key: engineKey, replacing: sequence)
        }
        return .accepted
    }

    /// Marks a partition for a recipient, because a hint cannot be stored. An existing mark gets a new generation, so
    /// that a transfer that is in progress does not remove it.
    public func markDirty(_ partition: PartitionID, for recipient: NodeID) -> DirtyPartition {
        let markKey = MarkKey(recipient: recipient, partition: partition)
        let dirtyPartition = remember(markKey)
        if dirtyPartition.generation == 1 {
            marksInBatch.append(markKey)
            put(markKey)
        }
        return dirtyPartition
    }

    private func markKey(of token: UInt64, for recipient: NodeID) -> MarkKey {
        MarkKey(recipient: recipient, partition: configuration.tokenSpace.partition(of: token))
    }

    func remember(_ markKey: MarkKey) -> DirtyPartition {
        let generation = (marks[markKey] ?? 0) + 1
        marks[markKey] = generation
        return DirtyPartition(recipient: markKey.recipient, partition: markKey.partition, generation: generation)
    }

    func put(_ markKey: MarkKey) {
        batch.put(
            .meta, token: markKey.recipient.low, key: markKey.engineKey, value: ByteBuffer(),
            hash: UInt64(markKey.partition.index),
            mayRepeat: true)
    }

    /// Keeps the marks and hints of a batch that may not be stored: its marks are written with the next batch, and its
    /// hints are replaced by marks on their partitions.
    func keepMarksOfFailedBatch() {
        unwrittenMarks.formUnion(marksInBatch.lazy.filter { self.marks[$0] != nil })
        var seen: Set<MarkKey> = []
        for hint in hintsInBatch {
            let markKey = markKey(of: hint.token, for: hint.recipient)
            guard seen.insert(markKey).inserted else { continue }
            if marks[markKey] == nil {
                unwrittenMarks.insert(markKey)
            }
            partitionsOfLostHints.append(remember(markKey))
        }
    }

    func clearDirty(_ dirtyPartition: DirtyPartition) {
        let markKey = MarkKey(recipient: dirtyPartition.recipient, partition: dirtyPartition.partition)
        guard marks[markKey] == dirtyPartition.generation else { return }
        marks[markKey] = nil
        unwrittenMarks.remove(markKey)
        batch.drop(.meta, token: dirtyPartition.recipient.low, key: markKey.engineKey, mayRepeat: true)
    }

    static func readMarks(
        from engine: any StorageEngine
    ) throws(StorageFailure) -> [MarkKey: UInt64] {
        var marks: [MarkKey: UInt64] = [:]
        var cursor: ScanCursor?
        while true {
            let entries = engine.scan(.meta, tokens: 0...UInt64.max, after: cursor, limit: 1024)
            for case let record? in try engine.readEach(entries, in: .meta) {
                if let markKey = MarkKey(engineKey: record.key) {
                    marks[markKey] = 0
                }
            }
            guard let last = entries.last, entries.count == 1024 else { return marks }
            cursor = last.cursor
        }
    }
}
