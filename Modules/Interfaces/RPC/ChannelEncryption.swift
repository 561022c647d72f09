import NIOCore
import WireFormat

/// Sets up TLS on the channels of a ``PeerDialer``, before their first frame.
package protocol ChannelEncryption: Sendable {
    /// Begins the handshake on a channel that is connected to `host`. The future is `false` if the remote end does not
    /// speak TLS, and the dialer is to connect again without it. It fails with a ``ConnectionCloseReason``.
    func encrypt(_ channel: any Channel, to host: String) -> EventLoopFuture<Bool>

    /// Receives a channel that is used without TLS, and returns the features that its hello has in addition.
    func adoptPlaintext(_ channel: any Channel) -> ProtocolFeatures
}
