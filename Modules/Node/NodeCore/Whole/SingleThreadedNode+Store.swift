public import Causality
import Coordinator
import ReplicaHandoff
import Ring
import StateMachines
public import Storage

/// The store's reports to a ``SingleThreadedNode``, until the node handles them.
// `StoreClient` requires `Sendable`. Unchecked, because a mailbox belongs to one node, which is only used by one thread
// at a time.
final class StoreMailbox: @unchecked Sendable {
    var events: [SingleThreadedNode.InternalEvent] = []
    /// The writes of the current event that got their dots.
    var coordinated: [(object: Object, dot: Dot)] = []
    /// The last deletion of early expiry, which is reported after its commit.
    var deletion: ExpiryDeletion.Outcome = ExpiryDeletion.Outcome()

    /// Receives the reports about one shard's operations.
    final class Port: StoreClient, RegisterClient {
        private let mailbox: StoreMailbox
        private let shard: Int

        init(_ mailbox: StoreMailbox, shard: Int) {
            self.mailbox = mailbox
            self.shard = shard
        }

        func prepared(_ results: [(CallID, PreparedOperation)]) {
            for (call, result) in results {
                // An object without siblings is the report of a replica.
                if case .written(let object, let dot) = result, !object.siblings.isEmpty {
                    mailbox.coordinated.append((object, dot))
                }
                mailbox.events.append(.shard(shard, .prepared(call, result)))
            }
        }

        func handle(_ events: [AtomicEvent]) {
            mailbox.events += events.map { .atomic(shard, $0) }
        }

        func committed(_ calls: [CallID], _ failure: StorageFailure?) {
            for call in calls {
                mailbox.events.append(.shard(shard, .committed(call, failure)))
            }
        }
    }
}

extension SingleThreadedNode {
    /// The writes that this node has applied as their coordinator during the last event.
    public var coordinatedWrites: [(object: Object, dot: Dot)] { mailbox.coordinated }

    /// Whether ``commit(at:into:)`` has something to store or to read.
    public var hasUncommitted: Bool { pass != nil || !queue.isEmpty }

    /// The IDs of the operations that the next commit stores, in order.
    public var uncommittedCalls: [CallID] { pass?.calls ?? [] }

    /// Stores the prepared operations as one batch, and reports the result to the shards and the control plane. Returns
    /// the failure if some of the batch may not have been stored.
    @discardableResult
    public func commit(at now: Instant, into effects: inout Effects<NodeEffect>) -> StorageFailure? {
        readClock(at: now)
        prepareOperations()
        if let began = commitBegan.take() {
            disk.endWork(since: began)
            if !store.isBatchEmpty { disk.noteCommit(of: store.batchByteCount, since: began, at: now) }
        }
        let failure = maintenance.commit(into: &storeObservations)
        // Taken, because a copy that stays behind would make each change copy the arrays.
        if var pass = pass.take() {
            _ = queue.release(pass.admitted)
            for (task, completion) in pass.finish(failure, on: store) {
                completion(task.read(from: store.reader, ring: configuration.control.ring))
            }
            self.pass = prepare(&pass) ? pass : nil
        }
        if pass == nil {
            maintenance.endedBy = endedBy(at: now)
            maintenance.maintainBetweenWrites(at: now, into: &storeObservations)
        }
        maintainIfIdle(at: now, into: &effects)
        readMailbox()
        handleInternalEvents(at: now, into: &effects)
        return failure
    }

    /// Performs the store's maintenance if it is due and no commit is in progress, and reports the store's
    /// observations.
    func maintainIfIdle(at now: Instant, into effects: inout Effects<NodeEffect>) {
        if isMaintenanceDue, pass == nil {
            isMaintenanceDue = false
            maintenance.tick(at: now, into: &storeObservations)
            if queue.isEmpty { reclaim(at: now) }
            // A server commits after each tick.
            if maintenance.keepers.needsCommit { _ = queue.submit(.change { _, _ in }) }
        }
        guard !storeObservations.isEmpty else { return }
        for observation in storeObservations.takeAll() {
            if case .damaged(let files) = observation {
                let partitions = PartitionSet(damagedIn: files, of: configuration.control.ring)
                inbox.emit(.control(.transfer(.damaged(partitions))))
            }
            effects.emit(.observe(.store(observation)))
        }
    }

    /// Compacts the log, as a server does while no work waits. Here no work can arrive meanwhile, so a limit on the
    /// number of steps interrupts it.
    private func reclaim(at now: Instant) {
        var (stepsLeft, time) = (16, now)
        maintenance.endedBy = endedBy(at: now)
        maintenance.reclaim(into: &storeObservations) {
            // Steps have to take time, or a busy store would never rest.
            time = time.advanced(by: .milliseconds(1))
            return time
        } while: {
            stepsLeft -= 1
            return stepsLeft > 0
        }
    }

    func store(_ operation: StoreOperation, _ call: CallID, ofShard index: Int) {
        let operation = StoreQueue.Operation(call: call, operation: operation)
        for (call, refusal) in queue.submit([operation], from: ports[index]) {
            inbox.emit(.shard(index, .prepared(call, .refused(refusal))))
        }
        if !configuration.isAsynchronous { prepareOperations() }
    }

    func store(_ task: RegisterTask, ofShard index: Int) {
        for event in queue.submit([task], from: ports[index]) { inbox.emit(.atomic(index, event)) }
        if !configuration.isAsynchronous { prepareOperations() }
    }

    func submit(_ task: StorageTask, _ ticket: ControlTicket) {
        _ = queue.submit(.task(task) { [mailbox] in mailbox.events.append(.control(.stored(ticket, $0))) })
        if !configuration.isAsynchronous { prepareOperations() }
    }

    /// Prepares the waiting operations. An asynchronous node does not do this while a commit is in progress.
    func prepareOperations() {
        guard !queue.isEmpty, pass == nil || !configuration.isAsynchronous else { return }
        var next = queue.takeAll()
        if let pass = pass.take() { next = pass.followed(by: next) }
        pass = prepare(&next) ? next : nil
        readMailbox()
    }

    private func prepare(_ pass: inout StorePass) -> Bool {
        pass.prepare(on: store, identity, time: commonTime, clock: { now }, limits: configuration.commitLimits)
    }

    private func readMailbox() {
        for event in mailbox.events {
            inbox.emit(event)
        }
        mailbox.events.removeAll(keepingCapacity: true)
    }
}
