import Causality
import Coordinator
import PlantedBugs
import ReplicaSync
import StateMachines
import Storage

/// Stores the content of a ``StoreQueue`` in batches, so that one commit takes a limited amount of memory and time.
///
/// ```
/// while pass.prepare(…) {       // prepares the next batch, and reports the results
///     let failure = commit()    // by the caller; waits for the disk
///     release(pass.admitted)    // makes room in the queue
///     pass.finish(failure, …)   // reports the commit
/// }
/// ```
/// If a commit fails, the next batch is prepared with what the store contains then. The last batch may be empty,
/// because a commit also writes what earlier ones left over.
///
/// An event loop can begin the batch, with ``prepareWithoutWaiting(on:room:time:clock:limits:)``.
package struct StorePass {
    /// The limits of a batch.
    package struct Limits: Sendable {
        /// The maximum number of operations.
        package var operations = 4096
        /// The size in bytes from which a batch gets no further operations.
        package var bytes = 16 << 20

        /// Creates the limits that production uses.
        package init() {}

        fileprivate func areReached(by count: Int, in store: ObjectStore) -> Bool {
            count >= operations || store.batchByteCount >= min(bytes, store.batchByteLimit)
                || store.deletedPageBytes >= bytes
        }
    }

    /// A task that only reads, with its callback.
    package typealias Read = (task: StorageTask, completion: @Sendable (StorageAnswer) -> Void)

    /// A task that writes, with the operations that are still to be prepared.
    private struct Writing {
        var rest: ArraySlice<StoreOperation>
        var isDone = true
        let promisesDisk: Bool
        let completion: @Sendable (StorageAnswer) -> Void
    }

    private var work: ArraySlice<StoreQueue.Entry>
    private var rejectedHints: [StoreQueue.RejectedHint: any StoreClient]
    private var operations: (rest: ArraySlice<StoreQueue.Operation>, shard: any StoreClient)?
    private var task: Writing?
    private let interpreter: ProgramInterpreter?
    private var registers: (rest: ArraySlice<RegisterTask>, shard: any RegisterClient)?

    // The current batch:
    private var count = 0
    /// Whether it has work that an event loop could not prepare.
    private var hasSlowWork: Bool = false
    private var reads: [Read] = []
    /// The reads whose answers hold only if the batch is synced.
    private var readsAfterSync: [Read] = []
    /// The batch's part of the queue's limits. Pass it to ``StoreQueue/release(_:)`` after the commit.
    package private(set) var admitted = (operations: 0, bytes: 0)
    private var stored: [(shard: any StoreClient, calls: [CallID])] = []
    private var voted: [(shard: any RegisterClient, calls: [CallID])] = []
    private var written: [(isDone: Bool, completion: @Sendable (StorageAnswer) -> Void)] = []
    /// Whether the last batch was prepared.
    private var isLast = false

    init(
        _ work: [StoreQueue.Entry], rejectedHints: [StoreQueue.RejectedHint: any StoreClient],
        interpreter: ProgramInterpreter?
    ) {
        self.interpreter = interpreter
        self.work = work[...]
        self.rejectedHints = rejectedHints
    }

    /// Returns this pass with the work of another one after its own. The work may join the current batch.
    package consuming func followed(by other: StorePass) -> StorePass {
        var pass = self
        if pass.work.isEmpty { pass.work = other.work } else { pass.work += other.work }
        pass.rejectedHints.merge(other.rejectedHints) { $1 }
        pass.isLast = false
        return pass
    }

    /// The number of operations and steps in the batch, or 0 unless event loops could have prepared all of them.
    package var countIfQuick: Int { hasSlowWork ? 0 : count }

    /// The IDs of the batch's operations, in order.
    package var calls: [CallID] { stored.flatMap(\.calls) }

    /// Prepares the next batch, and reports the results to the shards. Returns `false` if there is no further batch.
    ///
    /// - Parameters:
    ///   - time: The cluster's time, which may be wrong.
    ///   - clock: Returns the node's time. Writes that should have been prepared earlier are rejected. A batch can take
    ///     long, because the store may have to read earlier values, so each write is checked.
    package mutating func prepare(
        on store: ObjectStore, _ identity: IdentityFile, time: CommonTime, clock: () -> Instant,
        limits: Limits = Limits()
    ) -> Bool {
        guard !isLast else { return false }
        let rejected = rejectedHints.sorted {
            ($0.key.recipient, $0.key.partition) < ($1.key.recipient, $1.key.partition)
        }
        for (hint, shard) in rejected {
            let dirtyPartition = store.markDirty(hint.partition, for: hint.recipient)
            shard.prepared([(.ignored, .partitionDirtied(dirtyPartition))])
        }
        rejectedHints = [:]
        func isFull(_ count: Int) -> Bool { limits.areReached(by: count, in: store) }
        while !isFull(count) {
            if operations != nil {
                prepareOperations(on: store, mayWait: true, time: time, clock: clock, limits: limits)
            } else if registers != nil {
                performSteps(on: store, mayWait: true, time: time, clock: clock, limits: limits)
            } else if var writing = task {
                while !isFull(count), !writing.rest.isEmpty {
                    if let tokens = writing.rest.indices.prefetchGroup({ writing.rest[$0].objectToken }) {
                        store.prefetch(tokens)
                    }
                    if case .refused = store.prepare(writing.rest.removeFirst(), wall: time.wall) {
                        writing.isDone = false
                    }
                    (count, hasSlowWork) = (count + 1, true)
                }
                task = writing
                if writing.promisesDisk { store.requestSync() }
                guard writing.rest.isEmpty else { break }
                written.append((writing.isDone, writing.completion))
                task = nil
            } else if let next = work.popFirst() {
                begin(next, on: store, identity)
            } else {
                isLast = true
                break
            }
        }
        return true
    }

    /// Prepares small operations and atomic steps of plain keys, in their order, and reports the results. Returns
    /// `false` if it has stopped at other work, at a copy that is not cached, or at the end of `room`
    /// (``ObjectStore/allocatedRoom``).
    package mutating func prepareWithoutWaiting(
        on store: ObjectStore, room: Int, time: CommonTime, clock: () -> Instant, limits: Limits = Limits()
    ) -> Bool {
        guard rejectedHints.isEmpty, task == nil else { return false }
        store.roomWithoutWaiting = room
        defer { store.roomWithoutWaiting = nil }
        while operations == nil, registers == nil {
            switch work.first {
            case .work(.operations(let next, let shard)):
                operations = (next[...], shard)
                prepareOperations(on: store, mayWait: false, time: time, clock: clock, limits: limits)
            case .registers(let next, let shard):
                registers = (next[...], shard)
                performSteps(on: store, mayWait: false, time: time, clock: clock, limits: limits)
            case .work:
                return false
            case nil:
                // The operations are freed while they are in the processor's caches.
                work = []
                return true
            }
            work.removeFirst()
        }
        hasSlowWork = true
        return false
    }

    private mutating func begin(_ work: StoreQueue.Entry, on store: ObjectStore, _ identity: IdentityFile) {
        switch work {
        case .registers(let tasks, let shard):
            registers = (tasks[...], shard)
        case .work(.operations(let operations, let shard)):
            self.operations = (operations[...], shard)
        case .work(.task(let task, let completion)):
            if let operations = task.operations(in: store.tokenSpace) {
                self.task = Writing(rest: operations[...], promisesDisk: task.promisesDisk, completion: completion)
            } else if task.promisesDisk, store.requestSync() {
                readsAfterSync.append((task, completion))
            } else {
                reads.append((task, completion))
            }
        case .work(.change(let change)):
            change(store, identity)
        }
    }

    /// Prepares the rest of ``operations`` until the batch is full, or until it would wait and may not.
    private mutating func prepareOperations(
        on store: ObjectStore, mayWait: Bool, time: CommonTime, clock: () -> Instant, limits: Limits
    ) {
        guard let (rest, shard) = operations.take() else { return }
        var next: Int = rest.startIndex
        var prepared: [(CallID, PreparedOperation)] = []
        if stored.last?.shard !== shard { stored.append((shard, [])) }
        while next < rest.endIndex, mayWait || rest[next].isQuick, !limits.areReached(by: count, in: store) {
            if let tokens = (next..<rest.endIndex).prefetchGroup({ rest[$0].objectToken }) { store.prefetch(tokens) }
            let call: CallID = rest[next].call
            let result: PreparedOperation =
                isLate(for: rest[next].latest, clock)
                ? .refused(.tooLate)
                : store.prepare(rest[next].operation.withFixedExpiry(at: time), wall: time.wall)
            if !result.isAccepted {
                if !mayWait, case .refused(.storage) = result { break }
                prepared.reserveCapacity(rest.count)
                prepared.append((call, result))
            }
            // The commit is reported for a refused operation too, where it only means that the batch has ended.
            stored[stored.count - 1].calls.append(call)
            countOne(of: rest[next].byteCount, isQuick: rest[next].isQuick)
            next += 1
        }
        if !prepared.isEmpty { shard.prepared(prepared) }
        if next < rest.endIndex { operations = (rest[next...], shard) }
    }

    /// Does the same for ``registers``.
    private mutating func performSteps(
        on store: ObjectStore, mayWait: Bool, time: CommonTime, clock: () -> Instant, limits: Limits
    ) {
        guard case (var rest, let shard)? = registers.take() else { return }
        var events: [AtomicEvent] = []
        events.reserveCapacity(rest.count)
        if voted.last?.shard !== shard { voted.append((shard, [])) }
        while let task = rest.first, case let isQuick = task.isQuick, mayWait || isQuick,
            !limits.areReached(by: count, in: store)
        {
            let result: RegisterTask.Result = task.perform(
                on: store, time: time, now: clock(), interpreter: interpreter)
            if !mayWait, case .failure(.storage) = result { break }
            if case .success = result { voted[voted.count - 1].calls.append(task.call) }
            events.append(.performed(task.call, result))
            countOne(of: task.byteCount, isQuick: isQuick)
            rest.removeFirst()
        }
        if !events.isEmpty { shard.handle(events) }
        if !rest.isEmpty { registers = (rest, shard) }
    }

    private mutating func countOne(of byteCount: Int, isQuick: Bool) {
        count += 1
        if !isQuick { hasSlowWork = true }
        admitted.operations += 1
        admitted.bytes += byteCount
    }

    private func isLate(for latest: Instant, _ clock: () -> Instant) -> Bool {
        if PlantedBug.lateWritesAreApplied.isPlanted { return false }
        return latest != .distantFuture && latest < clock()
    }

    /// Reports the batch's commit, and begins the next batch. Returns the reads that were submitted before the commit;
    /// the caller may now perform them on any thread.
    package mutating func finish(_ failure: StorageFailure?, on store: ObjectStore) -> [Read] {
        for (shard, calls) in stored {
            shard.committed(calls, failure)
        }
        for (shard, calls) in voted {
            shard.handle(calls.map { .committed($0, failure) })
        }
        if failure != nil, let shard = stored.first?.shard {
            let dirtyPartitions = store.takePartitionsOfLostHints()
            if !dirtyPartitions.isEmpty {
                shard.prepared(dirtyPartitions.map { (.ignored, .partitionDirtied($0)) })
            }
        }
        for (isDone, completion) in written {
            if PlantedBug.failedDeliveryIsConfirmed.isPlanted {
                completion(.done)
                continue
            }
            completion(isDone && failure == nil ? .done : .failed)
        }
        if failure == nil {
            reads += readsAfterSync
        } else {
            task?.isDone = false
            for read in readsAfterSync { read.completion(.failed) }
        }
        defer {
            (count, hasSlowWork) = (0, false)
            stored = []
            voted = []
            written = []
            reads = []
            readsAfterSync = []
            admitted = (0, 0)
        }
        return reads
    }
}

extension StoreOperation {
    /// Returns the operation with a time to live that counts from the latest time that may be right.
    @inline(__always)
    fileprivate consuming func withFixedExpiry(at time: CommonTime) -> StoreOperation {
        guard case .disputed(let milliseconds) = time.agreement, case .write(var write) = self,
            case .after = write.expiry
        else { return self }
        write.expiry = .at(milliseconds: write.expiry.time(from: time.wall + milliseconds))
        return .write(write)
    }
}

extension PreparedOperation {
    fileprivate var isAccepted: Bool { if case .accepted = self { true } else { false } }
}
