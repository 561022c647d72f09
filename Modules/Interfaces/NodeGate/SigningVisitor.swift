import AccessControl
import NIOCore

/// A visitor whose requests may have a signature in place of a token.
package protocol SigningVisitor: Visitor {
    /// Checks that the signer is known, and then lets the connection send a body before its login.
    func expect(_ signature: RequestSignature, bodyByteLimit: Int) throws(SignatureRefusal)

    /// Logs in as the signer. After a refusal, the connection is a stranger.
    func logIn(by signature: RequestSignature, of body: ByteBuffer) throws(SignatureRefusal)

    /// Notes a refusal that the interface has found itself, and returns it.
    func refuse(signature refusal: SignatureRefusal) -> SignatureRefusal
}

/// Why a signed request is not let in. The reasons do not quote the request, because they are logged.
package enum SignatureRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    case incomplete(String)
    case invalid(String)
    case token(LoginRefusal)
    /// The node does not have the text of the token.
    case keyIsLost

    package var description: String {
        switch self {
        case .incomplete(let reason), .invalid(let reason): reason
        case .token(let refusal): refusal.description
        case .keyIsLost: "the key is not sealed with this node's secret: revoke it, and create it again with --aws"
        }
    }
}
