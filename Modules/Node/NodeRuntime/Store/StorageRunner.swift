import Causality
import Coordinator
import LoadControl
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeRequests
import RedisScripts
import ReplicaSync
import Ring
import StateMachines
import Storage
import Synchronization

/// Drives the store. While the disk syncs one batch, the operations of all shards are collected for the next.
///
/// `StoreQueue` and `StorePass` in `NodeRequests` decide what happens to them; this type has the threads. Operations
/// and reads that wait are limited by `StoreAdmission` and ``readLimit``, even if the disk hangs. Tasks are limited by
/// the state machines that start them. For each submission and commit, a shard is notified at most twice, however many
/// operations it has: when they have been prepared, and after the sync.
final class StorageRunner: Sendable {
    /// The maximum number of reads that wait for the disk. Further ones fail with ``StorageFailure/busy``.
    static let readLimit = 4096

    /// Reads the store, on any thread.
    let reader: ObjectReader
    /// The time by which writes are stamped and values expire.
    let time = ClusterTime()
    let disk: DiskTimer = DiskTimer()
    let programs: ProgramThreads
    /// The admission of clients' requests, which follows how busy the threads are.
    let traffic: Traffic?
    private let waitingReads = Atomic(0)
    private let isBuildingKeyTables: Atomic<Bool> = Atomic(false)
    private let writeThread: WriteThread
    private let readThreads: NIOThreadPool
    /// Transfers and comparisons have threads of their own, so that reads of clients never wait behind them.
    private let taskThreads = NIOThreadPool(numberOfThreads: 3)
    private let engine: any StorageEngine
    private let ring: RingConfiguration
    private let membershipFile: MembershipFile
    private let observers: NodeObservers

    /// Creates a runner. From now on, only its ``WriteThread`` may use the store and the node's files.
    init(
        store: ObjectStore, home: NodeHome, engine: any StorageEngine, policy: MaintenancePolicy = MaintenancePolicy(),
        traffic: Traffic? = nil, memory: ProcessMemory? = nil,
        scriptTimeLimit: Duration = RedisInterpreter.standardTimeLimit, observers: NodeObservers
    ) {
        self.traffic = traffic
        reader = store.reader
        self.engine = engine
        ring = home.ring
        var work = StoreQueue(ring: home.ring)
        // Any node can be the proposer for a Redis client of another one.
        let outputs = ProgramOutputs(byteLimit: min(memory?.limit?.bufferBytes ?? .max, 128 << 20))
        let interpreter: ProgramInterpreter = outputs.limiting(RedisInterpreter.limited(to: scriptTimeLimit))
        // The write thread runs only quick scripts, and must not wait for others.
        work.interpreter = outputs.limiting(RedisInterpreter.limited(to: scriptTimeLimit, sharing: ScriptMemory()))
        if let limit = memory?.limit {
            ScriptMemory.shared.limit(to: limit.bufferBytes)
            ScriptMemory.databases.limit(to: ScriptMemory.limitForDatabases(within: limit.byteCount))
        }
        programs = ProgramThreads(
            interpreter, quick: outputs.limiting(RedisInterpreter.quick(within: scriptTimeLimit)), time: time,
            memoryLimit: memory?.limit?.byteCount)
        if let limit = memory?.limit { work.admission.byteLimit = min(work.admission.byteLimit, limit.queueBytes) }
        membershipFile = home.membershipFile
        self.observers = observers
        let writer: StorageWriter = StorageWriter(
            StoreMaintenance(of: store, on: engine, policy: policy, at: Clock.now()), identity: home.identity,
            engine: engine, time: time, memory: memory, observers: observers)
        writeThread = WriteThread(
            writer, queue: work, time: time, disk: disk, traffic: traffic, observers: observers
        ) { [taskThreads, reader, ring] read in
            taskThreads.submit { state in
                guard case .active = state else { return read.completion(.failed) }
                read.completion(read.task.read(from: reader, ring: ring))
            }
        }
        readThreads = NIOThreadPool(numberOfThreads: 4)
        readThreads.start()
        taskThreads.start()
    }

