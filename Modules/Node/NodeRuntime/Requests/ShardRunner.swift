import Causality
import Coordinator
import LoadControl
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import RPC
import RPCFraming
import ReplicaSync
import RequestTracing
import StateMachines
import Storage
import Synchronization

/// Drives one request shard on an event loop: the inbound connections of that loop, connections to the other nodes, and
/// a timer.
///
/// It collects the events that one turn of the event loop delivers, from all sockets and from the store, and the state
/// machine gets them as a batch. Then the local copies are read, the store gets all operations at once, and each
/// connection with new data is flushed. So the code of each step stays in the processor's caches for all requests.
// Unchecked, because everything except `eventLoop`, `inbox` and `workCount` is only used on that event loop.
// The methods in ShardRunner+AnyThread.swift switch to it first.
final class ShardRunner: @unchecked Sendable {
    /// The number of events from which a batch is handled before the end of its turn, which bounds their memory.
    private static let batchLimit: Int = 128

    let eventLoop: any EventLoop
    let storage: StorageRunner
    let observers: NodeObservers
    /// Passes an event to the control plane.
    let control: @Sendable (ControlEvent) -> Void
    /// `nil` if the node does not trace requests.
    let tracing: ShardTracing?

    var machine: RequestShard
    var effects = Effects<RequestEffect>(capacity: 64)
    var timer = DeadlineTimer()
    /// The time at which the state machine has last run.
    var now = Instant.zero
    var peers: PeerConnections?
    /// The next batch. Not an array, because that would copy each event when it is handled.
    var events = Effects<RequestEvent>(capacity: 64)
    var reads: LocalReads = LocalReads()
    let bundles: ReadBundles = ReadBundles()
    var operations: [StoreQueue.Operation] = []
    var atomics = AtomicDriver()
    /// Reports for the control plane, sent once the operations of the batch are in the store's queue. So any storage
    /// task that the control plane starts because of them runs after these operations.
    var transferCauses: [TransferCause] = []
    var inbound: [UInt32: InboundConnection] = [:]
    private var lastInbound: UInt32 = 0
    var unflushed: [InboundConnection] = []
    let calls: ClientCalls
    var peerEndpoints = PeerEndpoints()
    var idleCallback: (@Sendable () -> Void)?
    /// The requests from this process that wait for the event loop, and whether more are accepted. That can be read on
    /// any thread, because the event loop no longer runs after the node has stopped.
    let inbox = Mutex<(calls: [LocalCall], isOpen: Bool)>(([], true))
    /// The memory of the previous batch, which the inbox gets back.
    var spareCalls: [LocalCall] = []
    /// The number of requests in progress at the end of the last batch.
    let workCount = Atomic(0)

    /// The index of the shard, which is the upper byte of its connection IDs.
    private let index: UInt32
    private var isFinishScheduled: Bool = false
    var isCarryingOut: Bool = false
    private var isInSubmission: Bool = false
    var isStopped: Bool = false
    /// The time of the turn's first event.
    private var batchBegan: Instant?
    /// The answers of other nodes in this batch.
    private var answers: PeerAnswers = PeerAnswers()
    /// Whether the node had too much work at the end of the last batch.
    private(set) var isCongested: Bool = false

    init(
        index: Int, machine: consuming RequestShard, eventLoop: any EventLoop, storage: StorageRunner,
        control: @escaping @Sendable (ControlEvent) -> Void, observers: NodeObservers, tracer: RequestTracer?
    ) {
        self.index = UInt32(index)
        calls = ClientCalls(shard: index, observers: observers, time: storage.time)
        self.machine = machine
        self.eventLoop = eventLoop
        self.storage = storage
        self.control = control
        self.observers = observers
        tracing = tracer.map(ShardTracing.init)
    }

    /// Adds a new connection, and returns its ID.
    func add(_ connection: InboundConnection) -> UInt32 {
        repeat {
            lastInbound = (lastInbound &+ 1) & 0xff_ffff
        } while inbound[index << 24 | lastInbound] != nil
        let id = index << 24 | lastInbound
        inbound[id] = connection
        return id
    }

    /// Flushes a connection at the end of the batch.
    func flushLater(_ connection: InboundConnection) {
        unflushed.append(connection)
    }

    func remove(_ id: UInt32) {
        inbound[id] = nil
    }

    /// Whether a caller on the event loop needs no inbox. A call from inside a completion does need it.
    var takesCallsAtOnce: Bool { !isCarryingOut && !isStopped }

    /// The spans of the shard while it has traced requests.
    var activeTracing: ShardTracing? { tracing?.isActive == true ? tracing : nil }

    /// Adds an event to the batch. The caller has to finish that, now or soon.
    func add(_ event: consuming RequestEvent) {
        events.emit(event)
        noteEvents()
    }

    /// Adds a client's request to the batch. `trace` gets its name before the shard does.
    func add(
        _ request: consuming KeyRequest, via interface: RequestInterface, for recipient: ClientCalls.Recipient,
        at arrival: Instant, trace: (Caller) -> Void = { _ in }
    ) {
        guard let caller = calls.add(request, via: interface, for: recipient, at: arrival) else { return }
        trace(caller)
        add(.request(request.withFixedExpiry(at: storage.time.read(at: arrival)), from: caller))
    }

