import NodeCore
import StateMachines
import Storage
import Synchronization

/// Everything that only the write thread uses: the node's identity file, and the store with its maintenance.
// Unchecked, because everything except `writeFailure`, which has a lock, is only used in jobs of the single write
// thread.
final class StorageWriter: @unchecked Sendable {
    let identity: IdentityFile
    private var maintenance: StoreMaintenance
    private var observations = Effects<StoreObservation>()
    private let engine: any StorageEngine
    private let time: ClusterTime
    private let observers: NodeObservers
    private let lastFailure = Mutex<StorageFailure?>(nil)
    /// Damage that was found before ``whenDamaged(_:)`` was called.
    private var damage: [SegmentDamage] = []
    private var damageHandler: (@Sendable ([SegmentDamage]) -> Void)?

    init(
        _ maintenance: StoreMaintenance, identity: IdentityFile, engine: any StorageEngine, time: ClusterTime,
        observers: NodeObservers
    ) {
        self.time = time
        self.maintenance = maintenance
        self.identity = identity
        self.engine = engine
        self.observers = observers
    }

    var store: ObjectStore { maintenance.store }

    /// Why the store takes no writes, or `nil` if it does. Can be read on any thread.
    var writeFailure: StorageFailure? { lastFailure.withLock { $0 } }

    /// Commits the prepared operations. Returns the failure if some of them may not have been stored.
    func commit() -> StorageFailure? {
        defer { report() }
        let (hasBatch, byteCount, began) = (!store.isBatchEmpty, store.batchByteCount, Clock.now())
        let failure = maintenance.commit(into: &observations)
        if hasBatch, failure == nil {
            observations.emit(.committed(bytes: byteCount, nanoseconds: began.nanoseconds(to: Clock.now())))
        }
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
        maintenance.tick(at: Clock.now(), into: &observations)
        report()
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

    private func report() {
        lastFailure.withLock { $0 = maintenance.failing }
        observations.drain { observation in
            if case .damaged(let files) = observation {
                if let damageHandler { damageHandler(files) } else { damage += files }
            }
            observers.observe(.store(observation))
        }
    }
}
