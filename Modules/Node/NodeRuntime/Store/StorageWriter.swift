import CSystemMemory
import NodeControl
import NodeRequests
import StateMachines
import Storage
import Synchronization

/// What the ``WriteThread`` works on: the node's identity file, and the store with its maintenance.
// Unchecked, because everything except what has a lock is only used by the thread that has the store.
final class StorageWriter: @unchecked Sendable {
    let identity: IdentityFile
    var pacer: CommitPacer = CommitPacer()
    private var maintenance: StoreMaintenance
    private var observations = Effects<StoreObservation>()
    private let engine: any StorageEngine
    private let time: ClusterTime
    private let observers: NodeObservers
    /// `nil` if the node has no limit on memory.
    private var memory: ProcessMemory?
    /// The bytes that were stored since memory was last measured, and the ticks so far.
    private var unmeasuredBytes: Int = 0
    private var tickCount: Int = 0
    private let lastMemory: Mutex<ProcessMemory?> = Mutex(nil)
    /// Why it has stopped writing for good.
    private var halt: StorageFailure?
    private let lastFailure = Mutex<StorageFailure?>(nil)
    /// Damage that was found before ``whenDamaged(_:)`` was called.
    private var damage: [SegmentDamage] = []
    private var damageHandler: (@Sendable ([SegmentDamage]) -> Void)?

    init(
        _ maintenance: StoreMaintenance, identity: IdentityFile, engine: any StorageEngine, time: ClusterTime,
        memory: ProcessMemory?, observers: NodeObservers
    ) {
        self.memory = memory
        self.time = time
        self.maintenance = maintenance
        self.identity = identity
        self.engine = engine
        self.observers = observers
        measureMemory()
        report()
    }

    var store: ObjectStore { maintenance.store }

    /// Why the store takes no writes, or `nil` if it does. Can be read on any thread.
    var writeFailure: StorageFailure? { lastFailure.withLock { $0 } }

    /// The lowest limit on the node's memory in bytes. Can be read on any thread.
    var memoryLimit: Int? { lastMemory.withLock { $0?.limit?.byteCount } }

    /// Measures the memory that is left for keys. Can be called on any thread.
    func memoryRoom() -> MemoryRoom? { lastMemory.withLock { $0 }?.room() }

    /// Commits the prepared operations. Returns the failure if some of them may not have been stored.
    func commitAndMeasure() -> StorageFailure? {
        defer { report() }
        let (hasBatch, byteCount, began) = (!store.isBatchEmpty, store.batchByteCount, Clock.now())
        let failure = maintenance.commit(into: &observations)
        if hasBatch, failure == nil {
            observations.emit(.committed(bytes: byteCount, nanoseconds: began.nanoseconds(to: Clock.now())))
        }
        for group in maintenance.abandonedGroups where failure == nil { observers.log?.noteAbandonedState(of: group) }
        unmeasuredBytes += byteCount
        if unmeasuredBytes >= 256 << 10 { measureMemory() }
        return failure
    }

    /// Performs the maintenance that cannot wait until there are no writes.
    func maintainBetweenWrites() {
        maintenance.endedBy = time.certainSeconds()
        maintenance.maintainBetweenWrites(at: Clock.now(), into: &observations)
        report()
    }

    /// Reclaims space until `isInterrupted` returns `true`, or there is nothing to reclaim.
    func idle(isInterrupted: () -> Bool) {
        maintenance.endedBy = time.certainSeconds()
        maintenance.reclaim(into: &observations, clock: Clock.now) { !isInterrupted() }
        report()
    }

    /// Performs periodic maintenance. Call it once a second.
    func tick() {
        tickCount += 1
        if tickCount.isMultiple(of: 5) { memory?.readLimits() }
        // The allocator may keep what requests and deleted values have freed.
        if store.memoryPressure > .none { toystore_trim_heap() }
        measureMemory()
        maintenance.tick(at: Clock.now(), into: &observations)
        report()
    }

    func stopWriting(because reason: StorageFailure) {
        (engine as? LogEngine)?.stopWriting()
        halt = reason
        observations.emit(.rejectsWrites(reason))
        report()
    }

    func endRepair() {
        maintenance.repairEnded()
        do throws(StorageFailure) {
            try store.forgetLoss()
        } catch {
            observers.observe(.notWritten("\(error)"))
        }
    }

    /// Sets the function that is called with damaged files, and calls it with those found earlier.
    func whenDamaged(_ body: @escaping @Sendable ([SegmentDamage]) -> Void) {
        damageHandler = body
        if !damage.isEmpty { body(damage) }
        damage = []
    }

    func close() {
        damageHandler = nil
        do throws(StorageFailure) {
            try engine.close()
        } catch {
            observers.observe(.store(.notClosed(error)))
        }
    }

    private func measureMemory() {
        unmeasuredBytes = 0
        guard let pressure = memory?.pressure(after: store.memoryPressure) else { return }
        lastMemory.withLock { $0 = memory }
        maintenance.note(pressure, into: &observations)
    }

    private func report() {
        lastFailure.withLock { $0 = halt ?? maintenance.failing }
        observations.drain { observation in
            if case .damaged(let files) = observation {
                if let damageHandler { damageHandler(files) } else { damage += files }
            }
            observers.observe(.store(observation))
        }
    }
}
