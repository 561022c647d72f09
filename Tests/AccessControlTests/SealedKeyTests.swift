import StateMachines
import Testing

@testable import AccessControl

extension Keyring {
    /// Creates a keyring whose seals are the text itself.
    init(_ secrets: String...) {
        self.init(secrets: secrets, seal: { text, _, _ in text }, open: { secrets.contains($2) ? $0 : nil })
    }
}

@Suite struct SealedKeyTests {
    private static let token = AccessToken(1)
    private static let text = ByteBuffer(string: "x")
    private let key = SealedKey(text, of: token.id, with: Keyring("0"))

    private func ledger(_ key: SealedKey) -> AccessLedger { AccessLedger(tokens: [Self.token], keys: [key]) }

    @Test func `a key outlasts any number of rotations, and keeps only its recent seals in every merge`() {
        var stages = [key]
        for number in 1...20 { stages.append(stages[number - 1].resealed(with: Keyring("\(number - 1)", "\(number)"))) }
        #expect((0...20).filter { stages[20].text(with: Keyring("\($0)")) == Self.text } == Array(13...20))
        for stage in stages {
            #expect(stage.merging(stages[20]) == stages[20] && stages[20].merging(stage) == stages[20])
        }
    }

    @Test func `a key is not sealed under an earlier secret, nor by a node that cannot open it`() {
        #expect(key.resealed(with: Keyring("leaked", "0")) == key)
        #expect(key.resealed(with: Keyring("1", "2")) == key)
    }

    @Test func `members agree on one of two seals, and a revocation removes it`() {
        let other = ledger(SealedKey(ByteBuffer(string: "y"), of: Self.token.id, with: Keyring("0")))
        #expect(ledger(key).merging(other) == other.merging(ledger(key)))
        let revocation = AccessLedger(revoked: [Self.token.id])
        #expect(other.merging(revocation) == revocation && revocation.merging(other) == revocation)
    }

    @Test func `the first secret must stay until the seals under the next one are on disk`() {
        var node = TestNode(inStepWith: ledger(key))
        func advice() -> SecuritySurvey.Rotation {
            let own = node.machine.describing(MemberSecurity(secrets: ["0", "1"]))
            return SecuritySurvey(members: [.init(name: "a", finding: .secure(own))]).rotation
        }
        #expect(advice() == .adding(lacking: ["a"]))
        let effects = node.receive(.secrets(Keyring("0", "1")))
        #expect(effects == LedgerSync.Effect.spread(ledger(key.resealed(with: Keyring("0", "1")))))
        _ = node.receive(.stored(isOnDisk: false))
        #expect(advice() == .adding(lacking: ["a"]))
        _ = node.wait(milliseconds: 1000)
        _ = node.receive(.stored(isOnDisk: true))
        #expect(advice() == .dropping(keeping: ["a"]))
    }

    @Test func `a key from a member that lacks the next secret is sealed under it before it is stored`() {
        var node = TestNode(inStepWith: AccessLedger())
        _ = node.receive(.secrets(Keyring("0", "1")))
        let effects = node.receive(.asked(ledger(key), call: 1))
        #expect(effects == LedgerSync.Effect.spread(ledger(key.resealed(with: Keyring("0", "1")))))
    }
}
