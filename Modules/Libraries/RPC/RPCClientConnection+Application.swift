import NIOCore
import NIOPosix
import RPCFraming
import StateMachines

/// The answer of an ``RPCServer`` that has no reply for a call, usually because its handler has thrown an error.
public struct RPCRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// The server's reason.
    public let description: String
}

extension RPCClientConnection {
    /// Connects to an ``RPCServer``.
    public static func connect(to endpoint: Endpoint) async throws(RPCFailure) -> RPCClientConnection {
        try await connect(
            to: endpoint, with: PeerDialer(as: .ofApplication(as: .client)),
            on: MultiThreadedEventLoopGroup.singleton.next())
    }

    /// Calls an ``RPCServer``, and returns its reply. Throws an ``RPCRefusal`` or an ``RPCFailure``.
    public func call(_ request: ByteBuffer, timeout: Duration = .seconds(5)) async throws -> ByteBuffer {
        let reply: Frame = try await call(.application, payload: request, timeout: timeout)
        guard !reply.flags.contains(.failure) else { throw RPCRefusal(description: String(buffer: reply.payload)) }
        return reply.payload
    }
}
