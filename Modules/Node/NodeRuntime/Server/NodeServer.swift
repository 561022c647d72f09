import Causality
import ConnectionAdmission
import Coordinator
import GossipNetwork
import LoadControl
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeMetrics
import NodeSecurity
import PosixDisk
import RPC
import RequestTracing
import Ring
import StateMachines
import Storage
import Synchronization

/// A running node, with its storage, gossip, and the listener for peers and clients. HTTP is not included.
///
/// ```swift
/// let server = try await NodeServer.start(ServerConfiguration(), logger: logger)
/// await server.whenServing()
/// server.service.perform(.get(GetRequest(key: ByteBuffer(string: "greeting"))), via: .embedded) { print($0) }
/// await server.stop()
/// ```
package final class NodeServer: Sendable {
    /// The version of this software.
    package static let version = Release.version

    /// The node's API for HTTP and embedding programs.
    package var service: any NodeService { gatedService }
    /// The name of the node.
    package let name: String
    /// The endpoint at which peers and clients reach the node.
    package let endpoint: Endpoint
    /// The event loops that the node runs on.
    package let group: MultiThreadedEventLoopGroup

    /// The limit on connected clients, shared by all listeners of the node, including that of HTTP.
    package let clients: ConnectionBudget

    /// The subscribers to the observations of the node. Other servers of the process add their own observations.
    package let observers: NodeObservers

    /// The tracer for other servers of the process to share, or `nil` if the node does not trace requests.
    package var tracer: RequestTracer? { shards.first?.tracing?.tracer }

    /// The entrance for the operations of clients, at all interfaces.
    package let gate: Gate

    let server: LocalNodeService
    private let security: NodeGuard?
    private let gatedService: GatedService
    private let directReader: DirectReader
    private let listener: RPCListener
    private let datagrams: GossipSocket
    private let shards: [ShardRunner]
    private let control: ControlRunner
    private let storage: StorageRunner
    /// Released when the node has stopped, so that another one can use the directory.
    private let directory: Mutex<DataDirectory?>
    /// The tasks that watch the seeds and the advertised name.
    private let watches: [Task<Void, Never>]
    private let lifecycle = Mutex(Lifecycle())

    private struct Lifecycle {
        enum Phase {
            case running, stopping, stopped
        }

        var phase = Phase.running
        /// The callers that wait until the node has stopped.
        var waiting: [CheckedContinuation<Void, Never>] = []
    }

    init(
        service: LocalNodeService, gate: Gate, security: NodeGuard?, name: String, endpoint: Endpoint,
        group: MultiThreadedEventLoopGroup,
        listener: RPCListener, clients: ConnectionBudget, datagrams: GossipSocket, shards: [ShardRunner],
        control: ControlRunner, storage: StorageRunner, directory: DataDirectory, observers: NodeObservers,
        directReader: DirectReader, watches: [Task<Void, Never>]
    ) {
        server = service
        self.gate = gate
        self.security = security
        gatedService = GatedService(gate)
        self.directReader = directReader
        self.name = name
        self.endpoint = endpoint
        self.group = group
        self.listener = listener
        self.clients = clients
        self.datagrams = datagrams
        self.shards = shards
        self.control = control
        self.storage = storage
        self.directory = Mutex(directory)
        self.observers = observers
        self.watches = watches
    }

    /// Returns when the node serves its share of the data, or has stopped. A joining node first has to receive that
    /// data.
    package func whenServing() async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            whenServing { done.resume() }
        }
    }

    /// Calls `completion` when the node serves its share of the data, or has stopped. If it is already stopping, this
    /// happens before the method returns.
    package func whenServing(_ completion: @escaping @Sendable () -> Void) {
        let isRunning = lifecycle.withLock { lifecycle in
            guard lifecycle.phase == .running else { return false }
            // `ControlRunner.stop()` runs later on the same event loop, and calls all pending completions.
            control.whenServing(completion)
            return true
        }
        if !isRunning {
            completion()
        }
    }

    /// Returns the copy for a get of the embedding program if it is known without an event loop, and otherwise `nil`:
    /// then serve the request. This needs a cluster of one, and a copy that is in memory. The copy of an
    /// absent key is empty.
    package func readDirectly(_ admitted: AdmittedRequest) -> Object? {
        guard case .get(let request) = admitted.request else { return nil }
        return directReader.object(for: request)
    }

    /// Sets what ends the process of this node when an operator stops it after it has left the cluster. Without this,
    /// such requests are rejected.
    package func onStopRequest(_ stop: @escaping @Sendable () -> Void) {
        server.stopAction.withLock { $0 = stop }
    }

    /// Reads the secret and the certificates again now, and not within a second. Returns whether the node has any.
    package func reloadCredentials() -> Bool {
        security?.reload()
        return security != nil
    }

    /// Returns the common wall-clock time of the members, by which values expire, in milliseconds since 1970.
    package func clusterTime() -> UInt64 {
        storage.time.milliseconds()
    }

    /// The number of keys that the node has deleted before their expiry, to make room.
    package var expiredEarly: UInt64 { control.expiredEarly.load(ordering: .relaxed) }

    /// Returns the number of members in the ring.
    package func memberCount() async -> Int {
        await withCheckedContinuation { (done: CheckedContinuation<Int, Never>) in
            server.memberCount { done.resume(returning: $0) }
        }
    }

    /// Returns whether a node that does not serve will stay so unless an operator acts. Do not call it once the node
    /// stops.
    package func awaitsOperator() async -> Bool {
        let answer = control.eventLoop.submit { [control] in
            control.machine.awaitsOperator || control.storage.writeFailure != nil
        }
        return (try? await answer.get()) ?? false
    }

    /// Returns the current metrics, without asking other nodes. After the node has stopped, it has no gauges.
    package func metrics() async -> MetricsSnapshot {
        await MetricsCollector(service: server, clients: clients, security: security).snapshot()
    }

    /// Stops the node: closes its port, waits up to `grace` for the requests in flight, closes the storage, and
    /// releases the data directory. It rejects new requests in the last fifth of that time, and responses get up to a
    /// second more to leave. If the cluster has an archive, the node first waits for a point within that time. It
    /// remains a member of its cluster. If it is already stopping, this waits until it has stopped.
    package func stop(grace: Duration = .seconds(5)) async {
        await stop(grace: grace, refusingFor: grace / 5)
    }

    /// Stops the node, and rejects new requests for this last part of `grace`.
    package func stop(grace: Duration, refusingFor lastPart: Duration) async {
        let isFirst = lifecycle.withLock { lifecycle in
            guard lifecycle.phase == .running else { return false }
            lifecycle.phase = .stopping
            return true
        }
        guard isFirst else { return await whenStopped() }
        await drainRequests(grace: grace, refusingFor: lastPart)
        await partFromPeers(grace: grace)
        await releaseResources()
        let waiting = lifecycle.withLock { lifecycle in
            lifecycle.phase = .stopped
            defer { lifecycle.waiting = [] }
            return lifecycle.waiting
        }
        for waiter in waiting {
            waiter.resume()
        }
    }

    /// Takes no more connections, waits for the requests in flight, refuses further ones, and waits for the rest.
    private func drainRequests(grace: Duration, refusingFor lastPart: Duration) async {
        watches.forEach { $0.cancel() }
        let deadline: Instant = Clock.now().advanced(by: grace - lastPart)
        await LastPoint.make(at: server, within: (grace - lastPart) * 7 / 8)
        // Before the rest, or it would take the refusals of this node for unreadable parts.
        await server.archive?.stop()
        for shard in shards { shard.beginStop() }
        server.endQueries()
        await listener.close()
        await waitForWaitingRequests(until: deadline)
        await waitForRequests(Clock.now().duration(to: deadline))
        // Not earlier: clients pay for a refusal from their retry budget, which would not last for the grace period.
        gate.close()
        // A client whose requests overlap has not fallen idle, and its newest ones have only just begun.
        await waitForRequests(lastPart)
        await server.keepFinalState()
    }

    /// Ends gossip and background work, says farewell on each connection, and closes it.
    private func partFromPeers(grace: Duration) async {
        await server.groups.stop()
        await security?.stop()
        await datagrams.close()
        await control.stop()
        for shard in shards { shard.sayFarewell() }
        await listener.closeWithConnections(grace: min(grace, .seconds(1)))
        for shard in shards {
            try? await shard.stop().get()
        }
    }

    /// Closes the store, ends the threads, and unlocks the data directory.
    private func releaseResources() async {
        await storage.close()
        control.metrics.forward(nil)
        for watch in watches { await watch.value }
        try? await group.shutdownGracefully()
        directory.withLock { $0 = nil }
    }

    /// Returns when the node has stopped, even if the task is cancelled.
    package func whenStopped() async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            let hasStopped = lifecycle.withLock { lifecycle in
                if lifecycle.phase != .stopped {
                    lifecycle.waiting.append(done)
                }
                return lifecycle.phase == .stopped
            }
            if hasStopped {
                done.resume()
            }
        }
    }

    /// Waits until no request waits at the gate, and a moment more, in which the last ones reach their shards.
    private func waitForWaitingRequests(until deadline: Instant) async {
        var isAnyWaiting: Bool = true
        while isAnyWaiting, Clock.now() < deadline {
            isAnyWaiting = gate.traffic?.read { $0.waitingCount > 0 } ?? false
            try? await control.eventLoop.scheduleTask(in: .milliseconds(10)) {}.futureResult.get()
        }
    }

    /// Waits until no request is in flight, for at most `grace`.
    private func waitForRequests(_ grace: Duration) async {
        let shards = shards
        let eventLoop = control.eventLoop
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            let waiting = Mutex<CheckedContinuation<Void, Never>?>(done)
            let finish: @Sendable () -> Void = {
                waiting.withLock { continuation in
                    defer { continuation = nil }
                    return continuation
                }?.resume()
            }
            let countdown = CountdownLatch(shards.count, finish)
            for shard in shards {
                shard.whenIdle { countdown.countDown() }
            }
            eventLoop.scheduleTask(in: .nanoseconds(max(0, grace.nanoseconds)), finish)
        }
    }
}
