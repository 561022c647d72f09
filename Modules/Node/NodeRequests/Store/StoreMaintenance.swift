import StateMachines
import Storage

/// Commits a store's batches and maintains the store: checkpoints, compaction, periodic syncs, and probes of a disk
/// that has failed.
///
/// Only the thread that writes uses it. It calls ``commit(into:)`` for each batch, ``maintainBetweenWrites(at:into:)``
/// after the last one, ``reclaim(into:clock:while:)`` when nothing waits, and ``tick(at:into:)`` once a second.
package struct StoreMaintenance {
    /// The store.
    package let store: ObjectStore
    private let engine: any StorageEngine
    private var policy: MaintenancePolicy
    package private(set) var keepers: GroupKeepers
    /// The groups whose kept states the last batch has given up.
    package private(set) var abandonedGroups: [String] = []
    private var throttle = CompactionThrottle()
    private var unrestored: UnrestoredDamage = UnrestoredDamage()
    /// The time up to which values have certainly expired, in seconds since 1970, or 0 if it is not known. Compaction
    /// drops the bytes of these values.
    package var endedBy: UInt32 = 0 {
        didSet { store.noteExpiry(upTo: endedBy) }
    }
    private var checksAt: Instant
    private var hasWrittenSinceCheck = false
    /// The number of operations since the last step of a checkpoint, or `nil` if none is being written.
    private var operationsSinceCheckpointStep: Int?
    private var syncsAt: Instant
    /// The failure of compaction that was reported last, until it frees space again.
    private var compactionFailure: StorageFailure?
    /// The reason why the store rejects writes, or `nil` if it accepts them.
    package private(set) var failing: StorageFailure?

    /// Creates the maintenance of a store and its engine.
    package init(of store: ObjectStore, on engine: any StorageEngine, policy: MaintenancePolicy, at now: Instant) {
        self.store = store
        self.engine = engine
        keepers = GroupKeepers(of: store)
        self.policy = policy
        self.policy.begin(at: now)
        self.policy.copied((engine as? LogEngine)?.bytesAfterCheckpoint ?? 0)
        checksAt = now.advanced(by: policy.checkInterval)
        syncsAt = now.advanced(by: policy.syncInterval ?? .zero)
    }

    /// Commits the batch. Returns the failure if some of it may not have been stored.
    package mutating func commit(into observations: inout Effects<StoreObservation>) -> StorageFailure? {
        defer { reportState(into: &observations) }
        abandonedGroups = keepers.completeBatch()
        // A commit without a batch may still write, to reserve epochs.
        let hasBatch = !store.isBatchEmpty
        let byteCount = hasBatch ? store.batchByteCount : 0
        operationsSinceCheckpointStep? += store.batchOperationCount
        do throws(StorageFailure) {
            try store.commit()
        } catch {
            // They have taken the batch for stored.
            keepers = GroupKeepers(of: store)
            return error
        }
        policy.wrote(byteCount)
        if hasBatch { throttle.countCommit() }
        hasWrittenSinceCheck = hasWrittenSinceCheck || hasBatch
        return nil
    }

    /// Tells the store how short of memory the node is.
    package mutating func note(_ pressure: MemoryPressure, into observations: inout Effects<StoreObservation>) {
        store.memoryPressure = pressure
        reportState(into: &observations)
    }

    /// Notes that the copies of the other holders have been merged into all damaged partitions.
    package mutating func repairEnded() { unrestored.repairEnded() }

    /// Performs the maintenance that cannot wait until the node is idle.
    package mutating func maintainBetweenWrites(at now: Instant, into observations: inout Effects<StoreObservation>) {
        checkpointIfDue(isIdle: false, at: now, into: &observations)
        var budget = policy.takeCompactionBudget()
        // On a full disk, reclaim the space of deleted values at once.
        if store.isOutOfRoom { budget = max(budget, 8 * policy.compactionStep) }
        while budget >= policy.shortCompactionStep {
            let step = min(budget, policy.compactionStep)
            guard compact(step, into: &observations).hasMore else { break }
            budget -= step
        }
        reportDamage(into: &observations)
    }

    /// Completes a checkpoint and compacts the log, until there is nothing to reclaim or `isIdle` returns `false`. A
    /// busy store compacts in short steps, and stops earlier unless they are urgent: it spends at most a fiftieth of
    /// its time on them.
    package mutating func reclaim(
        into observations: inout Effects<StoreObservation>, clock: () -> Instant, while isIdle: () -> Bool
    ) {
        while operationsSinceCheckpointStep != nil {
            guard isIdle() else { return }
            continueCheckpoint(into: &observations)
        }
        while case let began = clock(), throttle.allowsStep(at: began) {
            let step = throttle.isBusy ? policy.shortCompactionStep : policy.compactionStep
            let progress = compact(step, into: &observations)
            if !progress.isUrgent { throttle.charge(from: began, to: clock(), hasMore: progress.hasMore) }
            guard progress.hasMore, isIdle() else { break }
        }
        reportDamage(into: &observations)
    }

    /// Performs the periodic maintenance that is due.
    package mutating func tick(at now: Instant, into observations: inout Effects<StoreObservation>) {
        throttle.tick()
        keepers.tick()
        let damage = unrestored.tick(in: store.reader)
        if !damage.isEmpty { observations.emit(.damaged(damage)) }
        if let interval = policy.syncInterval, syncsAt <= now {
            // Ticks may come once per interval, each with its own delay. One that is a little early must still sync.
            syncsAt = now.advanced(by: interval / 2)
            do throws(StorageFailure) {
                try engine.sync()
            } catch {
                observations.emit(.notSynced(error))
            }
        }
        guard checksAt <= now else { return }
        checksAt = now.advanced(by: policy.checkInterval)
        if store.failing != nil {
            // The store's state shows the result.
            try? store.probe()
        }
        store.checkFreeSpace()
        let isIdle = !exchange(&hasWrittenSinceCheck, with: false)
        if isIdle, store.failing == nil { engine.noteIdle() }
        reportState(into: &observations)
        checkpointIfDue(isIdle: isIdle, at: now, into: &observations)
        reportDamage(into: &observations)
    }

    private mutating func checkpointIfDue(
        isIdle: Bool, at now: Instant, into observations: inout Effects<StoreObservation>
    ) {
        if operationsSinceCheckpointStep == nil {
            let records =
                engine.usage(of: .objects, tokens: 0...UInt64.max).records
                + engine.usage(of: .hints, tokens: 0...UInt64.max).records
            guard failing == nil || failing == .outOfMemory,
                policy.isCheckpointDue(records: records, isIdle: isIdle, at: now)
            else { return }
            policy.checkpointed(at: now)
        }
        continueCheckpoint(into: &observations)
    }

    private mutating func continueCheckpoint(into observations: inout Effects<StoreObservation>) {
        let budget = policy.checkpointBudget(after: operationsSinceCheckpointStep.take() ?? 0)
        do throws(StorageFailure) {
            if try engine.checkpointStep(budget: budget) {
                observations.emit(.checkpointed)
            } else {
                operationsSinceCheckpointStep = 0
            }
        } catch {
            observations.emit(.notCheckpointed(error))
        }
    }

    /// Performs a step of compaction that reads about `byteCount` bytes.
    private mutating func compact(
        _ byteCount: Int, into observations: inout Effects<StoreObservation>
    ) -> CompactionProgress {
        do throws(StorageFailure) {
            let progress = try engine.compactStep(budget: byteCount, endedBy: endedBy)
            policy.copied(progress.bytesCopied)
            if progress.bytesFreed > 0 { compactionFailure = nil }
            if progress.bytesCopied > 0 || progress.bytesFreed > 0 { observations.emit(.compacted(progress)) }
            return progress
        } catch {
            // If writes fail too, their failure has been reported.
            if failing == nil, exchange(&compactionFailure, with: error) != error {
                observations.emit(.notCompacted(error))
            }
            return CompactionProgress()
        }
    }

    private mutating func reportDamage(into observations: inout Effects<StoreObservation>) {
        let damage = engine.takeDamage()
        guard !damage.isEmpty else { return }
        store.restoreGeneration(damagedIn: damage)
        unrestored.note(damage)
        observations.emit(.damaged(damage))
    }

    /// Reports when the store begins or stops to reject writes. A failure that every attempt repeats is reported once.
    private mutating func reportState(into observations: inout Effects<StoreObservation>) {
        let before = failing
        failing = store.failing ?? (store.isOutOfRoom ? .full : store.memoryPressure > .none ? .outOfMemory : nil)
        switch (before, failing) {
        case (nil, nil): break
        case (_?, nil): observations.emit(.acceptsWrites)
        case (let before, let failure?):
            if !(before?.isSameFailure(as: failure) ?? false) { observations.emit(.rejectsWrites(failure)) }
        }
    }
}

