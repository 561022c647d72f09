#if TLS
import AccessControl
import Crypto
import NIOCore

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

extension Keyring {
    /// Creates a keyring that uses AES-256-GCM. Each token has its own key, so a seal cannot be moved to another one.
    init(_ secrets: [ClusterSecret]) {
        let fingerprints: [String] = secrets.map(\.fingerprint)
        func cipher(_ transform: @escaping @Sendable ([UInt8], SymmetricKey) throws -> Data?) -> Cipher {
            { bytes, token, fingerprint in
                guard let index = fingerprints.firstIndex(of: fingerprint) else { return nil }
                let key: SymmetricKey = secrets[index].key(for: "signing key", salt: token.bytes)
                return (try? transform(Array(bytes.readableBytesView), key)).map { ByteBuffer(bytes: $0) }
            }
        }
        self.init(
            secrets: fingerprints, seal: cipher { try AES.GCM.seal($0, using: $1).combined },
            open: cipher { try AES.GCM.open(AES.GCM.SealedBox(combined: $0), using: $1) })
    }
}
#endif
