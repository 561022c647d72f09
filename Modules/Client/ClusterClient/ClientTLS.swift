import ClusterSecrets
import NIOCore
import RPC

/// Whom a client trusts over TLS. Files are read once, when the value is created, and each way to create one throws
/// `invalid` if its content cannot be used, or if the package was built without the trait `TLS`.
public struct ClientTLS: Sendable {
    private let connector: any TLSConnector

    /// Trusts the certificate authorities in a file of PEM: what `toystore ca` prints, or the authority of the nodes'
    /// `--tls-cert`. With the latter, their certificates must name the addresses that they advertise.
    public static func trusting(file path: String) throws(ClientFailure) -> ClientTLS {
        try ClientTLS { (cryptography) throws(SecretFailure) in
            try cryptography.connector(trusting: SmallFile(reading: path, allowsPipe: true))
        }
    }

    /// Trusts the certificate authorities in a text of PEM, like ``trusting(file:)``.
    public static func trusting(pem: String) throws(ClientFailure) -> ClientTLS {
        try ClientTLS { (cryptography) throws(SecretFailure) in
            try cryptography.connector(trusting: SmallFile(path: "the text of the CA", bytes: Array(pem.utf8)))
        }
    }

    /// Trusts the certificate authorities of this system.
    public static func trustingSystem() throws(ClientFailure) -> ClientTLS {
        try ClientTLS { (cryptography) throws(SecretFailure) in try cryptography.connector(trusting: nil) }
    }

    /// Trusts the nodes that have a secret of this file, and acts as their administrator without a token.
    public static func administrator(secretFile path: String) throws(ClientFailure) -> ClientTLS {
        try ClientTLS { (cryptography) throws(SecretFailure) in
            try cryptography.connector(administering: ClusterSecret.all(in: SmallFile(reading: path, allowsPipe: true)))
        }
    }

    private init(_ make: (any Cryptography) throws(SecretFailure) -> any TLSConnector) throws(ClientFailure) {
        do throws(SecretFailure) {
            connector = try make(BuiltInCryptography.get())
        } catch {
            throw .invalid(error.description)
        }
    }

    /// What a dialer needs. It never goes on in plaintext.
    package var encryption: any ChannelEncryption { Encryption(connector: connector) }

    private struct Encryption: ChannelEncryption {
        let connector: any TLSConnector

        func encrypt(_ channel: any Channel, to host: String) -> EventLoopFuture<PlaintextFallback?> {
            connector.connect(on: channel, to: host).map { _ in nil }.flatMapErrorThrowing {
                throw ConnectionCloseReason.tlsFailed("\($0)")
            }
        }
    }
}
