#if TLS
import NIOSSL
import SwiftASN1

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// The authorities at which a client's verification of a chain ends.
package struct TrustAnchors {
    /// What `openssl x509 -addtrust serverAuth` appends to a certificate: a list of trusted uses, with that one.
    private static let trustForServers: [UInt8] = [
        0x30, 0x0C, 0x30, 0x0A, 0x06, 0x08, 0x2B, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x01,
    ]

    let certificates: [NIOSSLCertificate]
    /// Whether the authorities at the system's usual paths are trusted too.
    let includesSystem: Bool

    /// Trusts these authorities, also intermediate ones. BoringSSL ends a chain at those only if they are marked so.
    package init(_ authorities: [NIOSSLCertificate], includesSystem: Bool = false) {
        self.includesSystem = includesSystem
        certificates = authorities.map { authority in
            let marked = try? NIOSSLCertificate.fromPEMBytes(
                Array(
                    PEMDocument(type: "TRUSTED CERTIFICATE", derBytes: authority.toDERBytes() + Self.trustForServers)
                        .pemString.utf8))
            return marked?.first ?? authority
        }
    }

    /// Trusts what other programs do: the file `SSL_CERT_FILE` instead of the system's authorities, and the files in
    /// the directories of `SSL_CERT_DIR` besides them.
    package init(ofSystemWith variables: [String: String]) throws(SecretFailure) {
        let directories: [Substring] = variables["SSL_CERT_DIR"]?.split(separator: ":") ?? []
        // Such a directory may be missing, and may have other files.
        let listed: [NIOSSLCertificate] = directories.flatMap { directory in
            ((try? FileManager.default.contentsOfDirectory(atPath: String(directory))) ?? []).flatMap {
                (try? SmallFile(reading: "\(directory)/\($0)").certificates()) ?? []
            }
        }
        guard let file = variables["SSL_CERT_FILE"], !file.isEmpty else {
            self.init(listed, includesSystem: true)
            return
        }
        do throws(SecretFailure) {
            self.init(try SmallFile(reading: file).certificates() + listed)
        } catch {
            throw SecretFailure("SSL_CERT_FILE: \(error)")
        }
    }

    package var clientConfiguration: TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.trustRoots = includesSystem ? .default : .certificates([])
        configuration.additionalTrustRoots = [.certificates(certificates)]
        return configuration
    }
}
#endif
