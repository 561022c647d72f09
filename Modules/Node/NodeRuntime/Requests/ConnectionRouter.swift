import RPC
import RPCFraming
import Ring
import Synchronization

/// Assigns each incoming connection to the part of the node that serves it.
///
/// Until the node takes part in its cluster, it only admits nodes that inquire about its state, and a
/// ``StartupResponder`` answers them.
final class ConnectionRouter: Sendable {
    private struct RunningNode: Sendable {
        var shards: [ShardRunner]
        var control: ControlRunner
        var service: RPCService
        var observers: NodeObservers
        var admitsClients: Bool
    }

    private let runningNode = Mutex<RunningNode?>(nil)
    private let responder: StartupResponder

    init(responder: StartupResponder) {
        self.responder = responder
    }

    /// Returns why a connection is rejected, or `nil` to admit it.
    func refusal(of hello: Hello) -> HandshakeRefusal? {
        if hello.role == .peer, let refusal = hello.features.refusalOfPeer { return refusal }
        let isServed: Bool = runningNode.withLock { hello.role == .peer ? $0 != nil : $0?.admitsClients == true }
        guard !isServed, !hello.features.contains(.inquiry) else { return nil }
        return .other("it is starting, and does not take part in its cluster yet")
    }

    /// Passes the connections from now on to these parts of the node.
    func start(
        shards: [ShardRunner], control: ControlRunner, service: RPCService, observers: NodeObservers,
        admitsClients: Bool
    ) {
        runningNode.withLock {
            $0 = RunningNode(
                shards: shards, control: control, service: service, observers: observers, admitsClients: admitsClients)
        }
    }

    /// Admits clients too. A node with a secret first hears from the members which tokens are valid.
    func admitClients() {
        runningNode.withLock { $0?.admitsClients = true }
    }

    /// Returns the delegate for a connection that was admitted.
    func delegate(of connection: RPCConnection) -> any RPCConnectionDelegate {
        guard let runningNode = runningNode.withLock({ $0 }),
            let shard = runningNode.shards.first(where: { $0.eventLoop === connection.eventLoop })
        else { return StartupConnection(responder) }
        return InboundConnection(
            connection, shard: shard, control: runningNode.control, service: runningNode.service,
            observers: runningNode.observers)
    }
}
