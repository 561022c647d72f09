#if TLS
import AccessControl
import Crypto
import NIOCore

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// The text that AWS's Signature Version 4 signs for a request, with the key that signs it.
package struct SignedText {
    private let text: [UInt8]
    private let key: SymmetricKey

    /// Derives both. The time and the scope are as in a `RequestSignature`.
    package init(canonicalRequest: String, time: String, scope: [String], secret: some Sequence<UInt8>) {
        let requestHash: String = Self.hash(of: ByteBuffer(string: canonicalRequest))
        let lines: [String] = [RequestSignature.algorithm, time, scope.joined(separator: "/"), requestHash]
        text = Array(lines.joined(separator: "\n").utf8)
        var key: SymmetricKey = SymmetricKey(data: Array("AWS4".utf8) + Array(secret))
        for part in scope {
            key = SymmetricKey(data: HMAC<SHA256>.authenticationCode(for: Array(part.utf8), using: key))
        }
        self.key = key
    }

    package static func hash(of bytes: ByteBuffer) -> String {
        bytes.withUnsafeReadableBytes { SHA256.hash(data: $0).hexadecimal }
    }

    /// The signature, in hexadecimal.
    package var code: String { HMAC<SHA256>.authenticationCode(for: text, using: key).hexadecimal }

    func hasCode(_ code: [UInt8]) -> Bool {
        HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: text, using: key)
    }
}
#endif
