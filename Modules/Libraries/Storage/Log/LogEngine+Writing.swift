import PlantedBugs
import StateMachines
import Synchronization

extension LogEngine {
    /// Writes a batch (``StorageEngine/append(_:durability:)``). O(log keys) for each operation. An operation also
    /// costs a read if its token is in use and it does not say which record it replaces.
    @discardableResult
    public func append(_ batch: WriteBatch, durability: Durability) throws(StorageFailure) -> UInt64 {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            do throws(StorageFailure) {
                return try appendLocked(batch, durability: durability, &writer)
            } catch {
                writer.hasRefused = true
                throw error
            }
        }
    }

    /// Makes every buffered batch durable (``StorageEngine/sync()``).
    public func sync() throws(StorageFailure) {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try writer.checkWritable()
            try rewriteUnsyncedTails(&writer)
            try syncActive(&writer)
        }
    }

    /// What the index knows about an operation before it is written.
    private struct Plan {
        /// The record or the drop that it replaces.
        var replaced: Slot?
        /// Further records of the key. There are some if a start could not read one of them, and so did not see that
        /// they have the same key.
        var others: [Slot] = []
        /// The oldest segment that may hold a record of the key.
        var oldest: UInt32
        /// Whether there is nothing to write.
        var isSkipped = false
    }

    private func appendLocked(
        _ batch: WriteBatch, durability: Durability, _ writer: inout Writer
    ) throws(StorageFailure) -> UInt64 {
        try writer.checkWritable()
        if !writer.hasAnnouncedDrops, catalog.withLock({ $0.totals.unindexedBytes > 0 }) {
            // Release 0.6 must not open a log with a later record of such a key. A delete must not fail for that.
            try? saveManifest(&writer)
            try writer.checkWritable()
        }
        let byteCount = try batch.byteCount()
        let first = writer.nextSequence
        guard !batch.isEmpty else { return first }
        writer.isIdle = false
        // Nobody would complete it, and it takes memory for each change.
        if exchange(&writer.isShrinkingCheckpoint, with: false) { discardDraft(&writer) }
        guard first + UInt64(batch.count) < Slot.sequenceLimit else {
            throw .unsupported("more than 2^48 writes to one store")
        }
        try rewriteUnsyncedTails(&writer)
        try makeRoom(for: byteCount, batch.spaceUse, &writer)
        guard let active = writer.active else { throw .readOnly }
        let plans = try plan(batch, active: active.number)
        var offsets = [Int](repeating: 0, count: batch.count)
        writer.encoder.begin(at: active.end, nonce: active.nonce)
        for (index, operation) in batch.operations.enumerated() where !plans[index].isSkipped {
            let sequence = first + UInt64(index)
            let value = operation.value ?? ByteBuffer()
            let head = RecordHead(
                kind: operation.value == nil ? .drop : .put, space: operation.space,
                keyCount: operation.key.readableBytes, valueCount: value.readableBytes, sequence: sequence,
                token: operation.token, hash: operation.hash,
                valueCheck: RecordHead.valueCheck(value, sequence: sequence), oldest: plans[index].oldest,
                written: active.number, state: operation.value == nil ? nil : operation.state)
            offsets[index] = writer.encoder.add(head, key: operation.key, value: value)
        }
        // These numbers are used even if the batch fails: if it turns out to be stored after all, no other batch has
        // them.
        writer.nextSequence += UInt64(batch.count)
        guard writer.encoder.recordCount > 0 else {
            // A drop of a key that a buffered drop has already removed. This one promises that it is durable.
            if durability == .sync { try syncActive(&writer) }
            return first
        }
        try writeEncodedBatch(durability, &writer)
        apply(batch, plans: plans, offsets: offsets, first: first, segment: active.number, &writer)
        return first
    }

    /// Writes the encoder's batch at the end of the log, and syncs it if `durability` asks for it, or if too much is
    /// buffered.
    func writeEncodedBatch(_ durability: Durability, _ writer: inout Writer) throws(StorageFailure) {
        guard let active = writer.active else { throw .readOnly }
        let byteCount = writer.encoder.byteCount
        do {
            try active.file.write(writer.encoder.finish(durable: active.durable), at: active.end)
        } catch {
            throw abandon(after: error, syncing: active.durable < active.end, &writer)
        }
        if durability == .sync || active.end + byteCount - active.durable > Configuration.unsyncedByteLimit {
            try sync(active, upTo: active.end + byteCount, &writer)
        }
        writer.active?.end = active.end + byteCount
        catalog.withLock { $0.extend(active.number, to: active.end + byteCount) }
    }

    /// Waits until the active segment is on disk up to `end`, which is the end of the last batch.
    private func sync(_ active: Writer.Active, upTo end: Int, _ writer: inout Writer) throws(StorageFailure) {
        if PlantedBug.commitDoesNotSync.isPlanted { return }
        do {
            try active.file.dataSync()
        } catch {
            if PlantedBug.failedSyncIsRetried.isPlanted, (try? active.file.dataSync()) != nil {
                writer.active?.durable = end
                return
            }
            throw abandon(after: error, syncing: false, &writer)
        }
        writer.active?.durable = end
    }
}

