#if TLS
import FoundationEssentials
import NIOSSL
import SwiftASN1
import X509

/// An operator's own certificate and its key, checked against each other.
struct OwnIdentity: Sendable {
    let chain: [NIOSSLCertificateSource]
    let key: NIOSSLPrivateKeySource
    /// The time in which all certificates of the chain are valid, in seconds since 1970.
    let validity: (start: Int64, end: Int64)

    init(_ files: OwnCertificate) throws(SecretFailure) {
        let certificates = try files.chain.certificates()
        // Without a callback, BoringSSL would ask the terminal for the passphrase of an encrypted key.
        let privateKey = try? NIOSSLPrivateKey(bytes: files.key.bytes, format: .pem) { (give: ([UInt8]) -> Void) in
            give([])
        }
        guard let privateKey else {
            throw SecretFailure("\(files.key.path) does not have a private key in PEM, without a passphrase")
        }
        (chain, key) = (certificates.map { .certificate($0) }, .privateKey(privateKey))
        validity = (
            certificates.map { Int64($0.notValidBefore) }.max() ?? 0,
            certificates.map { Int64($0.notValidAfter) }.min() ?? 0
        )
        guard (try? TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: key).context()) != nil
        else {
            throw SecretFailure("the key in \(files.key.path) is not that of the certificate in \(files.chain.path)")
        }
        guard let authorities = files.authorities else { return }
        guard Self.leads(certificates.parsed, to: try authorities.certificates().parsed) else {
            throw SecretFailure(
                "no CA in \(authorities.path) has signed the certificate in \(files.chain.path); "
                    + "intermediate certificates belong after it in that file")
        }
    }

    /// Returns whether the signatures of a chain lead to an authority. This only catches an operator's mistake early:
    /// clients verify the chain.
    private static func leads(_ chain: [Certificate], to authorities: [Certificate]) -> Bool {
        guard let first = chain.first else { return false }
        func hasSigned(_ issuer: Certificate) -> Bool { issuer.publicKey.isValidSignature(first.signature, for: first) }
        return authorities.contains(where: hasSigned)
            || chain.dropFirst().prefix(1).contains(where: hasSigned)
                && leads(Array(chain.dropFirst()), to: authorities)
    }
}

extension SmallFile {
    /// Returns the certificates in a file of PEM: at least one.
    func certificates() throws(SecretFailure) -> [NIOSSLCertificate] {
        let count = lines.count { $0.text.starts(with: "-----BEGIN CERTIFICATE".utf8) }
        guard count > 0, let certificates = try? NIOSSLCertificate.fromPEMBytes(bytes), certificates.count == count
        else { throw SecretFailure("\(path) does not have complete certificates in PEM") }
        return certificates
    }
}

extension [NIOSSLCertificate] {
    /// Those that swift-certificates can read.
    var parsed: [Certificate] { compactMap { try? Certificate(derEncoded: $0.toDERBytes()) } }
}
#endif
