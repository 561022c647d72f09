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
            self.handle(.viewChanged(view))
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
        if eventLoop.inEventLoop, takesCallsAtOnce {
            passToShard(request, via: interface, in: context, completion: completion)
            return finishBatchSoon()
        }
        let call = LocalCall(request: request, interface: interface, context: context, completion: completion)
        let isTaken = inbox.withLock { inbox in
            guard inbox.isOpen else { return false }
            if inbox.calls.isEmpty {
                eventLoop.execute { self.serveInbox() }
            }
            inbox.calls.append(call)
            return true
        }
        if !isTaken {
            completion(.failed(.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)))
        }
    }

    func prepared(_ results: [(CallID, PreparedOperation)]) {
        eventLoop.execute {
            self.now = Clock.now()
            for (call, result) in results {
                self.handleNow(.prepared(call, result))
            }
            self.finishBatchSoon()
        }
    }

    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        eventLoop.execute {
            self.now = Clock.now()
            for call in calls {
                self.handleNow(.committed(call, failure))
            }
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

    /// Closes the connections to other nodes, and fails the requests from this process that are still in flight.
    func stop() -> EventLoopFuture<Void> {
        // Requests that were accepted earlier are already queued on the event loop, before the following closure.
        inbox.withLock { $0.isOpen = false }
        return eventLoop.submit {
            self.isStopped = true
            self.finishBatch()
            for slot in self.localCallers.ids {
                self.localCallers.remove(slot)?.completion(
                    .failed(.timeout(required: 1, available: 0, outcome: .unknown)))
            }
            self.tracing?.stop()
            self.atomics = AtomicDriver()
            self.timer.cancel()
            self.peers?.close()
            self.peers = nil
        }
    }

    /// Handles the requests that have waited for the event loop.
    private func serveInbox() {
        inbox.withLock { swap(&$0.calls, &spareCalls) }
        for call in spareCalls {
            passToShard(call.request, via: call.interface, in: call.context, completion: call.completion)
        }
        spareCalls.removeAll(keepingCapacity: true)
        finishBatchSoon()
    }

    private func passToShard(
        _ request: KeyRequest, via interface: RequestInterface, in context: ServiceContext?,
        completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        guard let slot = localCallers.insert(LocalCaller(completion: completion)) else {
            return completion(.failed(.busy(retryAfterMilliseconds: 100)))
        }
        if let context { tracing?.begin(request, from: .client(slot.rawValue), in: context) }
        handle(request.withFixedExpiry(at: commonTime), from: .client(slot.rawValue), via: interface, at: Clock.now())
    }
}

/// The caller of a request from this process. A generic table would wrap a bare closure in another one.
struct LocalCaller {
    let completion: @Sendable (KeyResponse) -> Void
}

/// A request from this process that waits for the event loop.
struct LocalCall: Sendable {
    let request: KeyRequest
    let interface: RequestInterface
    let context: ServiceContext?
    let completion: @Sendable (KeyResponse) -> Void
}