    private var writer: StorageWriter { writeThread.writer }

    /// Submits operations of a shard, which may be told on this thread that they are prepared.
    ///
    /// Returns the operations that were rejected, because the queue is full or the store is closed. They had no effect
    /// and get no callback. All others do.
    func submit(_ operations: [StoreQueue.Operation], from shard: any StoreClient) -> [(CallID, StoreRefusal)] {
        let (refused, beginsToRefuse) = writeThread.submitAndPrepare { queue in
            let wasRefusing = queue.isRefusing
            return (queue.submit(operations, from: shard), queue.isRefusing && !wasRefusing)
        }
        if beginsToRefuse {
            observers.observe(.store(.overloaded(true)))
        }
        if !refused.isEmpty {
            observers.observe(.store(.rejected(operations: refused.count)))
        }
        return refused
    }

    /// Notes how long the report of a commit has waited for an event loop (`CommitPacer`).
    func note(lag nanoseconds: Int64) { writeThread.note(lag: nanoseconds) }

    /// Submits steps of atomic operations, and returns the events for those that were rejected.
    func submit(_ tasks: [RegisterTask], from shard: any RegisterClient) -> [AtomicEvent] {
        let rejected = writeThread.submitAndPrepare { $0.submit(tasks, from: shard) }
        if !rejected.isEmpty {
            observers.observe(.store(.rejected(operations: rejected.count)))
        }
        return rejected
    }

    /// Performs a task after everything that was submitted earlier. It fails if the store is closed.
    func submit(_ task: StorageTask, completion: @escaping @Sendable (StorageAnswer) -> Void) {
        if !enqueue(.task(task, completion)) {
            completion(.failed)
        }
    }

    /// Performs a task of early expiry. If the store is closed, `completion` may not be called.
    func perform(_ task: EarlyExpiry.StoreTask, completion: @escaping @Sendable (EarlyExpiry.Event) -> Void) {
        switch task {
        case .search(let search):
            runOnTaskThread { [self] isOpen in
                guard isOpen else { return }
                let (memory, wall): (MemoryRoom?, UInt64) = (writer.memoryRoom(), time.milliseconds())
                completion(.searched(search.perform(on: reader, in: ring.tokenSpace, memory: memory, at: wall)))
            }
        case .delete(let deletion):
            change { [self] store, _ in
                let outcome: ExpiryDeletion.Outcome = deletion.perform(on: store, at: time.milliseconds())
                submit(.commitOnly) { _ in completion(.deleted(outcome)) }
            }
        }
    }

    /// Runs `body` on a thread for tasks after the next commit. Its argument is `nil` if the store is closed.
    func readAfterCommit(_ body: @escaping @Sendable (ObjectReader?) -> Void) {
        let isTaken = enqueue(.task(.commitOnly) { _ in self.runOnTaskThread { body($0 ? self.reader : nil) } })
        if !isTaken { body(nil) }
    }

    /// Runs `body` on a thread for tasks, which may wait for the disk. Its argument is `false` if the store is closed.
    func runOnTaskThread(_ body: @escaping @Sendable (_ isOpen: Bool) -> Void) {
        taskThreads.submit { state in
            if case .active = state { body(true) } else { body(false) }
        }
    }

    /// Runs `change` on the write thread, after everything that was submitted earlier. If the store is closed, it is
    /// not run.
    func change(_ change: @escaping @Sendable (ObjectStore, IdentityFile) -> Void) {
        _ = enqueue(.change(change))
    }

