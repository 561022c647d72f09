import Causality
import Coordinator
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Drives the store of a ``SingleThreadedNode``: its queue, its commits and its maintenance.
final class HostedStore {
    typealias Inbox = Effects<SingleThreadedNode.InternalEvent>

    /// The interval of the periodic maintenance, as in production.
    private static let maintenanceInterval: Duration = .seconds(1)

    let mailbox: StoreMailbox = StoreMailbox()
    /// The operations that wait for the store.
    var queue: StoreQueue
    /// The operations that it is storing.
    private(set) var pass: StorePass?
    var maintenance: StoreMaintenance
    private(set) var maintainsAt: Instant = .distantFuture
    /// The cluster's time at the last event.
    var time: CommonTime = CommonTime(0, .unchecked)

    private let store: ObjectStore
    private let identity: IdentityFile
    private let configuration: NodeConfiguration
    private let ports: [StoreMailbox.Port]
    private var observations: Effects<StoreObservation> = Effects(capacity: 1)
    /// Whether maintenance is due, but has to wait for the end of a commit.
    private var isMaintenanceDue: Bool = false
    private var disk: DiskMeter = DiskMeter()
    /// Since when the node has waited for the next commit.
    private var commitBegan: Instant?
    private var now: Instant = .zero
    /// How often event loops may still add to the batch, before the write thread takes the store back.
    private var lentTurns: Int = 0
    private var passCount: Int = 0

    init(
        _ store: ObjectStore, on engine: any StorageEngine, identity: IdentityFile, configuration: NodeConfiguration,
        at now: Instant
    ) {
        self.store = store
        self.identity = identity
        self.configuration = configuration
        maintenance = StoreMaintenance(of: store, on: engine, policy: configuration.maintenance, at: now)
        queue = StoreQueue(ring: configuration.control.ring)
        queue.admission = configuration.admission
        ports = (0..<max(configuration.shards, 1)).map { [mailbox] in StoreMailbox.Port(mailbox, shard: $0) }
        store.onAwaitedChange = { [mailbox] in mailbox.events.append(.query(.logGrew)) }
    }

    var hasUncommitted: Bool { pass != nil || !queue.isEmpty }

    /// Begins an event, and returns how the disk is doing.
    func advance(to now: Instant) -> DiskMeter.Reading {
        if commitBegan == nil, hasUncommitted {
            commitBegan = self.now
            disk.beginWork(at: self.now)
        }
        self.now = now
        if !mailbox.coordinated.isEmpty { mailbox.coordinated.removeAll(keepingCapacity: true) }
        return disk.reading(at: now)
    }

    // MARK: - Operations

    func submit(_ operation: StoreOperation, _ call: CallID, ofShard index: Int, into inbox: inout Inbox) {
        let operation = StoreQueue.Operation(call: call, operation: operation)
        for (call, refusal) in queue.submit([operation], from: ports[index]) {
            inbox.emit(.shard(index, .prepared(call, .refused(refusal))))
        }
        prepareAtOnce(into: &inbox)
    }

    func submit(_ task: RegisterTask, ofShard index: Int, into inbox: inout Inbox) {
        for event in queue.submit([task], from: ports[index]) { inbox.emit(.atomic(index, event)) }
        prepareAtOnce(into: &inbox)
    }

    func submit(_ task: StorageTask, _ ticket: ControlTicket, into inbox: inout Inbox) {
        _ = queue.submit(.task(task) { [mailbox] in mailbox.events.append(.control(.stored(ticket, $0))) })
        prepareAtOnce(into: &inbox)
    }

    /// Posts the event that a closure returns after the next commit.
    func afterCommit(into inbox: inout Inbox, _ event: @escaping @Sendable () -> SingleThreadedNode.InternalEvent) {
        _ = queue.submit(.task(.commitOnly) { [mailbox] _ in mailbox.events.append(event()) })
        prepareAtOnce(into: &inbox)
    }

    func perform(_ task: EarlyExpiry.StoreTask, into inbox: inout Inbox) {
        switch task {
        case .search(let search):
            let memory: MemoryRoom? = memoryRoom
            if let memory { maintenance.note(memory.free > 0 ? .none : .high, into: &observations) }
            let found = search.perform(on: store.reader, in: store.tokenSpace, memory: memory, at: time.wall)
            inbox.emit(.expiry(.searched(found)))
        case .delete(let deletion):
            let (mailbox, time): (StoreMailbox, UInt64) = (mailbox, time.wall)
            _ = queue.submit(.change { store, _ in mailbox.deletion = deletion.perform(on: store, at: time) })
            afterCommit(into: &inbox) { .expiry(.deleted(mailbox.deletion)) }
        }
    }

    /// The node's memory, of which only the index uses any.
    private var memoryRoom: MemoryRoom? {
        configuration.indexByteLimit.map { limit in
            let index: StoreFootprint = store.reader.footprint()
            let used: Int = index.records * Shortage.memoryBytes.entry + index.drops * Shortage.memoryBytes.drop
            return MemoryRoom(allowed: limit, used: used)
        }
    }

