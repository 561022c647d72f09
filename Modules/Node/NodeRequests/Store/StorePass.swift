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
package struct StorePass {
    /// The limits of a batch.
    package struct Limits: Sendable {
        /// The maximum number of operations.
        package var operations = 4096
        /// The size in bytes from which a batch gets no further operations.
        package var bytes = 16 << 20

        /// Creates the limits that production uses.
        package init() {}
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
        pass.work += other.work
        pass.rejectedHints.merge(other.rejectedHints) { $1 }
        pass.isLast = false
        return pass
    }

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
        func isFull(_ count: Int) -> Bool {
            count >= limits.operations || store.batchByteCount >= min(limits.bytes, store.batchByteLimit)
                || store.deletedPageBytes >= limits.bytes
        }
        while !isFull(count) {
            if let (rest, shard) = operations {
                let left: ArraySlice<StoreQueue.Operation> = prepare(
                    rest, of: shard, on: store, time: time, clock: clock, isFull: isFull)
                operations = left.isEmpty ? nil : (left, shard)
            } else if let (rest, shard) = registers {
                let left: ArraySlice<RegisterTask> = perform(
                    rest, of: shard, on: store, time: time, clock: clock, isFull: isFull)
                registers = left.isEmpty ? nil : (left, shard)
            } else if var writing = task {
                while !isFull(count), !writing.rest.isEmpty {
                    if let tokens = writing.rest.indices.prefetchGroup({ writing.rest[$0].objectToken }) {
                        store.prefetch(tokens)
                    }
                    if case .refused = store.prepare(writing.rest.removeFirst(), wall: time.wall) {
                        writing.isDone = false
                    }
                    count += 1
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

    private mutating func prepare(
        _ operations: ArraySlice<StoreQueue.Operation>, of shard: any StoreClient, on store: ObjectStore,
        time: CommonTime, clock: () -> Instant,
        isFull: (Int) -> Bool
    ) -> ArraySlice<StoreQueue.Operation> {
        var next: Int = operations.startIndex
        var prepared: [(CallID, PreparedOperation)] = []
        var calls: [CallID] = []
        calls.reserveCapacity(operations.count)
        while !isFull(count), next < operations.endIndex {
            if let tokens = (next..<operations.endIndex).prefetchGroup({ operations[$0].objectToken }) {
                store.prefetch(tokens)
            }
            let call: CallID = operations[next].call
            let result: PreparedOperation =
                isLate(for: operations[next].latest, clock)
                ? .refused(.tooLate)
                : store.prepare(operations[next].operation.withFixedExpiry(at: time), wall: time.wall)
            if !result.isAccepted {
                prepared.reserveCapacity(operations.count)
                prepared.append((call, result))
            }
            // The commit is reported for a refused operation too, where it only means that the batch has ended.
            calls.append(call)
            count += 1
            admitted.operations += 1
            admitted.bytes += operations[next].byteCount
            next += 1
        }
        if !prepared.isEmpty {
            shard.prepared(prepared)
        }
        stored.append((shard, calls))
        return operations[next...]
    }

    private mutating func perform(
        _ tasks: ArraySlice<RegisterTask>, of shard: any RegisterClient, on store: ObjectStore, time: CommonTime,
        clock: () -> Instant, isFull: (Int) -> Bool
    ) -> ArraySlice<RegisterTask> {
        var (rest, events, calls) = (tasks, [AtomicEvent](), [CallID]())
        while !isFull(count), let task = rest.popFirst() {
            let result = task.perform(on: store, time: time, now: clock(), interpreter: interpreter)
            events.append(.performed(task.call, result))
            if case .success = result { calls.append(task.call) }
            count += 1
            admitted.operations += 1
            admitted.bytes += task.byteCount
        }
        shard.handle(events)
        voted.append((shard, calls))
        return rest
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
            count = 0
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
    fileprivate func withFixedExpiry(at time: CommonTime) -> StoreOperation {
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
