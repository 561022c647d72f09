import AccessControl
import NIOCore
import NIOEmbedded
import Testing

@testable import ClusterSecrets

#if TLS
import NIOSSL

@Suite struct CryptographyTests {
    private final class Anchor: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
    }

    private typealias Outcome = Result<CertifiedKey?, any Error>

    private let cryptography: any Cryptography
    private let old = ClusterSecret()
    private let new = ClusterSecret()
    private let foreign = ClusterSecret()

    init() throws {
        cryptography = try BuiltInCryptography.get()
    }

    private func node(_ secrets: ClusterSecret...) throws -> any NodeCredentials {
        try cryptography.credentials(
            from: secrets, seed: ClusterSecret(), names: ["localhost"], own: nil, oldest: .tls13)
    }

    private func client(trusting secrets: ClusterSecret...) throws -> any TLSConnector {
        let text = try secrets.map(cryptography.authority(of:)).joined(separator: "\n")
        return try cryptography.connector(trusting: SmallFile(path: "ca", bytes: Array(text.utf8)))
    }

    /// Runs a handshake in memory, and returns what each end has learned of the other.
    private func handshake(
        from initiator: any TLSConnector, to acceptor: any NodeCredentials
    ) throws -> (initiator: Outcome, acceptor: Outcome) {
        let (loop, anchor) = (EmbeddedEventLoop(), Anchor())
        let ends = [EmbeddedChannel(loop: loop), EmbeddedChannel(handler: anchor, loop: loop)]
        for end in ends { try end.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait() }
        let accepting = acceptor.accept(on: ends[1], after: anchor, asksForCertificate: true)
        let connecting = initiator.connect(on: ends[0], to: "localhost")
        for turn in 0..<8 {
            loop.run()
            while let bytes = try? ends[turn % 2].readOutbound(as: ByteBuffer.self) {
                _ = try? ends[1 - turn % 2].writeInbound(bytes)
            }
        }
        for end in ends { end.close(promise: nil) }
        loop.advanceTime(by: .seconds(1))
        return (Result { try connecting.wait() }, Result { try accepting.wait() })
    }

    /// The values are those of Python's `cryptography`. A change would split a cluster during its upgrade.
    @Test func `the derivations do not change`() throws {
        let secret = try ClusterSecret.all(
            in: SmallFile(path: "", bytes: Array(repeating: UInt8(ascii: "1"), count: 64)))[0]
        #expect(cryptography.fingerprint(of: secret) == "a9a347031275374d")
        #expect(cryptography.identity(ofToken: ByteBuffer(string: "abc")).description == "ba7816bf")
        let sealed = try ByteBuffer(
            plainHexEncodedBytes: "8102020202020202020202020202020202030303030303030303030303"
                + "65aea505d6638a301fdf8924c8550449d59ddbd1")
        #expect(try node(secret).open(sealed) == ByteBuffer(string: "ping"))
        let authority = """
            -----BEGIN CERTIFICATE-----
            MIIBQjCB6aADAgECAgEBMAoGCCqGSM49BAMCMCsxKTAnBgNVBAMMIFRveXN0b3Jl
            IHNlY3JldCBhOWEzNDcwMzEyNzUzNzRkMB4XDTIwMDEwMTAwMDAwMFoXDTIxMDEw
            MTAwMDAwMFowKzEpMCcGA1UEAwwgVG95c3RvcmUgc2VjcmV0IGE5YTM0NzAzMTI3
            NTM3NGQwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQXO3Imi64JZNf1hF2VUJkK
            tzM27ShZkRU8Mex2KT+O5lzeTIvZ2L42CxoYxHT7AX9R8P0DGjgwEDc56q0xICO3
            MAoGCCqGSM49BAMCA0gAMEUCIQCCjK+/9UckA+uSku84z+XJwiwxk+oTMisd+s49
            oerXGgIgfn/SBTto+19mA2ifoOa6hmQym70OhGpMNLC1x5GB3OM=
            -----END CERTIFICATE-----
            """
        let connector = try cryptography.connector(trusting: SmallFile(path: "ca", bytes: Array(authority.utf8)))
        #expect(try handshake(from: connector, to: node(secret)).initiator.get()?.role == .member)
    }

    @Test func `members connect exactly if they have a secret in common`() throws {
        let files = [[old], [old, new], [new], [new, foreign], [foreign]]
        for (left, right) in files.flatMap({ left in files.map { (left, $0) } }) {
            let common = Set(left.filter(right.contains).map(cryptography.fingerprint(of:)))
            let nodes = try [left, right].map {
                try cryptography.credentials(
                    from: $0, seed: ClusterSecret(), names: ["elsewhere"], own: nil, oldest: .tls13)
            }
            let (initiator, acceptor) = try handshake(from: nodes[0], to: nodes[1])
            for outcome in [initiator, acceptor] {
                if common.isEmpty {
                    let failure = #expect(throws: HandshakeFailure.self) { try outcome.get() }
                    #expect(failure?.description.contains("secret") == true)
                } else {
                    let key = try outcome.get()
                    #expect(key?.role == .member && key?.secrets == common)
                }
            }
        }
    }

    @Test func `only the secret proves a role, and that of a client is not a member's`() throws {
        let administrator = try cryptography.connector(administering: [new])
        #expect(try handshake(from: administrator, to: node(old, new)).acceptor.get()?.role == .administrator)
        #expect(try handshake(from: client(trusting: old), to: node(old)).acceptor.get() == nil)
        #expect(throws: HandshakeFailure.self) {
            try handshake(from: client(trusting: foreign), to: node(old)).initiator.get()
        }
    }

    @Test func `a copy of a member's certificate proves nothing for another key`() throws {
        let identities = try [foreign, old].map { try DerivedIdentity(.member, of: [$0], seed: ClusterSecret()) }
        let chain = identities.flatMap(\.chain).compactMap { source -> NIOSSLCertificate? in
            if case .certificate(let certificate) = source { certificate } else { nil }
        }
        #expect(identities[1].authorities.verify(chain) == nil)
        #expect(identities[1].authorities.verify(chain.reversed())?.role == .member)
    }

    @Test func `a serial number has at most 20 octets with its sign`() throws {
        let pems = try (0..<32).map { _ in try cryptography.authority(of: old) }
        let numbers = try pems.map { try NIOSSLCertificate(bytes: Array($0.utf8), format: .pem).serialNumber }
        #expect(numbers.allSatisfy { $0.count + ($0[0] < 0x80 ? 0 : 1) <= 20 })
        #expect(Set(numbers).count == numbers.count)
    }

    @Test func `a sealed datagram is hidden, and opens only whole and with its secret`() throws {
        let datagram = ByteBuffer(string: "n1 is alive")
        let sealed = try node(old, new).seal(datagram)
        #expect(try sealed.map(node(old).open) == [datagram, nil])
        #expect(try sealed.map(node(foreign, new).open) == [nil, datagram])
        #expect(sealed[0].readableBytesView.firstRange(of: "alive".utf8) == nil)
        let recipient = try node(old)
        for index in 0..<sealed[0].readableBytes {
            var bytes = Array(sealed[0].readableBytesView)
            #expect(recipient.open(ByteBuffer(bytes: bytes[..<index])) == nil)
            bytes[index] ^= 1
            #expect(recipient.open(ByteBuffer(bytes: bytes)) == nil)
        }
    }
}
#else
@Test func `a build without the trait says what it lacks`() {
    let failure = #expect(throws: SecretFailure.self) { try BuiltInCryptography.get() }
    #expect(failure?.description.contains("--traits TLS") == true)
}
#endif
