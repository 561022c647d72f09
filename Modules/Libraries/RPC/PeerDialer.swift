import NIOCore
import RPCFraming

/// The settings with which a process connects to nodes. A node or a client creates one dialer when it starts, and uses
/// it for all its connections.
public struct PeerDialer: Sendable {
    /// The introduction of this end.
    public var hello: Hello
    /// The limits and timeouts of the connections.
    public var configuration: RPCConfiguration
    /// Receives the observations of the connections.
    public var observer: RPCObserver?
    /// Called on the event loop of each new channel before anything else is in its pipeline, which is the place to add
    /// TLS.
    public var prepareChannel: @Sendable (any Channel) throws -> Void
    /// Returns why a node that has accepted a connection with these features is rejected, or `nil` to admit it. Called
    /// on any event loop.
    package var admit: (@Sendable (ProtocolFeatures) -> HandshakeRefusal?)?

    /// Sets up TLS on each channel once it is connected; `nil` for plaintext.
    package var encryption: (any ChannelEncryption)?
    /// The name for which TLS checks the certificate, if the dialer connects to one of that name's addresses.
    package var hostName: String?

    /// Creates a dialer that introduces itself with `hello`.
    public init(
        as hello: Hello, configuration: RPCConfiguration = RPCConfiguration(), observer: RPCObserver? = nil,
        prepareChannel: @escaping @Sendable (any Channel) throws -> Void = { _ in }
    ) {
        self.hello = hello
        self.configuration = configuration
        self.observer = observer
        self.prepareChannel = prepareChannel
    }
}