// MARK: - Before the write

extension LogEngine {
    /// Finds what each operation replaces. Reads from disk only if a token is in use and the caller did not say by
    /// which record.
    private func plan(_ batch: WriteBatch, active: UInt32) throws(StorageFailure) -> [Plan] {
        var plans: [Plan] = []
        plans.reserveCapacity(batch.count)
        var unresolved: [(index: Int, candidates: [Candidate])] = []
        var olderRecords: [(index: Int, candidates: [Candidate])] = []
        var floor: UInt32 = active
        catalog.withLock { catalog in
            // A damaged segment may hold an older record of any key.
            floor = min(floor, catalog.oldestDamaged ?? active)
            let hasDrops: Bool = catalog.hasDrops
            for index in batch.operations.indices {
                plans.append(Plan(replaced: nil, oldest: floor))
                catalog.prefetch(at: index, of: batch.count) {
                    batch.operations[$0].isNew && !hasDrops ? nil : batch.operations[$0].token
                }
                // A key without a record may still have a drop, which a new record replaces.
                if batch.operations[index].isNew, !hasDrops { continue }
                var candidates: [Candidate] = []
                catalog.forEachSlot(of: batch.operations[index].token, in: batch.operations[index].space) { slot in
                    if slot.sequence == batch.operations[index].replacing {
                        plans[index].replaced = slot
                    } else if let segment = catalog.index(of: slot.segment) {
                        candidates.append(Candidate(slot: slot, segment: catalog.segments[segment]))
                    }
                }
                if plans[index].replaced == nil, !candidates.isEmpty {
                    unresolved.append((index, candidates))
                } else if let named = plans[index].replaced, !candidates.isEmpty {
                    let older = candidates.filter { $0.slot.sequence < named.sequence }
                    if !older.isEmpty { olderRecords.append((index, older)) }
                }
            }
        }
        for (index, candidates) in unresolved {
            let operation = batch.operations[index]
            var slots = try Self.slots(replacedBy: operation, among: candidates)
            plans[index].replaced = slots.popLast()
            plans[index].others = slots
        }
        for (index, candidates) in olderRecords {
            // Recovery keeps a record whose key it cannot read beside a newer one. If it is readable now, it is
            // replaced as well.
            plans[index].others = candidates.filter { candidate in
                (try? candidate.compareKey(batch.operations[index].key)) == .same
            }.map(\.slot)
        }
        catalog.withLock { catalog in
            for index in plans.indices {
                guard let replaced = plans[index].replaced else { continue }
                let oldest: UInt32 = plans[index].others.reduce(replaced.oldest) { min($0, $1.oldest) }
                plans[index].oldest = min(catalog.firstSegment(from: oldest) ?? active, floor)
            }
        }
        var tokens: Set<UInt64>?
        for index in plans.indices {
            if batch.operations[index].isDrop, plans[index].replaced?.isDrop ?? true {
                // There is nothing to drop, unless this batch itself puts it.
                let put = tokens ?? Set(batch.operations.lazy.filter { $0.value != nil }.map(\.token))
                tokens = put
                plans[index].isSkipped = !put.contains(batch.operations[index].token)
            }
        }
        return plans
    }

