#if TLS
import AccessControl
import Crypto
import NIOCore
import NIOSSL

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// The credentials of a node. A change of its files makes new ones, because a context cannot change its authorities.
struct IssuedCredentials: NodeCredentials {
    private static let saltByteCount: Int = 16

    let secrets: [String]
    let validity: (start: Int64, end: Int64)?
    let doubt: String?
    let keyring: Keyring

    private let gossipSecrets: [ClusterSecret]
    private let authorities: [TrustedAuthority]
    private let connector: DerivedConnector
    /// For HTTP and Redis. It asks for no certificate, since a browser would ask its user for one.
    private let clientPorts: NIOSSLContext
    private let basePort: NIOSSLContext

    init(_ identity: DerivedIdentity, of secrets: [ClusterSecret], own: OwnIdentity?, oldest: OldestTLSVersion) throws {
        self.secrets = secrets.map(\.fingerprint)
        (validity, gossipSecrets, authorities) = (own?.validity, secrets, identity.authorities)
        (doubt, keyring) = (own?.doubt, Keyring(secrets))
        connector = try DerivedConnector(trusting: authorities, as: identity)
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: own?.chain ?? Array(identity.chain.prefix(1)), privateKey: own?.key ?? identity.key)
        configuration.trustRoots = .certificates([])
        clientPorts = try configuration.context(from: oldest)

        (configuration.certificateChain, configuration.privateKey) = (identity.chain, identity.key)
        configuration.certificateVerification = .optionalVerification
        if let own {
            configuration.sslContextCallback = { hello, promise in
                guard hello.serverHostname != DerivedConnector.serverName else { return promise.succeed(.noChanges) }
                var override = NIOSSLContextConfigurationOverride()
                (override.certificateChain, override.privateKey) = (own.chain, own.key)
                promise.succeed(override)
            }
        }
        basePort = try configuration.context()
    }

    func connect(on channel: any Channel, to host: String) -> EventLoopFuture<CertifiedKey?> {
        connector.connect(on: channel, to: host)
    }

    func accept(
        on channel: any Channel, after handler: any ChannelHandler, asksForCertificate: Bool
    ) -> EventLoopFuture<CertifiedKey?> {
        Handshake.begin(on: channel, at: .after(handler)) { handshake in
            guard asksForCertificate else { return NIOSSLServerHandler(context: clientPorts) }
            return NIOSSLServerHandler(
                context: basePort, customVerificationCallback: handshake.verification(by: authorities, ofServer: false))
        }
    }

    /// Each datagram has a key of its own, from a random salt. With one key for the life of a secret, a large cluster
    /// would exceed the 2^32 messages that GCM allows with random nonces (NIST SP 800-38D, section 8.3).
    func seal(_ datagram: ByteBuffer) -> [ByteBuffer] {
        gossipSecrets.compactMap { secret in
            let salt = SymmetricKey(size: SymmetricKeySize(bitCount: 8 * Self.saltByteCount)).withUnsafeBytes {
                Array($0)
            }
            let box = try? AES.GCM.seal(Array(datagram.readableBytesView), using: secret.key(for: "gossip", salt: salt))
            return box?.combined.map { ByteBuffer(bytes: [SealedDatagram.mark] + salt + $0) }
        }
    }

    func open(_ sealed: ByteBuffer) -> ByteBuffer? {
        var rest = sealed
        guard rest.readInteger() == SealedDatagram.mark, let salt = rest.readBytes(length: Self.saltByteCount),
            let box = try? AES.GCM.SealedBox(combined: Array(rest.readableBytesView))
        else { return nil }
        for secret in gossipSecrets {
            if let content = try? AES.GCM.open(box, using: secret.key(for: "gossip", salt: salt)) {
                return ByteBuffer(bytes: content)
            }
        }
        return nil
    }
}
#endif
