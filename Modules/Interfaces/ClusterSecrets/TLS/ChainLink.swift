#if TLS
import NIOSSL
import SwiftASN1
import X509

/// A certificate of an operator's files, as far as the search for its chain needs it.
///
/// BoringSSL, and so every client, knows more algorithms than swift-certificates, such as RSA-PSS. So the names and the
/// key are read by themselves.
struct ChainLink {
    /// How well it is known that one certificate has signed another.
    enum Evidence {
        case signature
        /// The names agree, and the algorithm of the signature or of the key is unknown.
        case names
    }

    let certificate: NIOSSLCertificate
    private let issuer: ArraySlice<UInt8>?
    private let subject: ArraySlice<UInt8>?
    private let key: Certificate.PublicKey?
    private let parsed: Certificate?
    /// Whether its key is on the curve P-224, which BoringSSL reads, but cannot use in TLS.
    let hasKeyOfP224: Bool

    init(_ certificate: NIOSSLCertificate) {
        self.certificate = certificate
        let root: ASN1Node? = try? DER.parse(certificate.toDERBytes())
        // Without the optional version: serial number, algorithm, issuer, validity, subject, key (RFC 5280, 4.1).
        let fields: [ASN1Node] = root?.children.first?.children.filter { $0.identifier.tagClass == .universal } ?? []
        func field(_ index: Int) -> ASN1Node? { fields.dropFirst(index).first }
        (issuer, subject) = (field(2)?.encodedBytes, field(4)?.encodedBytes)
        key = field(5).flatMap { try? Certificate.PublicKey(derEncoded: $0) }
        parsed = root.flatMap { try? Certificate(derEncoded: $0) }
        let curve: ASN1Node? = field(5)?.children.first?.children.last
        hasKeyOfP224 = curve.flatMap { try? ASN1ObjectIdentifier(derEncoded: $0) } == [1, 3, 132, 0, 33]
    }

    /// Whether it is a root. Clients use their own copy of that, whatever a server sends.
    var isSelfSigned: Bool { evidence(ofSigning: self) != nil }

    /// Returns what shows that it has signed a certificate, or `nil` if it has not.
    func evidence(ofSigning other: ChainLink) -> Evidence? {
        if let key, let signed = other.parsed {
            return key.isValidSignature(signed.signature, for: signed) ? .signature : nil
        }
        return subject != nil && subject == other.issuer ? .names : nil
    }
}

extension ASN1Node {
    fileprivate var children: [ASN1Node] { if case .constructed(let nodes) = content { Array(nodes) } else { [] } }
}
#endif
