import NIOCore
import NodeControl

/// Takes over the new connections of a node with a secret: TLS, and the limits before a login.
package protocol Reception: Sendable {
    /// Adds its handlers to a new channel, before those of the protocol. These see the channel become active once it is
    /// known whether it has TLS.
    func receive(_ channel: any Channel, via interface: RequestInterface) throws -> any Visitor
}

/// The other end of one connection. An interface tells it about logins, and takes its caller to the ``Gate``.
package protocol Visitor: AnyObject, Sendable {
    /// The caller of the connection's operations from now on.
    var caller: Requester { get }
    var isEncrypted: Bool { get }

    /// Lets a connection without TLS go on as ``RequestContext/Principal/anonymous``, if the cluster serves plaintext.
    func enterInPlaintext() throws(LoginRefusal)

    /// Logs in over TLS. A `name` must be that of the token. After a refusal, the connection is a stranger.
    func logIn(token: ByteBuffer?, name: ByteBuffer?) throws(LoginRefusal)

    func logOut()

    /// Tells that the interface keeps none of the bytes so far, so the limits before a login begin again.
    func noteDiscardedInput()
}

/// Why a client is not let in.
package enum LoginRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    case plaintext
    case missing
    case unknown
    case otherName
    case revoked
    case expired

    package var description: String {
        switch self {
        case .plaintext: "this node requires TLS, and the connection is in plaintext"
        case .missing: "this node requires a token"
        case .unknown: "the token is not one of this cluster"
        case .otherName: "the token has another name"
        case .revoked: "the token was revoked"
        case .expired: "the token has expired"
        }
    }
}
