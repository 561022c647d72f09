import NIOCore
import RPCFraming

/// How a listener treats incoming connections: this node's introduction, which initiators it admits, and
/// who handles their frames.
public struct RPCAcceptor: Sendable {
    /// This node's introduction.
    public var hello: Hello
    /// Returns why an initiator with a compatible version and cluster is rejected, or `nil` to admit it.
    /// Called on any event loop.
    public var admit: @Sendable (Hello) -> HandshakeRefusal?
    /// Returns why an initiator may not connect at all. It is asked first, so that a stranger learns nothing of the
    /// cluster. Called on the event loop of the channel.
    package var logIn: (@Sendable (Hello, any Channel) -> HandshakeRefusal?)?
    /// Creates the delegate of a connection, on the connection's event loop, once its handshake is done.
    public var makeDelegate: @Sendable (RPCConnection) -> any RPCConnectionDelegate

    /// Creates an acceptor. Without `admit`, every initiator with a compatible version and cluster is admitted.
    public init(
        hello: Hello, admit: @escaping @Sendable (Hello) -> HandshakeRefusal? = { _ in nil },
        makeDelegate: @escaping @Sendable (RPCConnection) -> any RPCConnectionDelegate
    ) {
        self.hello = hello
        self.admit = admit
        self.makeDelegate = makeDelegate
    }
}