    /// Prepares the waiting operations. An asynchronous node begins most batches as its event loops would, without
    /// waiting for the disk. Afterwards it prepares nothing until the commit.
    func prepareOperations(into inbox: inout Inbox) {
        guard mayPrepare else { return }
        if pass == nil, configuration.isAsynchronous {
            passCount += 1
            lentTurns = passCount % 4
        }
        prepareQueue(into: &inbox)
    }

    private var mayPrepare: Bool { !queue.isEmpty && (pass == nil || lentTurns > 0 || !configuration.isAsynchronous) }

    private func prepareQueue(into inbox: inout Inbox) {
        var next = queue.takeAll()
        if let pass = pass.take() { next = pass.followed(by: next) }
        let isPrepared: Bool =
            lentTurns > 0
            && next.prepareWithoutWaiting(
                on: store, room: store.allocatedRoom, time: time, clock: { now }, limits: configuration.commitLimits)
        lentTurns = isPrepared ? lentTurns - 1 : 0
        pass = lentTurns > 0 || prepare(&next) ? next : nil
        readMailbox(into: &inbox)
    }

    private func prepareAtOnce(into inbox: inout Inbox) {
        if !configuration.isAsynchronous { prepareOperations(into: &inbox) }
    }

    private func prepare(_ pass: inout StorePass) -> Bool {
        pass.prepare(on: store, identity, time: time, clock: { now }, limits: configuration.commitLimits)
    }

    private func readMailbox(into inbox: inout Inbox) {
        for event in mailbox.events { inbox.emit(event) }
        mailbox.events.removeAll(keepingCapacity: true)
    }

    // MARK: - Commits and maintenance

    /// Stores the prepared operations as one batch. Values that expire up to `endedBy` have certainly expired.
    func commit(endedBy: UInt32, into inbox: inout Inbox, _ effects: inout Effects<NodeEffect>) -> StorageFailure? {
        if exchange(&lentTurns, with: 0) > 0 || mayPrepare { prepareQueue(into: &inbox) }
        if let began = commitBegan.take() {
            disk.endWork(since: began)
            if !store.isBatchEmpty { disk.noteCommit(of: store.batchByteCount, since: began, at: now) }
        }
        let failure = maintenance.commit(into: &observations)
        // Taken, because a copy that stays behind would make each change copy the arrays.
        if var pass = pass.take() {
            _ = queue.release(pass.admitted)
            for (task, completion) in pass.finish(failure, on: store) {
                completion(task.read(from: store.reader, ring: configuration.control.ring))
            }
            self.pass = prepare(&pass) ? pass : nil
        }
        if pass == nil {
            maintenance.endedBy = endedBy
            maintenance.maintainBetweenWrites(at: now, into: &observations)
        }
        maintainIfIdle(endedBy: endedBy, into: &inbox, &effects)
        readMailbox(into: &inbox)
        return failure
    }

    func scheduleMaintenance() { maintainsAt = now.advanced(by: Self.maintenanceInterval) }

    /// Handles the deadline ``maintainsAt``.
    func maintain(endedBy: UInt32, into inbox: inout Inbox, _ effects: inout Effects<NodeEffect>) {
        scheduleMaintenance()
        isMaintenanceDue = true
        maintainIfIdle(endedBy: endedBy, into: &inbox, &effects)
    }

    /// Performs the maintenance if it is due and no commit is in progress, and reports the store's observations.
    private func maintainIfIdle(endedBy: UInt32, into inbox: inout Inbox, _ effects: inout Effects<NodeEffect>) {
        if isMaintenanceDue, pass == nil {
            isMaintenanceDue = false
            maintenance.tick(at: now, into: &observations)
            if queue.isEmpty { reclaim(endedBy: endedBy) }
            // A server commits after each tick.
            if maintenance.keepers.needsCommit { _ = queue.submit(.change { _, _ in }) }
        }
        guard !observations.isEmpty else { return }
        for observation in observations.takeAll() {
            if case .damaged(let files) = observation {
                let partitions = PartitionSet(damagedIn: files, of: configuration.control.ring)
                inbox.emit(.control(.transfer(.damaged(partitions))))
            }
            effects.emit(.observe(.store(observation)))
        }
    }

    /// Compacts the log, as a server does while no work waits. Here no work can arrive meanwhile, so a limit on the
    /// number of steps interrupts it.
    private func reclaim(endedBy: UInt32) {
        var (stepsLeft, time) = (16, now)
        maintenance.endedBy = endedBy
        maintenance.reclaim(into: &observations) {
            // Steps have to take time, or a busy store would never rest.
            time = time.advanced(by: .milliseconds(1))
            return time
        } while: {
            stepsLeft -= 1
            return stepsLeft > 0
        }
    }
}