/// An observation of a node's store, for logs and statistics.
package enum StoreObservation: Sendable {
    /// The store rejects writes, because the disk has failed or is full.
    case rejectsWrites(StorageFailure)
    /// The store accepts writes again.
    case acceptsWrites
    /// Operations are rejected because too many wait for the disk (`true`), or this has ended (`false`).
    case overloaded(Bool)
    /// This number of operations or reads was rejected, because too many wait for the disk.
    case rejected(operations: Int)
    /// A batch of this size was written, and synced if the store is configured to, in this time.
    case committed(bytes: Int, nanoseconds: Int64)
    /// A step of compaction has copied or freed something.
    case compacted(CompactionProgress)
    /// A checkpoint was written. The next start reads the log from there.
    case checkpointed
    /// A checkpoint could not be written. The next start may take longer.
    case notCheckpointed(StorageFailure)
    /// Compaction failed.
    case notCompacted(StorageFailure)
    /// A periodic sync failed.
    case notSynced(StorageFailure)
    /// The store was not closed cleanly.
    case notClosed(StorageFailure)
    /// Damaged files were found. Each file is reported once.
    case damaged([SegmentDamage])
}

extension StorageFailure {
    /// Returns whether this is the same kind of failure, although the file may differ.
    fileprivate func isSameFailure(as other: StorageFailure) -> Bool {
        switch (self, other) {
        case (.inputOutput(let code, _), .inputOutput(let otherCode, _)): code == otherCode
        case (.outcomeUnknown, .outcomeUnknown): true
        default: self == other
        }
    }
}
