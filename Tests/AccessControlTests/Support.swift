import StateMachines

@testable import AccessControl

extension AccessToken {
    /// Creates the token with a number, which is named after it unless it has a `name`.
    init(_ number: UInt64, name: String? = nil, grants: Grants = Grants()) {
        self.init(id: AccessTokenID(number: number), name: name ?? "token-\(number)", grants: grants)
    }
}

extension AccessLedger {
    init(_ plaintext: Plaintext, tokens: [UInt64] = [], revoking revoked: [UInt64] = []) {
        self.init(
            plaintext: plaintext, tokens: tokens.map { AccessToken($0) },
            revoked: revoked.map(AccessTokenID.init(number:)))
    }
}

extension SecuritySurvey {
    /// Creates a survey of the members a, b and so on, which have these secrets; `nil` stands for a silent one.
    init(secrets: [[String]?]) {
        self.init(
            members: zip("abcdefghijklmnop", secrets).map { name, secrets in
                Member(
                    name: "\(name)", finding: secrets.map { .secure(MemberSecurity(secrets: $0)) } ?? .silent("down"))
            })
    }
}

/// The `LedgerSync` of the member a, with a clock.
struct TestNode {
    static let a: NodeID = NodeID(high: 0, low: 1)
    static let b: NodeID = NodeID(high: 0, low: 2)
    static let c: NodeID = NodeID(high: 0, low: 3)
    static let security: MemberSecurity = MemberSecurity(secrets: ["s"])

    var machine: LedgerSync
    var now: Instant = .zero

    /// Creates a node that knows no members yet.
    init(stored: AccessLedger) {
        machine = LedgerSync(of: Self.a, stored: stored)
    }

    /// Creates a node that is in step with b and c.
    init(inStepWith ledger: AccessLedger) {
        self.init(stored: ledger)
        _ = receive(.members([Self.a: "a", Self.b: "b", Self.c: "c"]))
        for peer in [Self.b, Self.c] { _ = hear(ledger, from: peer) }
    }

    mutating func receive(_ event: LedgerSync.Event) -> [LedgerSync.Effect] {
        var effects = Effects<LedgerSync.Effect>()
        machine.receive(event, at: now, into: &effects)
        return effects.takeAll()
    }

    mutating func wait(milliseconds: Int) -> [LedgerSync.Effect] {
        var effects = Effects<LedgerSync.Effect>()
        now = now.advanced(by: .milliseconds(milliseconds))
        machine.expire(at: now, into: &effects)
        return effects.takeAll()
    }

    mutating func hear(_ ledger: AccessLedger, from peer: NodeID) -> [LedgerSync.Effect] {
        receive(.replied(.answered(LedgerReply(ledger, security: Self.security)), by: peer))
    }

    mutating func miss(_ peer: NodeID) -> [LedgerSync.Effect] { receive(.replied(.silent("down"), by: peer)) }

    mutating func run(_ command: SecurityCommand?) -> [LedgerSync.Effect] {
        receive(.command(command, request: 1, own: Self.security))
    }
}

extension LedgerSync.Effect {
    /// Returns the effects of a change at a node with no write and no exchange under way.
    static func spread(_ ledger: AccessLedger) -> [Self] {
        [.adopt(ledger), .store(ledger), .ask(TestNode.b, ledger), .ask(TestNode.c, ledger)]
    }

    /// Returns the answer to ``TestNode/run(_:)``, in whose survey the members `silent` have not answered.
    static func answer(
        _ outcome: SecurityAnswer.Outcome, _ ledger: AccessLedger, reason: String = "", lagging: [String] = [],
        silent: [String: String] = [:]
    ) -> Self {
        let members = ["a", "b", "c"].map { name in
            SecuritySurvey.Member(name: name, finding: silent[name].map { .silent($0) } ?? .secure(TestNode.security))
        }
        let answer = SecurityAnswer(
            outcome: outcome, reason: reason, lagging: lagging, ledger: ledger, survey: SecuritySurvey(members: members)
        )
        return .finish(answer, request: 1)
    }
}
