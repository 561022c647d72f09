import Causality
import Hashing
import Ring
import StateMachines
import Synchronization

/// The objects and hints of one node, in a storage engine. It merges copies from other replicas, gives each client's
/// write its dot, and commits operations in groups.
///
/// One thread at a time uses it. Each waiting operation is passed to ``prepare(_:wall:)``, and then ``commit()`` makes
/// one batch in the engine, and one sync. An operation sees the earlier ones of its batch. A prepared object may be
/// sent to other replicas before the commit, but it must not be acknowledged.
///
/// Invariants:
/// - A stored object is the merge of everything that was stored under its key, so its context only grows, until
///   it is dropped or reaped.
/// - A dot is issued only once (``KeyEpoch``), even if writes are lost: epochs are reserved durably before they are
///   used.
/// - A drop is a compare-and-drop: it never removes a state that the caller has not seen. Only the dead page of a
///   group is dropped in any state.
/// - After a batch could not be stored, no client's write is accepted until one as large is. Until then, this node's
///   copies may lack writes that other replicas have, so limits that are checked against these copies would not hold.
@usableFromInline package final class ObjectStore {
    /// Reads objects on any thread.
    package let reader: ObjectReader

    /// The keys that ``noteHeads(_:)`` has named.
    package private(set) var headKeys: [ByteBuffer] = []
    /// Whether records are missing or were given up that may be pages. The keepers of groups reset it.
    package var mayHaveLostPages: Bool = false

    private let engine: any StorageEngine
    private let appender: BatchAppender
    private let configuration: Configuration
    private var gate: WriteGate
    var batch: Batch
    var writer: ObjectWriter
    private var remover: ObjectRemover
    private var discarder: PageDiscarder = PageDiscarder()
    private var hints: HintLedger
    private var generation: StoreGeneration
    private var diskProbe: DiskProbe = DiskProbe()

    /// Opens the store of a node, on an open engine and with the identity of its data directory.
    ///
    /// Unless the last stop was clean and nothing is damaged, every key gets a fresh epoch before its next dot, because
    /// an unsynced dot may have been sent before it was lost. This applies to a key until it gets one, even after
    /// further clean stops.
    package init(
        engine: any StorageEngine, identity: IdentityFile, configuration: Configuration
    ) throws(StorageFailure) {
        self.engine = engine
        self.configuration = configuration
        let reader = ObjectReader(engine: engine)
        self.reader = reader
        appender = BatchAppender(reader: reader, identity: identity, durability: configuration.durability)
        let recovery = engine.recovery
        let isFirstStore = identity.identity.epochBound <= 1
        if recovery.isNew, !isFirstStore { try engine.assumeLoss() }
        let isComplete =
            recovery.isNew && isFirstStore || (recovery.wasClean && !recovery.isDamaged && recovery.bytesCut == 0)
        gate = WriteGate(isOpen: !configuration.rejectsWritesAtStart)
        batch = Batch(reader: reader)
        writer = ObjectWriter(
            reader: reader, epochs: Epochs(file: identity, areRecordsComplete: isComplete), limits: configuration.limits
        )
        remover = ObjectRemover(reader: reader)
        hints = try HintLedger(reader: reader, limit: configuration.hintLimit, tokenSpace: configuration.tokenSpace)
        // The first call reads the whole index, which would stall requests later.
        let summaries: [PartitionSummary] = engine.summaries(in: configuration.tokenSpace)
        generation = StoreGeneration(reader: reader)
        reader.changes.open(reader, end: summaries.lazy.map(\.newestSequence).max() ?? 0)
        // The keepers' records have to be on disk before the loss is forgotten.
        mayHaveLostPages = !reader.isComplete
        // A store opens even if it cannot write.
        do throws(StorageFailure) {
            try writer.epochs.reserveAtStart()
        } catch {
            // The new floor of the epochs is not on disk, so the next start must not trust the old one.
            engine.denyCleanStop()
        }
        try? OverlookedObjects(in: reader)?.merge(into: self)
    }

    /// The tokens and partitions of keys.
    package var tokenSpace: TokenSpace { configuration.tokenSpace }

    // MARK: - Batches

    /// How many tokens to pass to ``prefetch(_:)`` at a time.
    @usableFromInline package static let prefetchCount = TokenIndex.prefetchCount

    /// Speeds up the operations on these objects that are prepared next (``StorageEngine/prefetchIndex(_:)``).
    package func prefetch(_ tokens: [UInt64]) {
        engine.prefetchIndex(tokens)
    }

    /// Adds an operation to the batch.
    ///
    /// - Parameter wall: The wall time in milliseconds since 1970. It is used for timestamps and expiry, never for
    ///   causality.
    package func prepare(_ operation: consuming StoreOperation, wall: UInt64) -> PreparedOperation {
        do throws(StorageFailure) {
            switch consume operation {
            case .write(let write):
                switch write.stage {
                case .first, .informed, .backdated:
                    return try writer.write(write, wall: wall, through: &gate, into: &batch)
                case .discard:
                    return try discard(token: write.token, key: write.key, under: reader.generation)
                        ?? PageDiscarder.coordinated
                }
            case .replicate(let token, let key, let object, let generation):
                if PageDiscarder.isOrder(object, for: key) {
                    return try discard(token: token, key: key, under: generation) ?? .accepted
                }
                if let refusal = reader.refusal(ofCopyFrom: generation) { return .refused(refusal) }
                return try writer.replicate(object, token: token, key: key, wall: wall, into: &batch)
            case .merge(let token, let key, let object, let generation):
                if let refusal = reader.refusal(ofCopyFrom: generation) { return .refused(refusal) }
                let incoming = discarder.tombstone(replacing: object, key: key) ?? object
                return try writer.merge(incoming, token: token, key: key, wall: wall, into: &batch)
            case .hint(let recipient, let token, let key):
                return hints.add(recipient: recipient, token: token, key: key, to: &batch)
            case .dropHint(let recipient, let token, let key, let sequence):
                hints.drop(HintRecord(recipient: recipient, token: token, key: key, sequence: sequence), in: &batch)
            case .dropIfUnchanged(let token, let hash):
                try remover.dropIfUnchanged(token: token, hash: hash, in: &batch)
            case .clearDirty(let dirtyPartition):
                hints.clear(dirtyPartition, in: &batch)
            case .reaping(let operation):
                return try perform(operation, wall: wall)
            }
            return .accepted
        } catch {
            return .refused(.storage(error))
        }
    }

    /// The space that the log has allocated ahead, in bytes. Getting it may wait for the disk. If a snapshot ends the
    /// segment first, a batch of this size may have to use the reserve.
    package var allocatedRoom: Int { reader.logEngine?.allocatedRoom ?? 0 }

    /// If it is set, writes, copies and atomic steps of plain keys do not wait for the disk, and the batch stays within
    /// this size. An operation that would exceed that, or whose old copy is large or not cached, gets
    /// ``StoreRefusal/storage(_:)``. Only another attempt without this limit shows whether such a refusal holds.
    package var roomWithoutWaiting: Int? {
        get { batch.roomWithoutWaiting }
        set { batch.roomWithoutWaiting = newValue }
    }

    /// Adds a step of an atomic operation to the batch, which is then synced, whatever the configured durability.
    ///
    /// - Parameters:
    ///   - incoming: What is merged into the local copy first. It was read under `generation`.
    ///   - isOfClient: Whether `change` may issue dots, so that the store must accept clients' writes.
    ///   - intent: What the proposer announces for a step that writes nothing itself, such as a promise.
    ///   - isRead: Whether `change` only looks at the copy, so that nothing depends on a sync.
    ///   - change: Changes the copy, with the actor for new dots.
    package func changeRegister(
        token: UInt64, key: ByteBuffer, merging incoming: Object, generation: ReapGeneration, isOfClient: Bool,
        intent: Growth? = .stays, isRead: Bool = false, wall: UInt64, _ change: (inout Object, ActorID) -> Void
    ) -> Result<RegisterChange, StoreRefusal> {
        if let refusal = reader.refusal(ofCopyFrom: generation) { return .failure(refusal) }
        if isOfClient {
            do throws(StorageFailure) { try gate.admit() } catch { return .failure(.storage(error)) }
            guard gate.mayIssueDots else { return .failure(.busy) }
        }
        reader.shared.hasBegunVote.store(true, ordering: .sequentiallyConsistent)
        do throws(StoreRefusal) {
            let (copy, hash, actor) = try writer.changeRegister(
                token: token, key: key, merging: incoming, intent: intent, isOfClient: isOfClient, wall: wall,
                through: &gate, into: &batch, change)
            if !isRead { batch.needsSync = true }
            return .success(
                RegisterChange(
                    copy: copy, hash: hash, actor: actor, limits: limits(of: key),
                    forgettings: reader.isComplete ? reader.forgettings : nil))
        } catch {
            return .failure(error)
        }
    }

    /// Whether each commit waits for the disk.
    package var syncsEachCommit: Bool { configuration.durability == .sync }

    /// Has the next commit sync all batches so far. Returns `false`, and does nothing, if each commit does that anyway.
    @discardableResult
    package func requestSync() -> Bool {
        guard !syncsEachCommit else { return false }
        batch.needsSync = true
        return true
    }

    /// Returns the limits that the writes of a key must not exceed.
    package func limits(of key: ByteBuffer) -> SiblingLimits {
        ClosedKeys.contains(key) ? .ofGroups : configuration.limits
    }

    /// Removes a page and its hints, or returns the refusal.
    private func discard(
        token: UInt64, key: ByteBuffer, under generation: ReapGeneration
    ) throws(StorageFailure) -> PreparedOperation? {
        if let refusal = reader.refusal(ofCopyFrom: generation) { return .refused(refusal) }
        try discarder.discard(token: token, key: key, in: &batch)
        hints.dropAll(token: token, key: key, in: &batch)
        return nil
    }

    private func perform(_ operation: ReapingOperation, wall: UInt64) throws(StorageFailure) -> PreparedOperation {
        switch operation {
        case .enter(let next):
            generation.enter(next, with: &batch)
        case .suspend:
            generation.suspend(overriding: &batch)
        case .reap(let token, let hash):
            for entry in reader.entries(of: token) where entry.hash == hash && !entry.isClosed {
                reader.changes.noteReaping(of: entry.sequence)
            }
            writer.reaped.insert(token, at: wall)
            // One record that cannot be read must not end every round.
            try? remover.reap(token: token, hash: hash, check: generation.reapCheck, wall: wall, in: &batch)
        case .replace(let token, let hash, let others):
            reader.countForgetting()
            return try remover.replace(token: token, hash: hash, by: others, epochs: &writer.epochs, in: &batch)
        case .quarantine(let token, let key, let object):
            try Quarantine(reader: reader).add(object, token: token, key: key, to: &batch)
        case .discard(let token, let hash):
            try Quarantine(reader: reader).discard(token: token, hash: hash, in: &batch)
        }
        return .accepted
    }

    /// Stores the batch. When this returns, every operation that was prepared since the last call is stored, and
    /// durable if the configuration asks for it.
    ///
    /// If this throws, each operation may or may not be stored, and its dots may have been sent. Therefore every key
    /// gets a fresh epoch before its next dot, as after an unclean stop. Clients' writes are rejected until a batch or
    /// a probe of the same size is stored; copies from other replicas are still merged. The marks stay in force, and
    /// are stored with the next batch. So are those in place of lost hints (``takePartitionsOfLostHints()``).
    package func commit() throws(StorageFailure) {
        defer { batch.removeAll() }
        // After a failure, new keys are written until the reserved epochs are used up, and each commit tries again.
        try? writer.epochs.reserveIfDue()
        storeAwaitedActor()
        hints.addUnwrittenMarks(to: &batch)
        let mustProbe = gate.takeProbe()
        // The record is not worth a further attempt at a disk that fails.
        let record: FeedRecord? =
            batch.records.isEmpty && failing != nil ? nil : reader.changes.addRecord(to: &batch, of: reader)
        if !batch.records.isEmpty || batch.needsSync { try storeBatch(with: record) }
        if let next = batch.generation { generation.publish(next, endingSuspension: batch.endsSuspension) }
        // No operation depends on the result.
        if mustProbe, failing != nil { try? probe() }
    }

    /// Has the engine write the batch. After a failure, no dot of the batch is issued again.
    private func storeBatch(with record: FeedRecord?) throws(StorageFailure) {
        do throws(StorageFailure) {
            try appender.append(&batch, with: record, onAwaitedChange: onAwaitedChange)
        } catch {
            reader.shared.incidents.add(1, ordering: .releasing)
            gate.failed(error, byteCount: (try? batch.records.byteCount()) ?? 0)
            writer.epochs.abandon()
            hints.batchFailed(batch)
            throw error
        }
        hints.batchStored()
        if failing != nil, batch.records.operations.contains(where: { !$0.isDrop }) {
            gate.stored(byteCount: (try? batch.records.byteCount()) ?? 0)
        }
    }

    /// Called during a commit that a reader has asked about (``ChangeLog/watch(beyond:)``).
    package var onAwaitedChange: (() -> Void)?

    /// The size of the batch so far. The caller commits before it gets too large.
    package var batchByteCount: Int { batch.byteCount }

    /// The size up to which batches suit the engine, in bytes.
    package var batchByteLimit: Int { engine.batchByteLimit }

    /// The number of records that the batch writes.
    package var batchOperationCount: Int { batch.records.count }

    /// Whether a commit would write nothing.
    package var isBatchEmpty: Bool { batch.records.isEmpty && !hints.hasUnwrittenMarks && !gate.isProbeDue }

    /// The values that the batch will store for objects, or `nil` for those that it drops. The model checker compares
    /// states by them.
    package var pendingValues: [ByteBuffer: ByteBuffer?] { batch.objectValues }

    package var groupChanges: GroupChanges { batch.groupChanges }

    /// The size of the pages that the batch deletes. Their copies may still join it (`KeptRecords`).
    package var deletedPageBytes: Int { batch.groupChanges.deletedBytes }

    /// Returns whether a key will have a value after the batch. It does not read the disk.
    package func willHaveValue(token: UInt64, key: ByteBuffer) -> Bool { batch.hasValue(token: token, key: key) }

    /// Returns the copy that a key will have after the batch, if it can be read.
    package func pendingCopy(token: UInt64, key: ByteBuffer) -> Object? {
        try? batch.localCopy(token: token, key: key).object
    }

    // MARK: - Whether clients may write

    /// The failure of a batch, until one as large is stored. In the meantime, no client's write is accepted.
    package var failing: StorageFailure? { gate.failure?.reason }

    /// Whether the disk had too little space for a client's write when this was last checked. Such writes are rejected,
    /// but nothing has failed.
    package var isOutOfRoom: Bool { gate.missingRoom != nil }

    /// How short of memory the node is. Its driver measures that.
    package var memoryPressure: MemoryPressure {
        get { batch.memoryPressure }
        set { batch.memoryPressure = newValue }
    }

    /// Starts to accept clients' writes, if ``Configuration/rejectsWritesAtStart`` has prevented it.
    package func acceptWrites() {
        gate.open()
    }

    /// Changes the actor of new dots. This is needed if the node's data was rolled back to an older state (a restored
    /// backup, or a clone of the disk): the node may already have issued the next dots of the old actor.
    ///
    /// No client's write is accepted until the actor is on disk. Each commit tries to store it again.
    package func take(actor: NodeID) {
        gate.awaitActor(actor)
        storeAwaitedActor()
    }

    private func storeAwaitedActor() {
        guard let actor = gate.awaitedActor, (try? writer.epochs.adopt(actor)) != nil else { return }
        gate.actorStored()
    }

    /// Writes a record without a meaning, as large as the largest failed batch, and drops it, to find out whether the
    /// disk accepts writes again. Does not change the batch.
    package func probe() throws(StorageFailure) {
        try diskProbe.run(on: engine, durability: configuration.durability, for: &gate)
    }

    /// Checks whether the disk has space for clients' writes again, even if there are none at the moment.
    package func checkFreeSpace() {
        guard let byteCount = gate.missingRoom else { return }
        gate.checkedRoom(for: byteCount, found: batch.hasRoom(for: byteCount, .write))
    }

    // MARK: - Hints and marks

    /// The marks: partitions that have to be sent to a recipient, sorted by recipient and partition.
    package var dirtyPartitions: [DirtyPartition] { hints.dirtyPartitions }

    /// Marks a partition for a recipient, because a hint cannot be stored. An existing mark gets a new generation, so
    /// that a transfer that is in progress does not remove it.
    package func markDirty(_ partition: PartitionID, for recipient: NodeID) -> DirtyPartition {
        hints.mark(partition, for: recipient, in: &batch)
    }

    /// Returns the partitions that were marked since the last call, because a failed commit has lost some of their
    /// hints. They have to be sent to their recipients as all marked ones. Each is named once, in the order in which
    /// they were marked.
    package func takePartitionsOfLostHints() -> [DirtyPartition] {
        hints.takePartitionsOfLostHints()
    }

    /// Returns all recipients of hints, sorted, and restores the marks that cannot be read.
    package func recoverHints(members: [NodeID]) throws(StorageFailure) -> [NodeID] {
        let recipients = try hints.recover(members: members, into: &batch)
        // After a failure, the marks are in force, and the next start drops the rest.
        if !batch.records.isEmpty { try? commit() }
        return recipients.sorted()
    }

    // MARK: - Damage and reaping

    /// The hash with which ``StoreOperation/dropIfUnchanged(token:hash:)`` drops a copy only if it is destroyed
    /// (``ObjectReader/isDestroyed(_:in:)``).
    package static let hashOfDestroyed: UInt64 = 0

    /// How many damaged or lost copies were rebuilt from another replica's copy. A rebuilt copy may lack writes that
    /// only a third replica has, until it is repaired.
    package var rebuiltCopies: Int { writer.rebuiltCopies }

    /// Whether records may be missing, so that no partition is certain to be complete.
    package var mayLackRecords: Bool { reader.mayLackRecords }

    /// Notes that the missing records have been recovered or given up. The next commit drops the pages of groups
    /// that are still damaged.
    package func forgetLoss() throws(StorageFailure) {
        let wasComplete = reader.isComplete
        if !wasComplete { reader.countForgetting() }
        try engine.forgetLoss()
        if remover.dropUnrestoredPages(in: &batch) || !wasComplete { mayHaveLostPages = true }
    }

    /// Has the next commit drop the first plain keys whose records are damaged, because an operator has given them up.
    package func dropDamagedKeys(limit: Int) {
        for entry in reader.damagedKeys(limit: limit) {
            // It may have had a vote.
            reader.countForgetting()
            batch.drop(unreadable: entry)
        }
    }

    /// Names the heads of groups, so that ``forgetLoss()`` takes none for a page if its key is damaged too.
    package func noteHeads(_ keys: [ByteBuffer]) {
        headKeys = keys
        let tokens: Set<UInt64> = Set(keys.map { tokenSpace.token(of: $0).value })
        reader.shared.headTokens.withLock { $0 = tokens }
    }

    /// Writes the generation again with the next batch, if its record is among the damaged ones. No other node could
    /// restore it.
    package func restoreGeneration(damagedIn reports: [SegmentDamage]) {
        generation.restore(damagedIn: reports, into: &batch)
    }

    /// Sets the time up to which values have certainly expired, in seconds since 1970.
    package func noteExpiry(upTo time: UInt32) {
        reader.shared.endedBy.store(time, ordering: .relaxed)
    }

    /// Why the store gives up a copy that has not been handed over.
    package enum Removal {
        case reaped, replaced
    }

    /// Tells the simulator's checkers of each copy that the store is about to give up.
    package var willRemove: ((_ key: ByteBuffer, Object, Removal) -> Void)? {
        get { remover.willRemove }
        set { remover.willRemove = newValue }
    }
}
