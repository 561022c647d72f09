import Causality
import Coordinator
import NIOCore
import NodeControl
import NodeRequests
import RPC
import RPCFraming
import Ring
import RowGroups
import StateMachines
import Storage
import Synchronization
import Tracing

// What other threads ask of a shard. Each call switches to its event loop, except a `serve` from that loop.
extension ShardRunner {
    /// Opens connections to the nodes of the first view, since requests can arrive before there is another one.
    func start(view: ClusterView, dialer: PeerDialer, randomSeed: UInt64, shards: [ShardRunner], control: ControlRunner)
    {
        eventLoop.execute {
            self.atomics.connect(to: shards, control: control)
            self.peers = PeerConnections(with: dialer, on: self.eventLoop, delegate: self, seed: randomSeed)
            self.peerEndpoints.update(from: view, on: self.peers)
        }
    }

    /// Adopts a new view, and then calls `completion`.
    func adopt(_ view: ClusterView, completion: @escaping @Sendable () -> Void) {
        eventLoop.execute {
            self.peerEndpoints.update(from: view, on: self.peers)
            self.add(.viewChanged(view))
            self.finishBatch()
            completion()
        }
    }

    /// Immediately retries the connection to a node, if it is waiting after a failure.
    func reconnect(to node: NodeID) {
        eventLoop.execute { self.peers?.retry(node) }
    }

    /// Serves a request from this process. After the shard has stopped, the response is that no replica is available.
    ///
    /// On the shard's event loop, `completion` may be called before this returns.
    func serve(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        let context: ServiceContext? = tracing == nil ? nil : ServiceContext.current
        let call = LocalCall(
            request: request, interface: interface, context: context, recipient: .completion(completion))
        guard eventLoop.inEventLoop, takesCallsAtOnce else { return post(CollectionOfOne(call)) }
        add(call, at: Clock.now())
        finishBatchSoon()
    }

    /// Does the same for requests that have arrived together.
    func serve(_ series: ArraySlice<TaggedRequest>, via interface: RequestInterface, for caller: any SeriesCaller) {
        guard eventLoop.inEventLoop, takesCallsAtOnce else {
            return post(
                series.map {
                    LocalCall(
                        request: $0.request, interface: interface, context: nil, recipient: .series(caller, tag: $0.tag)
                    )
                })
        }
        let arrival: Instant = Clock.now()
        for index in series.indices {
            add(series[index].request, via: interface, for: .series(caller, tag: series[index].tag), at: arrival)
        }
        finishBatchSoon()
    }

    func prepared(_ results: [(CallID, PreparedOperation)]) {
        if isSubmitting {
            for (call, result) in results { events.emit(.prepared(call, result)) }
            return
        }
        eventLoop.execute {
            for (call, result) in results { self.add(.prepared(call, result)) }
            self.finishBatchSoon()
        }
    }

    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        let posted: Instant = Clock.now()
        eventLoop.execute {
            self.storage.note(lag: posted.nanoseconds(to: Clock.now()))
            for call in calls { self.add(.committed(call, failure)) }
            self.finishBatchSoon()
        }
    }

    /// Makes other nodes choose another coordinator for their writes from now on, and clients another node.
    func beginStop() {
        eventLoop.execute {
            self.machine.isStopping = true
            for connection in self.inbound.values { connection.beginStop() }
        }
    }

    /// Closes the connections from other nodes with a farewell, if the shard has answered all their writes.
    func sayFarewell() {
        eventLoop.execute {
            self.finishBatch()
            guard let farewell = self.machine.farewell(at: Clock.now()) else { return }
            for connection in self.inbound.values { connection.close(with: farewell) }
        }
    }

    /// Calls `completion` as soon as no request is in flight.
    func whenIdle(_ completion: @escaping @Sendable () -> Void) {
        eventLoop.execute {
            self.idleCallback = completion
            self.finishBatch()
        }
    }

    /// Returns the number of requests in progress that can leave a copy or a hint in this node's store.
    func writeCount() -> EventLoopFuture<Int> {
        eventLoop.submit {
            // The store has to have the hints of the requests that are over.
            self.finishBatch()
            return self.machine.writeCount
        }
    }

    /// Sends a response over an inbound connection.
    func answer(
        _ caller: ControlCaller, kind: FrameKind,
        _ body: @escaping @Sendable (inout ByteBuffer) -> Void
    ) {
        eventLoop.execute {
            guard let connection = self.inbound[caller.connection] else { return }
            if connection.reply(kind: kind, requestID: caller.requestID, body) {
                self.unflushed.append(connection)
            }
            self.finishBatch()
        }
    }

    func answer(_ answers: [(answer: GroupAnswer, requestID: UInt64)], over id: UInt32) {
        eventLoop.execute {
            guard let connection = self.inbound[id] else { return }
            for (answer, requestID) in answers where connection.reply(answer, requestID: requestID) {
                self.unflushed.append(connection)
            }
            self.finishBatchSoon()
        }
    }

    /// Rejects a request that came over a connection of this shard, because the control plane could not decode it.
    func refuse(_ frame: Frame, over connection: UInt32, _ error: DecodingFailure) {
        eventLoop.execute {
            self.inbound[connection]?.refuse(frame, error)
            self.finishBatch()
        }
    }

    /// Returns the shard that has an inbound connection.
    static func owner(of connection: UInt32, in shards: [ShardRunner]) -> ShardRunner? {
        let index = Int(connection >> 24)
        return index < shards.count ? shards[index] : nil
    }

    /// Closes the connections to other nodes, and fails the requests of clients that are still in flight.
    func stop() -> EventLoopFuture<Void> {
        // Requests that were accepted earlier are already queued on the event loop, before the following closure.
        inbox.withLock { $0.isOpen = false }
        return eventLoop.submit {
            self.isStopped = true
            self.finishBatch()
            self.calls.abandon()
            self.tracing?.stop()
            self.atomics = AtomicDriver()
            self.timer.cancel()
            self.peers?.close()
            self.peers = nil
        }
    }

    /// Leaves requests for the event loop, or fails them if the shard has stopped.
    private func post(_ calls: some Sequence<LocalCall> & Sendable) {
        let isTaken = inbox.withLock { inbox in
            guard inbox.isOpen else { return false }
            if inbox.calls.isEmpty {
                eventLoop.execute { self.serveInbox() }
            }
            inbox.calls.append(contentsOf: calls)
            return true
        }
        guard !isTaken else { return }
        for call in calls {
            call.recipient.receive(.failed(.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)))
        }
    }

    /// Handles the requests that have waited for the event loop.
    private func serveInbox() {
        inbox.withLock { swap(&$0.calls, &spareCalls) }
        let arrival: Instant = Clock.now()
        for call in spareCalls { add(call, at: arrival) }
        spareCalls.removeAll(keepingCapacity: true)
        finishBatchSoon()
    }

    private func add(_ call: LocalCall, at arrival: Instant) {
        add(call.request, via: call.interface, for: call.recipient, at: arrival) { caller in
            if let context = call.context { tracing?.begin(call.request, from: caller, in: context) }
        }
    }
}

/// A request from this process that waits for the event loop.
struct LocalCall: Sendable {
    let request: KeyRequest
    let interface: RequestInterface
    let context: ServiceContext?
    let recipient: ClientCalls.Recipient
}
