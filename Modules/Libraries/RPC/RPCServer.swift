import CPlatformCalls
import ConnectionAdmission
import NIOCore
import NIOPosix
import RPCFraming
import StateMachines

/// Answers calls over TCP with a function. ``RPCClientConnection/connect(to:)`` makes its client.
///
/// It has neither TLS nor logins: anybody who reaches its port can call it.
public final class RPCServer: Sendable {
    /// Returns the reply to a request, of at most 32 MiB. The caller gets the text of an error as an ``RPCRefusal``.
    public typealias Handler = @Sendable (_ request: ByteBuffer) async throws -> ByteBuffer

    private let listener: RPCListener
    private let load: ServerLoad

    /// Where it listens, with the port that the system has chosen if 0 was given.
    public var endpoint: Endpoint { listener.endpoint }

    /// Listens on a port, and runs the handler for each call in a task of its own. That task is cancelled if the caller
    /// gives up, or if the connection ends.
    ///
    /// Further calls of a connection wait while it has 1,024 calls or 32 MiB of requests in progress, or while its
    /// client does not read the replies. From 256 MiB of requests and unsent replies in all, each connection has only
    /// one call at a time.
    public convenience init(host: String = Endpoint.standardHost, port: Int, handler: @escaping Handler)
        async throws(ListenFailure)
    {
        try await self.init(
            at: Endpoint(host: host, port: port), load: ServerLoad(byteLimit: 256 << 20), handler: handler)
    }

    init(
        at endpoint: Endpoint, load: ServerLoad, configuration: RPCConfiguration = RPCConfiguration(),
        handler: @escaping Handler
    ) async throws(ListenFailure) {
        self.load = load
        do throws(ListenFailure) {
            guard (0...Endpoint.portLimit).contains(endpoint.port) else {
                throw ListenFailure(IOError(errnoCode: EINVAL, reason: "no such port"), of: .rpc, at: endpoint)
            }
            let acceptor = RPCAcceptor(hello: .ofApplication(as: .peer)) {
                ServedCalls(over: $0, within: load, handler: handler)
            }
            listener = try await RPCListener.bind(
                to: endpoint, acceptor: acceptor, group: MultiThreadedEventLoopGroup.singleton,
                configuration: configuration)
        } catch var failure {
            failure.isOfApplication = true
            throw failure
        }
    }

    /// Closes the port and all connections at once. Handlers are cancelled, and may still run when this returns.
    public func close() async { await listener.closeWithConnections(grace: .zero) }

    /// Closes the port, refuses further calls, and lets those in progress finish. Then it closes each connection once
    /// its client has read the replies, and at the latest after `grace`.
    public func close(grace: Duration) async {
        let began: ContinuousClock.Instant = .now
        let grace: Duration = min(grace, .seconds(1 << 31))
        await listener.close()
        await load.drain(within: grace)
        await listener.closeWithConnections(grace: max(grace - (.now - began), .zero))
    }
}

extension FrameKind {
    /// A call of an ``RPCServer``. No node knows it.
    static let application: FrameKind = FrameKind(rawValue: 255)
    /// The milliseconds for which the caller waits for the call with the same ID, in eight bytes. It precedes the call,
    /// and follows it with 0 if the caller gives up. It has no reply.
    static let timeLimit: FrameKind = FrameKind(rawValue: 254)
}

extension ProtocolFeatures {
    /// This end is an ``RPCServer`` or its client, and knows frames of the kind `timeLimit`.
    static let timeLimits: ProtocolFeatures = ProtocolFeatures(rawValue: 128)
}

extension Hello {
    var isOfApplication: Bool { features.contains(.timeLimits) }

    static func ofApplication(as role: ConnectionRole) -> Hello {
        let id: NodeID = role == .peer ? NodeID(high: 0, low: 1) : .zero
        do {
            return try Hello(role: role, nodeID: id, clusterName: "an RPCServer", features: [.extensions, .timeLimits])
        } catch {
            preconditionFailure("a constant hello is invalid: \(error)")
        }
    }
}
