import ClusterClient
import ClusterMessages
import Logging
import NodeControl
import NodeGate
import NodeRuntime
import ServiceLifecycle
import Synchronization

/// A node of a cluster inside your own program. It stores and replicates data, and takes requests of this
/// process without a socket.
///
/// ```swift
/// let node = try await ToystoreNode.start(.init(data: "data", seeds: ["127.0.0.1"], port: 7410))
/// try await node.put("hello", for: "greeting")
/// let greeting = try await node.get("greeting").latest?.text
/// await node.stop()
/// ```
///
/// Its reads and writes are those of ``KeyValueStore``, the same as a remote client's. Other nodes and clients reach it
/// at its ``address``. It does not serve HTTP.
///
/// A node runs until ``stop(grace:)``, even if nothing references it any more.
public final class ToystoreNode: KeyValueStore {
    /// The human-readable name of the node.
    public let name: String
    /// The address at which other nodes and clients reach the node, in the form of a seed.
    public let address: String

    let server: NodeServer
    /// Whether requests are rejected. A request is passed on under the lock, so none reaches a node that is stopping.
    private let isStopping = Mutex(false)

    private init(_ server: NodeServer) {
        self.server = server
        name = server.name
        address = server.endpoint.description
    }

    /// Starts a node, and returns when it takes requests. The first node of a cluster does so at once. A node that
    /// joins a cluster waits for a response from one of its seeds, until the task is cancelled.
    ///
    /// A joining node takes requests while its share of the data is still being transferred; ``whenServing()``
    /// waits until that is done.
    ///
    /// - Parameters:
    ///   - configuration: The data directory, the seeds, and every other setting of `toystore-node`.
    ///   - logger: The logger for the events of the node.
    public static func start(
        _ configuration: ServerConfiguration, logger: Logger = Logger(label: "toystore")
    ) async throws(StartFailure) -> ToystoreNode {
        let server = try await NodeServer.start(configuration, logger: logger)
        guard !Task.isCancelled else {
            await server.stop(grace: .zero)
            throw .cancelled
        }
        return ToystoreNode(server)
    }

    /// Waits until the node serves its share of the cluster, which means that it holds every partition that it owns.
    ///
    /// Throws `closed` if the node stops before that, and `cancelled` if the task is cancelled.
    public func whenServing() async throws(ClientFailure) {
        try await ask { answer in server.whenServing { answer(()) } }
        // A node that stops ends this wait, too.
        guard !isStopping.withLock({ $0 }) else { throw .closed }
    }

    /// Returns the members, the partitions that they hold and the transfers in progress, as this node sees them. Waits
    /// for the current numbers of reachable members for at most a second.
    public func status() async throws(ClientFailure) -> ClusterStatus {
        try await answer(to: .clusterStatus(for: nil))
    }

    /// Stops the node: rejects new requests, finishes those in flight within `grace`, writes
    /// everything to disk, and closes.
    ///
    /// Returns when all of that is done, no matter who began it, and even if the task is cancelled. The node stays a
    /// member of its cluster, and is the same node when it is started again with its data. Requests that are still in
    /// flight after the grace period fail with an unknown outcome.
    public func stop(grace: Duration = .seconds(5)) async {
        beginStop(grace: grace)
        await server.whenStopped()
    }

    /// Waits until the node has stopped. Stops it if the task is cancelled or a graceful shutdown begins.
    public func run() async {
        await withTaskCancellationOrGracefulShutdownHandler {
            await server.whenStopped()
        } onCancelOrGracefulShutdown: {
            self.beginStop(grace: .seconds(5))
        }
    }

    private func beginStop(grace: Duration) {
        isStopping.withLock { $0 = true }
        // A task of its own, because cancelling the caller must not interrupt the stop. Only the first has an effect.
        Task { await server.stop(grace: grace) }
    }

    /// Whether a request of the current task would be passed to the node.
    var isAccepting: Bool { !Task.isCancelled && !isStopping.withLock { $0 } }

    /// Passes a call through the node's gate, and returns its answer.
    func answer<Answer>(to call: NodeCall<Answer>) async throws(ClientFailure) -> Answer {
        let result: Result<Answer, GateRefusal> = try await ask { done in
            do throws(GateRefusal) {
                try server.gate.perform(call, in: RequestContext(via: .embedded)) { done(.success($0)) }
            } catch {
                done(.failure(error))
            }
        }
        return try result.mapError(ClientFailure.init(refused:)).get()
    }

    /// Sends a request to the node, and waits for the response or the cancellation of the task. A node that stops
    /// answers all requests that it has received.
    func ask<Answer: Sendable>(
        _ begin: (@escaping @Sendable (Answer) -> Void) -> Void
    ) async throws(ClientFailure) -> Answer {
        let result: Result<Answer, ClientFailure>
        do throws(CallCancelled) {
            result = try await withCallback { done in
                isStopping.withLock { isStopping in
                    if isStopping {
                        done(.failure(.closed))
                    } else {
                        begin { done(.success($0)) }
                    }
                }
            }
        } catch {
            throw .cancelled(isSent: error.hasBegun)
        }
        return try result.get()
    }
}

extension ToystoreNode: Service {}

extension ClientFailure {
    /// Creates the failure of an operation that has not passed the gate.
    init(refused refusal: GateRefusal) {
        self = refusal == .stopping ? .closed : .failed(refusal.failure)
    }
}
