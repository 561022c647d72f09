import PlantedBugs
import Ring
import StateMachines

/// A store's hints, and the marks on whole partitions in place of hints that cannot be kept.
///
/// They are written in the batches of clients' writes. So if the disk fails to read an old hint, it stays and is
/// delivered once more than needed: failing the batch would fail all of these writes.
struct HintLedger {
    private let reader: ObjectReader
    private let limit: Int
    private let tokenSpace: TokenSpace
    /// The marked partitions, and how often each was marked since the start. At most owners × partitions.
    private var marks: [MarkKey: UInt64] = [:]
    /// The marks of failed batches. Every commit tries to store them again.
    private var unwrittenMarks: Set<MarkKey> = []
    /// Partitions that were marked in place of the hints of a failed batch, and not returned to the caller yet.
    private var partitionsOfLostHints: [DirtyPartition] = []

    /// Reads the marks at a start.
    init(reader: ObjectReader, limit: Int, tokenSpace: TokenSpace) throws(StorageFailure) {
        self.reader = reader
        self.limit = limit
        self.tokenSpace = tokenSpace
        var cursor: ScanCursor?
        while true {
            let entries = reader.engine.scan(.meta, tokens: 0...UInt64.max, after: cursor, limit: 1024)
            for case let record? in try reader.engine.readEach(entries.filter({ !$0.isDeleted }), in: .meta) {
                if let markKey = MarkKey(engineKey: record.key) { marks[markKey] = 0 }
            }
            guard let last = entries.last, entries.count == 1024 else { return }
            cursor = last.cursor
        }
    }

    // MARK: - Hints

    mutating func add(recipient: NodeID, token: UInt64, key: ByteBuffer, to batch: inout Batch) -> PreparedOperation {
        // A page that is discarded has nothing to deliver, and no later discard would remove its hint.
        if ClosedKeys.isPage(key), batch.lacks(token: token, key: key) { return .accepted }
        guard reader.hintCount + batch.hints.count < limit, batch.memoryPressure.allows(.copy),
            batch.hasRoom(for: 16 + key.readableBytes, .copy)
        else {
            return .partitionDirtied(mark(tokenSpace.partition(of: token), for: recipient, in: &batch))
        }
        batch.hints.append((recipient, token))
        let engineKey = HintRecord.engineKey(recipient: recipient, key: key)
        batch.hintKeys.insert(engineKey)
        batch.byteCount += engineKey.readableBytes
        batch.records.put(
            .hints, token: token, key: engineKey, value: ByteBuffer(),
            hash: HintRecord.engineHash(recipient: recipient), mayRepeat: true)
        return .accepted
    }

    /// Removes a hint that was delivered, unless it was renewed since.
    func drop(_ hint: HintRecord, in batch: inout Batch) {
        let (token, sequence) = (hint.token, hint.sequence)
        let engineKey = HintRecord.engineKey(recipient: hint.recipient, key: hint.key)
        // A hint that was added in this batch belongs to a later write than the delivered one.
        guard !batch.hintKeys.contains(engineKey) else { return }
        // A damaged hint is only known by its sequence number.
        let newest =
            (try? reader.engine.get(.hints, token: token, key: engineKey))?.sequence
            ?? (reader.engine.holds(sequence, of: token, in: .hints) ? sequence : nil)
        if newest == sequence {
            batch.records.drop(.hints, token: token, key: engineKey, replacing: sequence)
        }
        if PlantedBug.newerHintIsDropped.isPlanted, let newest, newest != sequence {
            batch.records.drop(.hints, token: token, key: engineKey, replacing: sequence)
        }
    }

    /// Removes the hints for a key, including those of the batch.
    func dropAll(token: UInt64, key: ByteBuffer, in batch: inout Batch) {
        if PlantedBug.hintOutlivesItsPage.isPlanted { return }
        let stored = (try? reader.hintRecipients(of: token)) ?? []
        let added = batch.hints.filter { $0.token == token }.map { $0.recipient }
        for recipient in Set(stored + added).sorted() {
            let engineKey = HintRecord.engineKey(recipient: recipient, key: key)
            batch.records.drop(.hints, token: token, key: engineKey, mayRepeat: true)
        }
    }

    // MARK: - Marks

    var dirtyPartitions: [DirtyPartition] {
        marks.map { DirtyPartition(recipient: $0.key.recipient, partition: $0.key.partition, generation: $0.value) }
            .sorted { ($0.recipient, $0.partition) < ($1.recipient, $1.partition) }
    }

