#if TLS
import Crypto
import NIOSSL
import SwiftASN1
import X509

/// One private key, with a certificate for it from each secret.
///
/// It presents all of them as its chain, and the other end accepts any one (``TrustedAuthority``). So two ends that
/// have a secret in common always connect, and a rotation needs neither a negotiation nor any state. Other clients
/// verify the first certificate, and ignore the rest (RFC 8446, section 4.4.2).
struct DerivedIdentity: Sendable {
    let chain: [NIOSSLCertificateSource]
    let key: NIOSSLPrivateKeySource
    let authorities: [TrustedAuthority]

    init(_ role: CertifiedKey.Role, of secrets: [ClusterSecret], seed: ClusterSecret, names: [String] = []) throws {
        let ownKey = seed.signingKey(for: "identity")
        let derived = secrets.map(DerivedAuthority.init)
        chain = try derived.map { authority in
            let certificate = try authority.certify(Certificate.PublicKey(ownKey.publicKey), as: role, names: names)
            return .certificate(try NIOSSLCertificate(bytes: certificate.serializeAsPEM().derBytes, format: .der))
        }
        key = .privateKey(try NIOSSLPrivateKey(bytes: Array(ownKey.derRepresentation), format: .der))
        authorities = derived.map(\.trusted)
    }
}

/// The public part of a secret's authority.
struct TrustedAuthority: Sendable {
    let fingerprint: String
    let key: Certificate.PublicKey
}

extension [TrustedAuthority] {
    /// Returns what a presented chain proves, or `nil` if none of these has certified the key of its first certificate,
    /// which is the one that the handshake proves. Addresses and dates do not matter.
    func verify(_ presented: [NIOSSLCertificate]) -> CertifiedKey? {
        guard
            let chain = try? presented.prefix(ClusterSecret.limit).map({ try Certificate(derEncoded: $0.toDERBytes()) }
            ),
            let leaf = chain.first,
            let role = [CertifiedKey.Role.member, .administrator].first(where: { (try? $0.subject()) == leaf.subject })
        else { return nil }
        let claims = chain.filter { $0.publicKey == leaf.publicKey && $0.subject == leaf.subject }
        let signers = filter { authority in claims.contains { authority.key.isValidSignature($0.signature, for: $0) } }
        guard !signers.isEmpty else { return nil }
        return CertifiedKey(
            role: role, publicKey: [UInt8](leaf.publicKey.subjectPublicKeyInfoBytes),
            secrets: Set(signers.map(\.fingerprint)))
    }
}
#endif
