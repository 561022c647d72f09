import Causality
import Coordinator
import NIOCore
import NodeCore
import RPC
import Ring
import StateMachines
import Storage
import Synchronization
import Tracing
import WireFormat

// What other threads ask of a shard. Each call switches to its event loop.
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
    func serve(_ request: Request, via interface: ClientInterface, completion: @escaping @Sendable (Response) -> Void) {
        let call = LocalCall(
            request: request, interface: interface, context: tracing == nil ? nil : ServiceContext.current,
            completion: completion)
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
        _ body: @escaping @Sendable (inout ByteBuffer, _ isExtended: Bool) -> Void
    ) {
        eventLoop.execute {
            guard let connection = self.inbound[caller.connection] else { return }
            if connection.reply(kind: kind, requestID: caller.requestID, body) {
                self.unflushed.append(connection)
            }
            self.finishBatch()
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
            self.finishBatch()
            for slot in self.localCallers.ids {
                self.localCallers.remove(slot)?(.failed(.timeout(required: 1, available: 0, outcome: .unknown)))
            }
            self.tracing?.stop()
            self.atomics = AtomicDriver()
            self.timer.cancel()
            self.peers?.close()
            self.peers = nil
        }
    }

    /// Handles the requests from this process as one batch, so that they share the writes to each peer.
    private func serveInbox() {
        inbox.withLock { swap(&$0.calls, &spareCalls) }
        for call in spareCalls {
            guard let slot = localCallers.insert(call.completion) else {
                call.completion(.failed(.busy(retryAfterMilliseconds: 100)))
                continue
            }
            if let context = call.context {
                tracing?.begin(call.request, from: .client(slot.rawValue), in: context)
            }
            let request = call.request.withFixedExpiry(receivedAt: commonTime)
            handle(.request(request, from: .client(slot.rawValue)), via: call.interface)
        }
        spareCalls.removeAll(keepingCapacity: true)
        finishBatchSoon()
    }
}

/// A request from this process: from HTTP, the Redis protocol, or a program that embeds the node.
struct LocalCall: Sendable {
    let request: Request
    let interface: ClientInterface
    let context: ServiceContext?
    let completion: @Sendable (Response) -> Void
}
