import AccessControl
import ClusterSecrets
import Logging
import NIOCore
import NIOEmbedded
import NodeControl
import NodeGate
import Testing

@testable import NodeSecurity

/// The limits of connections, in virtual time.
@Suite struct GuestListTests {
    private let loop = EmbeddedEventLoop()
    private let logins = Logins(keepsPlaintext: true) { AccessTokenID(number: UInt64($0.readableBytes)) }
    private let guests: GuestList
    private let token = AccessToken(id: AccessTokenID(number: 1), name: "app", grants: Grants(), expires: 1000)

    init() {
        let audit = AuditLog(logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        guests = GuestList(logins: logins, audit: audit, strangerLimit: 4)
        logins.update(to: AccessLedger(plaintext: .forbidden, tokens: [token]), at: 0)
    }

    private func connect(_ transport: Guest.Transport, via interface: RequestInterface = .redis) throws -> Guest {
        let channel = EmbeddedChannel(loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "10.0.0.1", port: 1)).wait()
        let watch = GuestWatch(guests.add(channel, via: interface))
        try channel.pipeline.syncOperations.addHandler(watch)
        watch.open(transport)
        return watch.guest
    }

    private func loggedIn(via interface: RequestInterface = .redis) throws -> Guest {
        let guest = try connect(.encrypted(nil), via: interface)
        try guest.logIn(token: ByteBuffer(string: "1"), name: nil)
        return guest
    }

    /// Lets time pass, and returns which connections are still open.
    private func open(_ all: [Guest], after seconds: Int64 = 0, secrets: [String] = ["a"]) -> [Bool] {
        loop.advanceTime(by: .seconds(seconds))
        guests.sweep(at: loop.now, secrets: secrets)
        return all.map(\.channel.isActive)
    }

    @Test func `a handshake and a login have time limits`() throws {
        let all = try [connect(.handshaking), connect(.undecided), connect(.plaintext), connect(.encrypted(nil))]
        #expect(open(all, after: 5) == [true, true, true, true])
        #expect(open(all, after: 1) == [false, true, true, true])
        let client = try loggedIn()
        #expect(open(all, after: 25) == [false, false, false, false])
        #expect(open([client], after: 3600) == [true])
    }

    @Test func `refused logins do not extend the time limit`() throws {
        let guest = try connect(.encrypted(nil))
        #expect(open([guest], after: 29) == [true])
        #expect(throws: LoginRefusal.unknown) { try guest.logIn(token: ByteBuffer(string: "wrong"), name: nil) }
        #expect(open([guest], after: 2) == [false])
    }

    @Test func `a stranger may send little`() throws {
        let all = try [connect(.encrypted(nil)), connect(.plaintext), loggedIn()]
        for (count, expected) in [(64 << 10, [true, true, true]), (1, [false, false, true])] {
            for guest in all {
                try (guest.channel as? EmbeddedChannel)?.writeInbound(ByteBuffer(repeating: 0, count: count))
            }
            #expect(open(all) == expected)
        }
    }

    @Test func `new strangers displace old ones, and never a client that has logged in`() throws {
        let client = try loggedIn()
        let strangers = try (0..<10).map { _ in
            loop.advanceTime(by: .milliseconds(1))
            return try connect(.undecided)
        }
        #expect(open([client] + strangers) == [true] + (0..<10).map { $0 >= 6 })
    }

    @Test(arguments: [true, false])
    func `a revocation and an expiry end the connections at every port`(isRevoked: Bool) throws {
        let all = try [RequestInterface.rpc, .http, .redis].map(loggedIn)
        #expect(open(all) == [true, true, true])
        logins.update(
            to: isRevoked ? AccessLedger(plaintext: .forbidden, revoked: [token.id]) : nil, at: isRevoked ? 0 : 1000)
        #expect(logins.denial(of: ClientOperation(.status), to: all[0].caller.principal) != nil)
        #expect(open(all) == [false, false, false])
    }

    @Test func `users of plaintext are told, and cut off once TLS is required`() throws {
        logins.update(to: AccessLedger(plaintext: .allowed), at: 0)
        let all = try [connect(.plaintext), connect(.plaintext, via: .http), connect(.plaintext, via: .rpc)]
        for (guest, isClient) in zip(all, [true, true, false]) { try guest.enterInPlaintext(isClient: isClient) }
        #expect(logins.denial(of: ClientOperation(.security), to: all[0].caller.principal) != nil)
        all[1].channel.close(promise: nil)
        loop.run()
        #expect(open(all, after: 60) == [true, false, true])
        #expect(
            guests.plaintextUsers(at: loop.now) == [
                PlaintextUser(host: "10.0.0.1", interface: "redis", secondsAgo: 0),
                PlaintextUser(host: "10.0.0.1", interface: "http", secondsAgo: 60),
            ])
        logins.update(to: AccessLedger(plaintext: .forbidden), at: 0)
        #expect(open(all) == [false, false, false])
    }

    @Test func `a dropped secret ends the connections of those that have not proved the next`() throws {
        func key(_ number: UInt8, _ secrets: Set<String>) -> Guest.Transport {
            .encrypted(CertifiedKey(role: .member, publicKey: [number], secrets: secrets))
        }
        let all = try [connect(key(1, ["a"]), via: .rpc), connect(key(2, ["a"]), via: .rpc)]
        try connect(key(1, ["a", "b"]), via: .rpc).channel.close(promise: nil)
        #expect(open(all, after: 60, secrets: ["a", "b"]) == [true, true])
        #expect(open(all, after: 5, secrets: ["b"]) == [true, false])
    }
}
