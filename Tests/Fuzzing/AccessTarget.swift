import StateMachines

@testable import AccessControl
@testable import NodeHTTPAPI

extension FuzzTarget {
    /// The file `access`, the messages about tokens, and the field `Authorization`.
    static func access() -> FuzzTarget {
        let grants: Grants = Grants(read: [ByteBuffer(string: "cart/")], write: [ByteBuffer()])
        let token: AccessToken = AccessToken(id: AccessTokenID(number: 1), name: "shop", grants: grants, expires: 9)
        let ledger: AccessLedger = AccessLedger(
            plaintext: .allowed, tokens: [token], revoked: [AccessTokenID(number: 2)])
        var security: MemberSecurity = MemberSecurity(secrets: ["a", "b"])
        security.plaintextUsers = [PlaintextUser(host: "host", interface: "rpc", secondsAgo: 3)]
        let survey: SecuritySurvey = SecuritySurvey(members: [
            .init(name: "n1", finding: .secure(security)), .init(name: "n2", finding: .silent("reason")),
        ])
        let commands: [SecurityCommand] = [
            .report, .create(token), .revoke(name: "shop"), .require(isForced: true), .restore(ledger),
        ]
        let answer: SecurityAnswer = SecurityAnswer(
            outcome: .unconfirmed, reason: "reason", lagging: ["n2"], ledger: ledger, survey: survey)
        return FuzzTarget(oneOf: [
            FuzzTarget(
                [StoredAccess(ledger)], isUnique: true, decode: { try StoredAccess(decoding: &$0) },
                encode: { $1.writeImmutableBuffer($0.encoded) },
                use: { require($0.ledger.merging(ledger) == ledger.merging($0.ledger), "a merge depends on its order") }
            ),
            FuzzTarget(
                commands, isUnique: false, decode: SecurityCommand.init, encode: { $0.encode(into: &$1) },
                use: { _ = try? $0.addition(to: ledger, after: survey) }),
            FuzzTarget(
                [answer], isUnique: false, decode: { try SecurityAnswer(decoding: &$0) },
                encode: { $0.encode(into: &$1) }, use: { _ = ($0.survey.rotation, $0.survey.hasMajority) }),
            FuzzTarget(
                [LedgerReply(ledger, security: security)], isUnique: false, decode: { try LedgerReply(decoding: &$0) },
                encode: { $0.encode(into: &$1) }),
            FuzzTarget(texts: ["Bearer toy_00", "Basic dXNlcjp0b3lfMDA="]) { _ = HTTPLogin.token(in: $0) },
        ])
    }
}
