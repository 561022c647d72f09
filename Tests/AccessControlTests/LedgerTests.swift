import StateMachines
import Testing

@testable import AccessControl

@Suite struct LedgerTests {
    /// Draws a ledger from few tokens, of which each has two different records.
    private static func ledger(using generator: inout SeededGenerator) -> AccessLedger {
        let tokens = (0..<generator.below(6)).map { _ in AccessToken(generator.below(6), name: "n\(generator.below(2))")
        }
        let revoked = (0..<generator.below(3)).map { _ in AccessTokenID(number: generator.below(6)) }
        let plaintext = AccessLedger.Plaintext(rawValue: UInt8(generator.below(3))) ?? .undecided
        return AccessLedger(plaintext: plaintext, tokens: tokens, revoked: revoked)
    }

    @Test func `a merge is commutative, associative and idempotent`() {
        for seed in 0..<500 as Range<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let (a, b) = (Self.ledger(using: &generator), Self.ledger(using: &generator))
            let c = Self.ledger(using: &generator)
            #expect(a.merging(b) == b.merging(a), "seed \(seed)")
            #expect(a.merging(b).merging(c) == a.merging(b.merging(c)), "seed \(seed)")
            #expect(a.merging(a) == a && a.merging(AccessLedger()) == a, "seed \(seed)")
            #expect(a.merging(b).covers(a) && (a.covers(b) && b.covers(a)) == (a == b), "seed \(seed)")
        }
    }

    @Test func `a merge has all revocations, the other tokens, and the stricter rule for plaintext`() {
        for seed in 0..<500 as Range<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let (a, b) = (Self.ledger(using: &generator), Self.ledger(using: &generator))
            let merged = a.merging(b)
            for id in (0..<6).map(AccessTokenID.init(number:)) {
                let isRevoked = a.isRevoked(id) || b.isRevoked(id)
                #expect(merged.isRevoked(id) == isRevoked, "seed \(seed)")
                #expect(
                    merged[id]?.name == (isRevoked ? nil : [a[id], b[id]].compactMap { $0?.name }.min()), "seed \(seed)"
                )
            }
            let strictest = [.forbidden, .allowed, .undecided].first { [a.plaintext, b.plaintext].contains($0) }
            #expect(merged.plaintext == strictest, "seed \(seed)")
        }
    }

    @Test func `grants allow the keys that begin with a prefix, and an administrator all keys`() {
        let grants = Grants(read: [ByteBuffer(string: "a/")], write: [ByteBuffer(string: "b")])
        let keys = ["", "a", "a/", "a/1", "b", "ba/"].map { ByteBuffer(string: $0) }
        #expect(keys.map(grants.allowsReading(_:)) == [false, false, true, true, false, false])
        #expect(keys.map(grants.allowsWriting(_:)) == [false, false, false, false, true, true])
        #expect(keys.allSatisfy(Grants(read: [ByteBuffer()]).allowsReading(_:)))
        #expect(!keys.contains(where: Grants(read: [ByteBuffer()]).allowsWriting(_:)))
        let all = Grants(isAdministrator: true)
        #expect(keys.allSatisfy { all.allowsReading($0) && all.allowsWriting($0) })
    }

    @Test func `a name needs no quotes`() {
        for name in ["a", "a-b_c.d@e9", String(repeating: "x", count: 64)] { #expect(AccessToken.isName(name)) }
        for name in ["", "-a", "a b", "a\n", "é", "a/b", String(repeating: "x", count: 65)] {
            #expect(!AccessToken.isName(name), "\(name)")
        }
    }

    @Test func `a member starts without a secret only while its file allows plaintext`() {
        func start(_ plaintext: AccessLedger.Plaintext?, isMember: Bool = true) -> StoredAccess.Start {
            StoredAccess.start(
                from: plaintext.map { StoredAccess(AccessLedger($0)) }, isMember: isMember, hasSecret: false)
        }
        #expect([start(nil), start(.allowed), start(.forbidden, isMember: false)] == [.open, .open, .open])
        #expect([start(.undecided), start(.forbidden)] == [.refused, .refused])
    }

    @Test func `with a secret, only a former member of a plaintext cluster begins with plaintext`() {
        let stored = StoredAccess(AccessLedger(.allowed, tokens: [1]))
        #expect(StoredAccess.start(from: stored, isMember: true, hasSecret: true) == .guarded(stored))
        #expect(
            StoredAccess.start(from: nil, isMember: true, hasSecret: true)
                == .guarded(StoredAccess(AccessLedger(.allowed))))
        for left in [nil, stored] {
            let new = StoredAccess(AccessLedger(.undecided), hasJoinedWithSecret: true)
            #expect(StoredAccess.start(from: left, isMember: false, hasSecret: true) == .guarded(new))
        }
    }
}
