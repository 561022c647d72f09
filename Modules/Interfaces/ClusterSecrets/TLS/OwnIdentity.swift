#if TLS
import NIOSSL

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// An operator's own certificate and its key, checked against each other.
struct OwnIdentity: Sendable {
    /// The path from the certificate towards its authority, which some clients need in order, and then all others.
    let chain: [NIOSSLCertificateSource]
    let key: NIOSSLPrivateKeySource
    /// The time in which all certificates of that path are valid, in seconds since 1970.
    let validity: (start: Int64, end: Int64)
    /// What could not be checked, as a warning.
    let doubt: String?

    init(_ files: OwnCertificate) throws(SecretFailure) {
        let certificates: [NIOSSLCertificate] = try files.chain.certificates()
        let links: [ChainLink] = certificates.map(ChainLink.init)
        key = .privateKey(try files.key.privateKey())
        guard !links[0].hasKeyOfP224 else { throw files.key.unsupportedKey }
        let path = CertificatePath(
            from: links[0], through: Array(links.dropFirst()),
            to: try files.authorities?.certificates().map(ChainLink.init) ?? [], at: Int(Date().timeIntervalSince1970))
        let ordered: [NIOSSLCertificate] = path.links.map(\.certificate)
        chain = (ordered + certificates.filter { !ordered.contains($0) }).map { .certificate($0) }
        validity = path.validity
        guard (try? TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: key).context()) != nil
        else {
            throw SecretFailure(
                "the key in \(files.key.path) is not that of the certificate in \(files.chain.path), which must be the "
                    + "first there")
        }
        if let authorities = files.authorities, !path.reachesAuthority {
            throw SecretFailure(
                "no CA in \(authorities.path) has signed the certificate in \(files.chain.path); "
                    + "intermediate certificates belong after it in that file")
        }
        doubt =
            path.reachesAuthority && !path.isVerified
            ? "the chain in \(files.chain.path) names the CA, but the node cannot check a signature of its algorithm: "
                + "check it with openssl verify" : nil
    }
}
#endif
