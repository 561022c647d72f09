#if TLS
import Crypto
import NIOCore
import NIOSSL
import SwiftASN1
import X509

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

extension ClusterSecret {
    /// Derives a key for one purpose (HKDF, RFC 5869). The purposes are part of the protocol.
    package func key(for purpose: String, salt: [UInt8] = []) -> SymmetricKey {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: bytes), salt: salt, info: Array("toystore 1 \(purpose)".utf8),
            outputByteCount: 32)
    }

    /// Derives a key of P-256. One in 2^32 candidates is not a valid scalar, and then the next is taken.
    func signingKey(for purpose: String) -> P256.Signing.PrivateKey {
        var attempt = 0
        while true {
            let candidate = key(for: "\(purpose) \(attempt)").withUnsafeBytes { Array($0) }
            if let key = try? P256.Signing.PrivateKey(rawRepresentation: candidate) { return key }
            attempt += 1
        }
    }

    var fingerprint: String { key(for: "fingerprint").withUnsafeBytes { $0.prefix(8).hexadecimal } }
}

/// The certificate authority of a secret. Its key, name and key identifier are the same wherever it is derived, so its
/// certificates are interchangeable although their bytes differ.
struct DerivedAuthority {
    /// The beginning of its name, by which a client tells it from an operator's own authority.
    static let namePrefix: String = "Toystore secret "

    private let key: Certificate.PrivateKey
    private let fingerprint: String

    init(_ secret: ClusterSecret) {
        key = Certificate.PrivateKey(secret.signingKey(for: "authority"))
        fingerprint = secret.fingerprint
    }

    var trusted: TrustedAuthority { TrustedAuthority(fingerprint: fingerprint, key: key.publicKey) }

    /// Returns its own certificate.
    func certificate() throws -> Certificate {
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
            Critical(KeyUsage(keyCertSign: true, cRLSign: true))
            SubjectKeyIdentifier(hash: key.publicKey)
        }
        return try sign(key.publicKey, as: name(), extensions)
    }

    /// Certifies a key. Only a member's certificate is one of a server.
    func certify(_ subject: Certificate.PublicKey, as role: CertifiedKey.Role, names: [String]) throws -> Certificate {
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.notCertificateAuthority)
            Critical(KeyUsage(digitalSignature: true))
            try ExtendedKeyUsage(role == .member ? [.serverAuth, .clientAuth] : [.clientAuth])
            SubjectKeyIdentifier(hash: subject)
            AuthorityKeyIdentifier(keyIdentifier: SubjectKeyIdentifier(hash: key.publicKey).keyIdentifier)
            if role == .member { SubjectAlternativeNames(names.compactMap(Self.alternativeName)) }
        }
        return try sign(subject, as: role.subject(), extensions)
    }

    private func name() throws -> DistinguishedName {
        try DistinguishedName { CommonName(Self.namePrefix + fingerprint) }
    }

    /// The certificate is valid whatever a clock says (RFC 5280, section 4.1.2.5).
    private func sign(
        _ publicKey: Certificate.PublicKey, as subject: DistinguishedName, _ extensions: Certificate.Extensions
    ) throws -> Certificate {
        // At most 20 octets with the sign (section 4.1.2.2), which the library's own random numbers exceed.
        let serialNumber = Certificate.SerialNumber(bytes: [1] + (0..<16).map { _ in UInt8.random(in: .min ... .max) })
        return try Certificate(
            version: .v3, serialNumber: serialNumber, publicKey: publicKey,
            notValidBefore: Date(timeIntervalSince1970: 0), notValidAfter: Date(timeIntervalSince1970: 253_402_300_799),
            issuer: name(), subject: subject, signatureAlgorithm: .ecdsaWithSHA256, extensions: extensions,
            issuerPrivateKey: key)
    }

    static func alternativeName(_ name: String) -> GeneralName? {
        // The ranges are `sin_addr` and `sin6_addr`, whose names only the C modules of each system make visible.
        let address: [UInt8]? =
            switch try? SocketAddress(ipAddress: name, port: 0) {
            case .v4(let socket): withUnsafeBytes(of: socket.address) { Array($0[4..<8]) }
            case .v6(let socket): withUnsafeBytes(of: socket.address) { Array($0[8..<24]) }
            default: nil
            }
        if let address { return .ipAddress(ASN1OctetString(contentBytes: address[...])) }
        // One name with other characters would make strict clients refuse the certificate.
        let isHostName = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
        guard isHostName, !name.isEmpty else { return nil }
        return .dnsName(String(name.lowercased().dropLast(name.hasSuffix(".") ? 1 : 0)))
    }
}

extension CertifiedKey.Role {
    func subject() throws -> DistinguishedName {
        try DistinguishedName { CommonName("Toystore \(rawValue)") }
    }
}
#endif
