import NIOCore
import StateMachines

/// The server and the path that a ``JSONPost`` goes to.
package struct PostDestination: Sendable {
    /// A function that adds TLS to a new connection.
    package typealias Encryption = @Sendable (any Channel) throws -> Void

    package let server: Endpoint
    /// The header `Host`.
    package let authority: String
    /// The path and the query.
    package let target: String
    let encrypt: Encryption?

    package init(server: Endpoint, authority: String, target: String, encrypt: Encryption? = nil) {
        (self.server, self.authority, self.target, self.encrypt) = (server, authority, target, encrypt)
    }
}
