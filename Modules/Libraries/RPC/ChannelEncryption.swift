import NIOCore
import RPCFraming

/// Sets up TLS on the channels of a ``PeerDialer``, before their first frame.
package protocol ChannelEncryption: Sendable {
    /// Receives a channel that is used without TLS, and returns the features that its hello has in addition.
    typealias PlaintextFallback = @Sendable (any Channel) -> ProtocolFeatures

    /// Begins the handshake on a channel that is connected to `host`. The future has a fallback if the remote end does
    /// not speak TLS, and the dialer is to connect again without it. It fails with a ``ConnectionCloseReason``.
    func encrypt(_ channel: any Channel, to host: String) -> EventLoopFuture<PlaintextFallback?>
}