    /// Notes that the batch may have grown, and handles it if it is full.
    func noteEvents() {
        if batchBegan == nil { batchBegan = Clock.now() }
        if events.count >= Self.batchLimit { handleEvents() }
    }

    /// Ends the batch after the other events of this turn of the event loop.
    ///
    /// The connections of clients begin their requests in tasks of their own, which the first step lets pass. So their
    /// requests share the turn's one write to each peer, and its one submission to the store.
    func finishBatchSoon() {
        guard !isFinishScheduled else { return }
        isFinishScheduled = true
        eventLoop.assumeIsolatedUnsafeUnchecked().execute {
            self.handleEvents()
            self.eventLoop.assumeIsolatedUnsafeUnchecked().execute {
                self.isFinishScheduled = false
                self.finishBatch()
            }
        }
    }

    /// Ends a batch of events: performs its reads, submits its writes, and flushes every connection with new data.
    func finishBatch() {
        handleEvents()
        // If the store rejects an operation, the state machine may emit others, such as hints. This loop ends, because
        // no request repeats an operation that was rejected for the same reason.
        while !reads.isEmpty || !operations.isEmpty || !atomics.tasks.isEmpty || bundles.hasReads {
            while !reads.isEmpty { performReads() }
            if bundles.hasReads {
                sendBundledReads()
                handleEvents()
            }
            if !operations.isEmpty { submitOperations() }
            if !atomics.tasks.isEmpty { submitRegisterTasks() }
            handleEvents()
        }
        sendBundledAnswers()
        if atomics.hasMail { atomics.deliverMail() }
        if !transferCauses.isEmpty {
            for cause in transferCauses {
                control(.transfer(TransferEvent(cause)))
            }
            transferCauses.removeAll(keepingCapacity: true)
        }
        let summary: (workCount: Int, nextDeadline: Instant?) = machine.summary()
        workCount.store(summary.workCount, ordering: .relaxed)
        for connection in unflushed {
            connection.flush()
        }
        unflushed.removeAll(keepingCapacity: true)
        peers?.flush()
        let deadline: Instant? = isStopped ? nil : summary.nextDeadline.orEarlier(tracing?.nextSweep)
        timer.arm(at: deadline, now: now, on: eventLoop) { self.expire() }
        if let began = batchBegan.take() {
            let turn: Turn = .eventLoop(exchange(&answers, with: PeerAnswers()))
            isCongested = storage.traffic?.end(turn, lasting: began.nanoseconds(to: Clock.now())) ?? false
        }
        if let completion = idleCallback, summary.workCount == 0 {
            idleCallback = nil
            completion()
        }
    }

    /// Whether this thread is passing the shard's work to the store, so that reports can still join the batch.
    var isSubmitting: Bool { eventLoop.inEventLoop && isInSubmission }

    /// Runs `body`, which passes work to the store, and returns what that has rejected.
    func submit<Rejection>(_ body: () -> [Rejection]) -> [Rejection] {
        isInSubmission = true
        defer { isInSubmission = false }
        return body()
    }

    private func submitOperations() {
        let batch = operations
        operations = []
        operations.reserveCapacity(batch.count)
        for (call, refusal) in submit({ storage.submit(batch, from: self) }) {
            events.emit(.prepared(call, .refused(refusal)))
        }
    }

    private func expire() {
        timer.cancel()
        // An answer that has arrived is not late.
        handleEvents()
        now = Clock.now()
        machine.expire(at: now, into: &effects)
        handleEvents()
        activeTracing?.sweep(at: now, of: machine)
        finishBatchSoon()
    }
}

extension ShardRunner: StoreClient {}

extension ShardRunner: PeerConnectionsDelegate {
    func peers(_ peers: PeerConnections, received frame: Frame, from peer: NodeID) {
        if frame.kind == .reads, frame.flags.contains(.failure) {
            return observers.observe(.unreadable("\(peer): it has refused several reads in one frame"))
        }
        if frame.kind == .reads, frame.flags.contains(.reply) {
            ReadBundles.unpack(answers: frame.payload) { call in
                answers.count(isCongested: frame.flags.contains(.congestion))
                events.emit(.replicaResponse(call, .same))
            }
            return noteEvents()
        }
        guard frame.flags.contains(.reply), frame.kind == .replica || frame.kind == .consensus else { return }
        if frame.kind == .replica, CallID(rawValue: frame.requestID).holdsUpClient {
            answers.count(isCongested: frame.flags.contains(.congestion))
        }
        var flaw: String?
        add(RequestEvent(answer: frame, flaw: &flaw))
        if let flaw { observers.observe(.unreadable("\(peer): \(flaw)")) }
    }

    func peersReadComplete(_ peers: PeerConnections, from peer: NodeID) {
        finishBatchSoon()
    }

    func peers(_ peers: PeerConnections, reached peer: NodeID) {
        add(.reached(peer))
        finishBatch()
    }

    func peers(_ peers: PeerConnections, lost peer: NodeID, reason: ConnectionCloseReason) {
        add(.lost(peer))
        finishBatch()
    }
}
