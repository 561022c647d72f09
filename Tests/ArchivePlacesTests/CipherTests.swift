#if TLS
import ClusterArchive
import ArchivePlaces
import FoundationEssentials
import NIOCore
import Testing

struct CipherTests {
    private let key: String = String(repeating: "ab", count: 32)
    private let otherKey: String = String(repeating: "cd", count: 32)
    private let context: ByteBuffer = ByteBuffer(string: "context")

    @Test(arguments: ["", "rows"])
    func bytesOpenOnlyUnchangedWithTheirKeyAndContext(text: String) async throws {
        try await Site.with { site in
            let cipher = try ArchiveKey.cipher(fromFile: site.write(key + "\r\n", to: "key"))
            let other = try ArchiveKey.cipher(fromFile: site.write(otherKey, to: "other"))
            let sealed = try cipher.seal(ByteBuffer(string: text), context: context)
            #expect(cipher.open(sealed, context: context) == ByteBuffer(string: text))
            #expect(cipher.open(sealed, context: ByteBuffer()) == nil)
            #expect(other.open(sealed, context: context) == nil)
            let again = try cipher.seal(ByteBuffer(string: text), context: context)
            #expect(again.getBytes(at: 0, length: 16) != sealed.getBytes(at: 0, length: 16))
            for index in 0..<sealed.readableBytes {
                var bytes = [UInt8](buffer: sealed)
                bytes[index] ^= 1
                #expect(cipher.open(ByteBuffer(bytes: bytes), context: context) == nil)
                #expect(cipher.open(ByteBuffer(bytes: bytes.prefix(index)), context: context) == nil)
            }
        }
    }

    /// Node.js has sealed these bytes, in the documented layout.
    @Test func storedBytesOpen() async throws {
        let sealed = try #require(
            Data(base64Encoded: "AQEBAQEBAQEBAQEBAQEBAQICAgICAgICAgICAsr7mC4/KhoOYFSiRNIZ3rAwcGvh"))
        try await Site.with { site in
            let cipher = try ArchiveKey.cipher(fromFile: site.write(key, to: "key"))
            #expect(cipher.open(ByteBuffer(bytes: sealed), context: context) == ByteBuffer(string: "rows"))
        }
    }

    @Test func aFileMustHaveExactlyOneKey() async throws {
        try await Site.with { site in
            for text in ["", "a hidden password", key + "0", "\(key)\n\(otherKey)"] {
                let path = try site.write(text, to: "key")
                await expectFailure(.invalid, "openssl rand -hex 32") { try ArchiveKey.cipher(fromFile: path) }
            }
            await expectFailure(.invalid, "not its content") { try ArchiveKey.cipher(fromFile: key) }
        }
    }
}
#endif
