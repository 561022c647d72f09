import AccessControl
import NIOCore

/// Everything that needs the package trait `TLS`. Other modules use only this protocol, so they compile without it.
package protocol Cryptography: Sendable {
    /// Returns 16 hexadecimal digits that name a secret, and do not reveal it.
    func fingerprint(of secret: ClusterSecret) -> String

    /// Returns the certificate of the authority that a secret derives, as PEM.
    func authority(of secret: ClusterSecret) throws(SecretFailure) -> String

    func identity(ofToken text: ByteBuffer) -> AccessTokenID

    /// Returns whether the token with a text has signed a request. The time that it takes does not tell how much of the
    /// signature is right.
    func isValid(_ signature: RequestSignature, of body: ByteBuffer, by text: ByteBuffer) -> Bool

    /// Issues a node's certificates.
    ///
    /// - Parameters:
    ///   - secrets: The secrets of the cluster. Clients see the authority of the first.
    ///   - seed: What the node's private key is derived from. It stays the same while the node runs.
    ///   - names: The addresses and host names at which clients reach the node.
    ///   - own: What clients see instead, if the operator has a certificate.
    ///   - oldest: The oldest version that clients of HTTP and Redis may use.
    func credentials(
        from secrets: [ClusterSecret], seed: ClusterSecret, names: [String], own: OwnCertificate?,
        oldest: OldestTLSVersion
    ) throws(SecretFailure) -> any NodeCredentials

    /// Returns the connector of a client that proves to be an administrator.
    func connector(administering secrets: [ClusterSecret]) throws(SecretFailure) -> any TLSConnector

    /// Returns the connector of a client that trusts the authorities in a file of PEM, or else those of the system.
    func connector(trusting authorities: SmallFile?) throws(SecretFailure) -> any TLSConnector
}

/// The cryptography of this build.
package enum BuiltInCryptography {
    /// Returns it, or throws in a build without the trait.
    package static func get() throws(SecretFailure) -> any Cryptography {
        #if TLS
        LibraryCryptography()
        #else
        throw SecretFailure("this build does not support TLS: use a release, or build with --traits TLS")
        #endif
    }
}

/// The oldest version of TLS that a port accepts.
package enum OldestTLSVersion: String, CaseIterable, Sendable {
    case tls12 = "1.2"
    case tls13 = "1.3"
}

/// The files of an operator's own certificate, in PEM.
package struct OwnCertificate: Equatable, Sendable {
    /// The certificate, and any intermediate ones after it.
    package let chain: SmallFile
    package let key: SmallFile
    /// The authorities of which one must have signed the chain; `nil` not to check that.
    package let authorities: SmallFile?

    package init(chain: SmallFile, key: SmallFile, authorities: SmallFile?) {
        self.chain = chain
        self.key = key
        self.authorities = authorities
    }

    /// Reads the files.
    package init(readingChain chain: String, key: String, authorities: String?) throws(SecretFailure) {
        self.init(
            chain: try SmallFile(reading: chain), key: try SmallFile(reading: key),
            authorities: try authorities.map { (path) throws(SecretFailure) in try SmallFile(reading: path) })
    }
}

/// The certificates and keys of a node, for one content of its files.
package protocol NodeCredentials: TLSConnector {
    /// The fingerprints of the secrets.
    var secrets: [String] { get }
    /// The time in which the operator's own chain is valid, in seconds since 1970; `nil` without one.
    var validity: (start: Int64, end: Int64)? { get }
    /// What could not be checked of the operator's own chain, as a warning.
    var doubt: String? { get }
    var keyring: Keyring { get }

    /// Begins a handshake as the server, with handlers right after `handler`. If `asksForCertificate`, the remote end
    /// may prove that it has a secret. The future fails with a ``HandshakeFailure``.
    func accept(
        on channel: any Channel, after handler: any ChannelHandler, asksForCertificate: Bool
    ) -> EventLoopFuture<CertifiedKey?>

    /// Returns a datagram encrypted and authenticated once for each secret, since its recipient may have only one.
    func seal(_ datagram: ByteBuffer) -> [ByteBuffer]

    /// Returns the content of a datagram that one of the secrets has sealed; otherwise `nil`.
    func open(_ sealed: ByteBuffer) -> ByteBuffer?
}

/// The client's side of TLS.
package protocol TLSConnector: Sendable {
    /// Begins a handshake on a channel that is connected to `host`. The future has the key of a node that has proved a
    /// secret, and fails with a ``HandshakeFailure``.
    func connect(on channel: any Channel, to host: String) -> EventLoopFuture<CertifiedKey?>
}

/// What the remote end of a connection has proved with its certificates.
package struct CertifiedKey: Hashable, Sendable {
    package enum Role: String, Sendable {
        case member, administrator
    }

    package let role: Role
    package let publicKey: [UInt8]
    /// The fingerprints of this end's secrets that have certified the key.
    package let secrets: Set<String>

    package init(role: Role, publicKey: [UInt8], secrets: Set<String>) {
        self.role = role
        self.publicKey = publicKey
        self.secrets = secrets
    }
}

/// Why a handshake of TLS has failed.
package enum HandshakeFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The remote end has closed the connection, or has answered in another protocol.
    case notSpoken
    /// One end does not accept the other's certificate or version, as this sentence says.
    case refused(String)

    package var description: String {
        switch self {
        case .notSpoken: "it does not answer with TLS: it has no --secret-file, or this is not a node's base port"
        case .refused(let reason): reason
        }
    }
}

/// The layout of sealed gossip: this mark, a salt of 16 bytes, and the nonce, ciphertext and tag of AES-256-GCM.
package enum SealedDatagram {
    /// The first byte. That of a datagram in plaintext is its version.
    package static let mark: UInt8 = 0x81
}
