import ClusterArchive
import ClusterSecrets
import NIOCore

#if TLS
import Crypto
import FoundationEssentials
#endif

/// The key of an encrypted archive: one line of 64 hexadecimal digits.
package enum ArchiveKey {
    package static func cipher(fromFile path: String) throws(ArchiveFailure) -> any Cipher {
        #if TLS
        let file: SmallFile
        do throws(SecretFailure) {
            file = try SmallFile(reading: path, allowsPipe: true)
        } catch {
            throw ArchiveFailure(.invalid, error.description)
        }
        guard let secrets = try? ClusterSecret.all(in: file), secrets.count == 1 else {
            throw ArchiveFailure(
                .invalid,
                "\(path) does not have the key of an archive: that is one line of 64 hexadecimal digits, as "
                    + "toystore secret FILE or openssl rand -hex 32 writes it")
        }
        return SaltedCipher(secret: secrets[0])
        #else
        throw ArchiveFailure(needingTLS: "an encrypted archive")
        #endif
    }
}

#if TLS
/// AES-256-GCM with a new key for each seal, because one key is safe for only 2^32 random nonces.
private struct SaltedCipher: Cipher {
    private static let saltByteCount: Int = 16

    let secret: ClusterSecret

    func seal(_ bytes: ByteBuffer, context: ByteBuffer) throws(ArchiveFailure) -> ByteBuffer {
        let salt = SymmetricKey(size: SymmetricKeySize(bitCount: 8 * Self.saltByteCount)).withUnsafeBytes { Array($0) }
        let box = try? bytes.withUnsafeReadableBytes {
            try AES.GCM.seal($0, using: key(salt), authenticating: [UInt8](buffer: context))
        }
        guard let combined = box?.combined else { throw ArchiveFailure(.unavailable, "the encryption has failed") }
        return ByteBuffer(bytes: salt + [UInt8](combined))
    }

    func open(_ sealed: ByteBuffer, context: ByteBuffer) -> ByteBuffer? {
        var rest = sealed
        guard let salt = rest.readBytes(length: Self.saltByteCount),
            let box = try? AES.GCM.SealedBox(combined: [UInt8](buffer: rest)),
            let content = try? AES.GCM.open(box, using: key(salt), authenticating: [UInt8](buffer: context))
        else { return nil }
        return ByteBuffer(bytes: content)
    }

    private func key(_ salt: [UInt8]) -> SymmetricKey { secret.key(for: "archive", salt: salt) }
}
#endif