    /// Reads a key on a thread that may wait for the disk. Fails immediately if too many reads are waiting.
    func read(
        token: UInt64, key: ByteBuffer, completion: @escaping @Sendable (Result<Object?, StorageFailure>) -> Void
    ) {
        guard waitingReads.wrappingAdd(1, ordering: .relaxed).newValue <= Self.readLimit else {
            waitingReads.wrappingSubtract(1, ordering: .relaxed)
            observers.observe(.store(.rejected(operations: 1)))
            return completion(.failure(.busy))
        }
        readThreads.submit { state in
            defer { self.waitingReads.wrappingSubtract(1, ordering: .relaxed) }
            guard case .active = state else { return completion(.failure(.closed)) }
            do throws(StorageFailure) {
                completion(.success(try self.read(token: token, key: key)))
            } catch {
                completion(.failure(error))
            }
        }
    }

    /// Reads a key on this thread, which may wait for the disk.
    func read(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Object? {
        try disk.watch { (_) throws(StorageFailure) in try reader.read(token: token, key: key) }
    }

    /// Writes the membership to the disk, and whether a peer has received this node's current record. `completion` gets
    /// `false` if that failed.
    func persist(_ membership: Membership, isPublished: Bool, completion: @escaping @Sendable (Bool) -> Void) {
        change { _, _ in
            do throws(StorageFailure) {
                try self.membershipFile.replace(with: membership, isPublished: isPublished)
                completion(true)
            } catch {
                self.observers.observe(.notWritten("\(error)"))
                completion(false)
            }
        }
    }

    /// Performs periodic maintenance. Call it once a second.
    func tick() {
        change { _, _ in self.writer.tick() }
        // A table takes memory while it is sorted.
        guard writeFailure == nil, !isBuildingKeyTables.exchange(true, ordering: .relaxed) else { return }
        runOnTaskThread { isOpen in
            if isOpen { self.reader.buildKeyTables(byteLimit: 64 << 20) }
            self.isBuildingKeyTables.store(false, ordering: .relaxed)
        }
    }

    /// Refuses all writes until the next start.
    func stopWriting(because reason: StorageFailure) {
        change { _, _ in self.writer.stopWriting(because: reason) }
    }

    /// Tells the store that all records which it may have lost were restored, as far as other holders have them.
    func endRepair() {
        change { _, _ in self.writer.endRepair() }
    }

    /// Sets the function that is called with damaged files, including those found since the start.
    func whenDamaged(_ body: @escaping @Sendable ([SegmentDamage]) -> Void) {
        change { _, _ in self.writer.whenDamaged(body) }
    }

    /// Why the store takes no writes, or `nil` if it does.
    var writeFailure: StorageFailure? { writer.writeFailure }

    /// The lowest limit on the node's memory in bytes, if it has one.
    var memoryLimit: Int? { writer.memoryLimit }

    /// The number of records and bytes in the store.
    var usage: SpaceUsage { reader.usage(of: 0...UInt64.max) }

    /// The counts and sizes of the engine. They do not wait for the disk.
    var statistics: StorageStatistics { engine.statistics }

    /// The size of the log, or `nil` if the engine has none.
    var diskBytes: Int? { engine is MemoryEngine ? nil : statistics.logBytes }

    /// Returns the room on the disk, unless the engine has none. It may wait for the disk.
    func measureRoom() -> DiskRoom? { (engine as? LogEngine)?.measureRoom() }

    /// Returns whether a file of the log was deleted by another program. It may wait for the disk.
    func lacksSegmentFile() -> Bool { (engine as? LogEngine)?.lacksSegmentFile() == true }

    /// The operations and the number of reads that wait for the disk.
    var backlog: (writes: StoreAdmission, reads: Int) {
        (writeThread.admission, waitingReads.load(ordering: .relaxed))
    }

    /// Finishes pending operations, closes the engine, and stops the threads.
    func close() async {
        guard await writeThread.close() else { return }
        await programs.stop()
        try? await readThreads.shutdownGracefully()
        try? await taskThreads.shutdownGracefully()
    }

    /// Adds work for the write thread. Returns `false` if the store is closed.
    private func enqueue(_ work: StoreQueue.Work) -> Bool {
        writeThread.submit { $0.submit(work) }
    }
}
