import Causality
import Dispatch
import Glibc
import LoadControl
import NIOPosix
import NodeControl
import NodeGate
import NodeRequests
import ReplicaSync
import StateMachines
import Storage
import Synchronization

/// The thread that commits a store's batches, and the queue of its work.
///
/// While it is idle or pauses (`CommitPacer`), it lends the store out. A thread that submits operations then prepares
/// them itself, as far as it need not wait for the disk, so their copies leave in the same turn of its event loop.
/// Everything else waits in the queue for this thread.
final class WriteThread: Sendable {
    /// Performs the reads that have waited for a commit.
    typealias ReadHandler = @Sendable (StorePass.Read) -> Void

    /// Who may use the store.
    private enum Holder {
        case writeThread
        /// Any thread may borrow it. A batch of `room` bytes fits on the disk.
        case nobody(room: Int)
        case borrower(isAwaited: Bool)
    }

    // Unchecked, because only the thread that has the store uses the pass.
    private struct State: @unchecked Sendable {
        var queue: StoreQueue
        var holder: Holder = .writeThread
        /// The batch that has begun, while no thread works on it.
        var pass: StorePass?
        /// Whether the thread has a job, which ends only when no work is left.
        var isScheduled: Bool = false

        var hasWork: Bool { pass != nil || !queue.isEmpty }

        /// Whether event loops can still prepare all that waits.
        var isLent: Bool {
            switch holder {
            case .writeThread: false
            case .nobody: queue.isEmpty
            case .borrower: true
            }
        }

        /// Returns whether a job must be scheduled, and marks it as scheduled.
        mutating func mustSchedule() -> Bool { hasWork && !exchange(&isScheduled, with: true) }

        mutating func takeWork() -> StorePass {
            let next: StorePass = queue.takeAll()
            guard let pass = pass.take() else { return next }
            return pass.followed(by: next)
        }
    }

    /// The length from which a pause can end halfway, for work that only this thread can do. In nanoseconds.
    private static let longPause: Int64 = 2_000_000

    let writer: StorageWriter
    private let state: Mutex<State>
    /// How long the last report of a commit has waited for its event loop, in nanoseconds.
    private let lag: Atomic<Int64> = Atomic(0)
    /// Signalled by a borrower for which the thread waits.
    private let storeIsBack: DispatchSemaphore = DispatchSemaphore(value: 0)
    private let thread: NIOThreadPool = NIOThreadPool(numberOfThreads: 1)
    private let time: ClusterTime
    private let disk: DiskTimer
    private let traffic: Traffic?
    private let observers: NodeObservers
    private let read: ReadHandler

    init(
        _ writer: StorageWriter, queue: StoreQueue, time: ClusterTime, disk: DiskTimer, traffic: Traffic?,
        observers: NodeObservers, read: @escaping ReadHandler
    ) {
        self.writer = writer
        state = Mutex(State(queue: queue))
        self.time = time
        self.disk = disk
        self.traffic = traffic
        self.observers = observers
        self.read = read
        thread.start()
    }

    /// The operations that are not committed yet.
    var admission: StoreAdmission { state.withLock { $0.queue.admission } }

    // MARK: - Other threads

    func note(lag nanoseconds: Int64) { lag.store(nanoseconds, ordering: .relaxed) }

    /// Lets `add` put work into the queue, and has that stored.
    func submit<Result: Sendable>(_ add: (inout StoreQueue) -> Result) -> Result {
        let (result, mustSchedule) = state.withLock { (add(&$0.queue), $0.mustSchedule()) }
        if mustSchedule { schedule() }
        return result
    }

    /// Does the same, but first prepares the queue's operations on this thread if the store can be borrowed.
    func submitAndPrepare<Result: Sendable>(_ add: (inout StoreQueue) -> Result) -> Result {
        var loan: (pass: StorePass, room: Int)?
        let (result, mustSchedule) = state.withLock { state in
            let result: Result = add(&state.queue)
            guard case .nobody(let room) = state.holder, !state.queue.isEmpty else {
                return (result, state.mustSchedule())
            }
            state.holder = .borrower(isAwaited: false)
            loan = (state.takeWork(), room)
            return (result, false)
        }
        if let (pass, room) = loan.take() { prepareAndLend(pass, room: room) } else if mustSchedule { schedule() }
        return result
    }

