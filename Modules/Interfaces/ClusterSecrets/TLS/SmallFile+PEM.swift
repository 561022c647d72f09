#if TLS
import NIOSSL

extension SmallFile {
    /// Returns the certificates in a file of PEM: at least one.
    package func certificates() throws(SecretFailure) -> [NIOSSLCertificate] {
        let count = lines.count { $0.text.starts(with: "-----BEGIN CERTIFICATE".utf8) }
        guard count > 0, let certificates = try? NIOSSLCertificate.fromPEMBytes(plainText), certificates.count == count
        else { throw SecretFailure("\(path) does not have complete certificates in PEM") }
        return certificates
    }

    /// Returns the private key in a file of PEM.
    func privateKey() throws(SecretFailure) -> NIOSSLPrivateKey {
        let texts: [String] = lines.map { String(decoding: $0.text, as: UTF8.self) }
        guard texts.contains(where: { $0.hasPrefix("-----END ") && $0.hasSuffix("PRIVATE KEY-----") }) else {
            throw SecretFailure("\(path) does not have a complete private key in PEM")
        }
        // Without a callback, BoringSSL would ask the terminal for the passphrase of an encrypted key.
        let key = try? NIOSSLPrivateKey(bytes: plainText, format: .pem) { (give: ([UInt8]) -> Void) in give([]) }
        if let key { return key }
        guard texts.contains(where: ["-----BEGIN ENCRYPTED PRIVATE KEY-----", "Proc-Type: 4,ENCRYPTED"].contains) else {
            throw unsupportedKey
        }
        throw SecretFailure("the key in \(path) has a passphrase: remove that with openssl pkey")
    }

    var unsupportedKey: SecretFailure {
        SecretFailure(
            "the key in \(path) is damaged, or of a kind that is not supported: use RSA (not RSA-PSS), P-256, P-384, "
                + "P-521 or Ed25519, in the format of OpenSSL")
    }

    /// The text without byte order marks and indentation, which BoringSSL does not skip.
    private var plainText: [UInt8] { lines.flatMap { $0.text + [UInt8(ascii: "\n")] } }
}
#endif
