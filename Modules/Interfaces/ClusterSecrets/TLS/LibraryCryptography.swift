#if TLS
import AccessControl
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

/// The cryptography of swift-nio-ssl, swift-certificates and swift-crypto.
struct LibraryCryptography: Cryptography {
    func fingerprint(of secret: ClusterSecret) -> String { secret.fingerprint }

    func authority(of secret: ClusterSecret) throws(SecretFailure) -> String {
        try preparing { try DerivedAuthority(secret).certificate().serializeAsPEM().pemString }
    }

    func identity(ofToken text: ByteBuffer) -> AccessTokenID {
        var hash = SHA256()
        text.withUnsafeReadableBytes { hash.update(bufferPointer: $0) }
        return hash.finalize().withUnsafeBytes { AccessTokenID(hash: $0) }
    }

    func isValid(_ signature: RequestSignature, of body: ByteBuffer, by text: ByteBuffer) -> Bool {
        SignedText(
            canonicalRequest: signature.canonicalHead + SignedText.hash(of: body), time: signature.time,
            scope: signature.scope, secret: text.readableBytesView
        ).hasCode(signature.code)
    }

    func credentials(
        from secrets: [ClusterSecret], seed: ClusterSecret, names: [String], own: OwnCertificate?,
        oldest: OldestTLSVersion
    ) throws(SecretFailure) -> any NodeCredentials {
        let own = try own.map(OwnIdentity.init)
        return try preparing {
            try IssuedCredentials(
                DerivedIdentity(.member, of: secrets, seed: seed, names: names), of: secrets, own: own, oldest: oldest)
        }
    }

    func connector(administering secrets: [ClusterSecret]) throws(SecretFailure) -> any TLSConnector {
        try preparing {
            let identity = try DerivedIdentity(.administrator, of: secrets, seed: ClusterSecret())
            return try DerivedConnector(trusting: identity.authorities, as: identity)
        }
    }

    func connector(trusting authorities: SmallFile?) throws(SecretFailure) -> any TLSConnector {
        let certificates = try authorities?.certificates()
        let derived = (certificates ?? []).compactMap { certificate -> TrustedAuthority? in
            guard let certificate = try? Certificate(derEncoded: certificate.toDERBytes()) else { return nil }
            let parts = certificate.subject.description.split(separator: DerivedAuthority.namePrefix)
            return parts.count == 2 ? TrustedAuthority(fingerprint: String(parts[1]), key: certificate.publicKey) : nil
        }
        guard derived.isEmpty else { return try preparing { try DerivedConnector(trusting: derived) } }
        let anchors: TrustAnchors =
            if let certificates {
                TrustAnchors(certificates)
            } else {
                try TrustAnchors(ofSystemWith: ProcessInfo.processInfo.environment)
            }
        return try preparing { try StandardConnector(trusting: anchors) }
    }

    private func preparing<Value>(_ body: () throws -> Value) throws(SecretFailure) -> Value {
        do {
            return try body()
        } catch {
            throw SecretFailure("TLS cannot be prepared: \(error)")
        }
    }
}
#endif