    mutating func mark(_ partition: PartitionID, for recipient: NodeID, in batch: inout Batch) -> DirtyPartition {
        let markKey = MarkKey(recipient: recipient, partition: partition)
        let dirtyPartition = remember(markKey)
        if dirtyPartition.generation == 1 {
            batch.marks.append(markKey)
            put(markKey, into: &batch)
        }
        return dirtyPartition
    }

    /// Removes a mark, unless it was renewed since.
    mutating func clear(_ dirtyPartition: DirtyPartition, in batch: inout Batch) {
        let markKey = MarkKey(recipient: dirtyPartition.recipient, partition: dirtyPartition.partition)
        guard marks[markKey] == dirtyPartition.generation else { return }
        marks[markKey] = nil
        unwrittenMarks.remove(markKey)
        batch.records.drop(.meta, token: markKey.recipient.low, key: markKey.engineKey, mayRepeat: true)
    }

    private mutating func remember(_ markKey: MarkKey) -> DirtyPartition {
        let generation = (marks[markKey] ?? 0) + 1
        marks[markKey] = generation
        return DirtyPartition(recipient: markKey.recipient, partition: markKey.partition, generation: generation)
    }

    private func put(_ markKey: MarkKey, into batch: inout Batch) {
        batch.records.put(
            .meta, token: markKey.recipient.low, key: markKey.engineKey, value: ByteBuffer(),
            hash: UInt64(markKey.partition.index), mayRepeat: true)
    }

    // MARK: - Failed batches

    var hasUnwrittenMarks: Bool { !unwrittenMarks.isEmpty }

    func addUnwrittenMarks(to batch: inout Batch) {
        for markKey in unwrittenMarks.sorted() { put(markKey, into: &batch) }
    }

    mutating func batchStored() {
        unwrittenMarks.removeAll()
    }

    /// Keeps the marks and hints of a batch that may not be stored: its marks are written with the next batch, and its
    /// hints are replaced by marks on their partitions.
    mutating func batchFailed(_ batch: Batch) {
        for markKey in batch.marks where marks[markKey] != nil { unwrittenMarks.insert(markKey) }
        var seen: Set<MarkKey> = []
        for hint in batch.hints {
            let markKey = MarkKey(recipient: hint.recipient, partition: tokenSpace.partition(of: hint.token))
            guard seen.insert(markKey).inserted else { continue }
            if marks[markKey] == nil { unwrittenMarks.insert(markKey) }
            let dirtyPartition = remember(markKey)
            partitionsOfLostHints.append(dirtyPartition)
        }
    }

    mutating func takePartitionsOfLostHints() -> [DirtyPartition] {
        defer { partitionsOfLostHints = [] }
        return partitionsOfLostHints
    }

    // MARK: - Damage

    /// Returns all recipients of hints, and restores the marks that cannot be read. The index has half of each
    /// recipient's identity, which is enough to find it among the members. What is for none of them is dropped.
    mutating func recover(members: [NodeID], into batch: inout Batch) throws(StorageFailure) -> [NodeID] {
        let reader = reader
        var recipients = try reader.hintRecipients()
        var known = Set(recipients.map(HintRecord.engineHash))
        reader.forEachEntry(in: .hints) { entry in
            guard !known.contains(entry.hash) else { return }
            guard let member = members.first(where: { HintRecord.engineHash(recipient: $0) == entry.hash }) else {
                return batch.records.drop(.hints, token: entry.token, key: ByteBuffer(), replacing: entry.sequence)
            }
            recipients.append(member)
            known.insert(entry.hash)
        }
        reader.forEachEntry(in: .meta) { entry in
            guard !entry.isDeleted, (try? reader.engine.read([entry], in: .meta))?[0] == nil else { return }
            if let member = members.first(where: { $0.low == entry.token }), let index = UInt32(exactly: entry.hash) {
                _ = mark(PartitionID(index: index), for: member, in: &batch)
            } else {
                batch.records.drop(.meta, token: entry.token, key: ByteBuffer(), replacing: entry.sequence)
            }
        }
        return recipients
    }
}

extension ObjectReader {
    fileprivate func forEachEntry(in space: Space, _ body: (IndexEntry) -> Void) {
        var next: UInt64? = 0
        while let first = next {
            let page = page(of: space, tokens: first...UInt64.max, limit: 4096)
            page.entries.forEach(body)
            next = page.next
        }
    }
}