    /// Returns the records of a key among those of its token, oldest first. Usually, there is one.
    ///
    /// If no record has this key, those with a damaged head count as its records: two keys rarely share a token, and
    /// such a record is lost in any case. A record that the disk fails to read is an error, because it may belong to
    /// another key and be readable again later. With `mayRepeat`, it stays beside the new record instead, as it does at
    /// a start. (A caller that names the record by its sequence number, from a scan, does not need this read.)
    private static func slots(
        replacedBy operation: WriteBatch.Operation, among candidates: [Candidate]
    ) throws(StorageFailure) -> [Slot] {
        var same: [Slot] = []
        var damaged: [Slot] = []
        for candidate in candidates {
            do throws(StorageFailure) {
                switch try candidate.compareKey(operation.key) {
                case .same: same.append(candidate.slot)
                case .other: break
                case .damaged:
                    // Hints for different recipients share a token, and differ in their hashes.
                    let isOther = operation.mayRepeat && operation.value != nil && candidate.slot.hash != operation.hash
                    if !isOther { damaged.append(candidate.slot) }
                }
            } catch {
                guard operation.mayRepeat, error != .closed else { throw error }
            }
        }
        return same.isEmpty ? damaged : same
    }
}

// MARK: - After the write

extension LogEngine {
    /// Makes all of a written batch visible at once.
    private func apply(
        _ batch: WriteBatch, plans: [Plan], offsets: [Int], first: UInt64, segment: UInt32, _ writer: inout Writer
    ) {
        var waiting: WaitingDrops = exchange(&writer.waiting, with: WaitingDrops())
        defer { writer.waiting = waiting }
        catalog.withLock { catalog in
            for index in batch.operations.indices {
                // The wait for the disk has displaced what the plan has read.
                catalog.prefetch(at: index, of: batch.count) { batch.operations[$0].token }
                if plans[index].isSkipped { continue }
                let sequence = first + UInt64(index)
                let (space, token) = (batch.operations[index].space, batch.operations[index].token)
                let oldest = plans[index].oldest
                let (keyCount, valueCount) = batch.operations[index].byteCounts
                let byteCount = RecordHead.recordByteCount(keyCount: keyCount, valueCount: valueCount)
                guard batch.operations[index].isDrop else {
                    let slot = Slot(
                        hash: batch.operations[index].hash, sequence: sequence, segment: segment,
                        offset: offsets[index], byteCount: byteCount, oldest: oldest,
                        state: batch.operations[index].state, isClosed: batch.operations[index].isClosed)
                    catalog.noteEnd(batch.operations[index].state, valueByteCount: valueCount, in: segment)
                    if space == .objects, plans[index].others.isEmpty, let replaced = plans[index].replaced,
                        catalog.supersedeObject(token, sequence: replaced.sequence, by: slot)
                    {
                        continue
                    }
                    Self.remove(whatIsReplacedAt: index, of: batch, plans[index], first: first, from: &catalog)
                    catalog.insert(token, slot, in: space)
                    continue
                }
                Self.remove(whatIsReplacedAt: index, of: batch, plans[index], first: first, from: &catalog)
                if let barrier = catalog.barrier(oldest: oldest, written: segment, own: segment) {
                    let slot = Slot(
                        dropWritten: segment, oldest: oldest, sequence: sequence, segment: segment,
                        offset: offsets[index], byteCount: byteCount)
                    let limit = configuration.indexedDropLimit(isPage: plans[index].replaced?.isClosed == true)
                    guard catalog.hasRoomForDrop(limit: limit) else {
                        catalog.addUnindexed(slot)
                        continue
                    }
                    catalog.insert(token, slot, in: space)
                    waiting.add(WaitingDrops.Name(space: space, token: token, sequence: sequence), for: barrier)
                    waiting.prune(by: catalog)
                }
            }
        }
    }

    /// Removes the older records of an operation's key from the index. `first` is the batch's first sequence number.
    private static func remove(
        whatIsReplacedAt index: Int, of batch: WriteBatch, _ plan: Plan, first: UInt64, from catalog: inout Catalog
    ) {
        let (space, token) = (batch.operations[index].space, batch.operations[index].token)
        let isReplaced: Bool = plan.replaced.flatMap { catalog.remove(token, sequence: $0.sequence, in: space) } != nil
        for other in plan.others {
            catalog.remove(token, sequence: other.sequence, in: space)
        }
        guard !isReplaced, !batch.operations[index].isNew, index > 0 else { return }
        // An earlier operation of this batch may have put the same key.
        var earlier: UInt64?
        catalog.forEachSlot(of: token, in: space) { slot in
            if slot.sequence >= first, batch.operations[Int(slot.sequence - first)].key == batch.operations[index].key {
                earlier = slot.sequence
            }
        }
        if let earlier { catalog.remove(token, sequence: earlier, in: space) }
    }
}