    /// Stores what waits, closes the engine, and stops the thread. Returns `false` if it was closed before.
    func close() async -> Bool {
        guard state.withLock({ !exchange(&$0.queue.isClosed, with: true) }) else { return false }
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            thread.submit { _ in
                self.drain {}
                self.writer.close()
                done.resume()
            }
        }
        try? await thread.shutdownGracefully()
        return true
    }

    private func schedule() {
        thread.submit { state in
            if case .active = state { self.disk.watch { self.drain(endStep: $0) } }
        }
    }

    /// Prepares a pass without waiting for the disk, and gives up the store. If work is left, only the write thread may
    /// go on.
    private func prepareAndLend(_ pass: consuming StorePass, room: Int) {
        let isPrepared: Bool = pass.prepareWithoutWaiting(
            on: writer.store, room: room, time: time.read(), clock: Clock.now)
        var begun: StorePass? = consume pass
        let (isAwaited, mustSchedule) = state.withLock { state in
            let isAwaited: Bool = if case .borrower(true) = state.holder { true } else { false }
            state.holder = isPrepared && !isAwaited ? .nobody(room: room) : .writeThread
            state.pass = begun.take()
            return (isAwaited, state.mustSchedule())
        }
        if isAwaited { storeIsBack.signal() }
        if mustSchedule { schedule() }
    }

    // MARK: - The write thread

    /// Performs all pending work, including what is added in the meantime.
    private func drain(endStep: () -> Void) {
        repeat {
            while let pass = takeWork() {
                let nextCommit: Instant = store(pass, endStep: endStep)
                writer.maintainBetweenWrites()
                pause(until: nextCommit)
            }
            // Reclaims space until there is new work or the store is closed.
            writer.idle {
                endStep()
                return state.withLock { $0.hasWork || $0.queue.isClosed }
            }
        } while !lendIfIdle()
    }

    /// Takes the store back, and returns all work that waits.
    private func takeWork() -> StorePass? {
        var pass: StorePass?
        let isBorrowed: Bool = state.withLock { state in
            state.isScheduled = true
            if case .borrower = state.holder {
                state.holder = .borrower(isAwaited: true)
                return true
            }
            state.holder = .writeThread
            if state.hasWork { pass = state.takeWork() }
            return false
        }
        guard isBorrowed else { return pass }
        storeIsBack.wait()
        return takeWork()
    }

    /// Commits a pass, and returns the time before which the next commit should not begin.
    private func store(_ pass: consuming StorePass, endStep: () -> Void) -> Instant {
        var nextCommit: Instant = .zero
        while case let began = Clock.now(),
            pass.prepare(on: writer.store, writer.identity, time: time.read(), clock: Clock.now)
        {
            let (prepared, byteCount): (Instant, Int) = (Clock.now(), writer.store.batchByteCount)
            traffic?.end(.store, lasting: began.nanoseconds(to: prepared))
            let hasBatch: Bool = !writer.store.isBatchEmpty
            let failure: StorageFailure? = writer.commitAndMeasure()
            if hasBatch { disk.noteCommit(of: byteCount, since: prepared) }
            endStep()
            traffic?.end(.disk(byteCount: byteCount), lasting: prepared.nanoseconds(to: Clock.now()))
            let (admitted, count): ((operations: Int, bytes: Int), Int) = (pass.admitted, pass.countIfQuick)
            if state.withLock({ $0.queue.release(admitted) }) { observers.observe(.store(.overloaded(false))) }
            for waiting in pass.finish(failure, on: writer.store) { read(waiting) }
            guard admitted.operations > 0, writer.store.syncsEachCommit else { continue }
            nextCommit = writer.pacer.nextCommit(afterOneOf: count, begunAt: began, lag: lag.load(ordering: .relaxed))
        }
        return nextCommit
    }

    /// Lets more operations join the next batch, until it has one that an event loop could not prepare.
    private func pause(until end: Instant) {
        guard Clock.now() < end, case let room = writer.store.allocatedRoom, room > 0 else { return }
        var pass: StorePass?
        state.withLock { pass = $0.takeWork() }
        if let pass = pass.take() { prepareAndLend(pass, room: room) }
        // It looks again halfway, because the timeout of a semaphore follows the wall clock, which can jump.
        for parts in Clock.now().nanoseconds(to: end) < Self.longPause ? [1] : [2, 1] as [Int64] {
            guard state.withLock({ $0.isLent }), case let rest = Clock.now().nanoseconds(to: end), rest > 0 else {
                return
            }
            usleep(UInt32(rest / parts / 1000))
        }
    }

    /// Ends the job and returns `true`, unless work waits.
    private func lendIfIdle() -> Bool {
        let room: Int = writer.store.allocatedRoom
        return state.withLock { state in
            guard !state.hasWork else { return false }
            (state.holder, state.isScheduled) = (room > 0 ? .nobody(room: room) : .writeThread, false)
            return true
        }
    }
}
