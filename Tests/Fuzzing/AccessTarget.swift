import NIOHTTP1
import StateMachines

@testable import AccessControl
@testable import NodeHTTPAPI

extension FuzzTarget {
    /// The file `access`, the messages about tokens, and the field `Authorization`.
    static func access() -> FuzzTarget {
        var grants: Grants = Grants(read: [ByteBuffer(string: "cart/")], write: [ByteBuffer()])
        grants.readTables = ["shop-"]
        let keyring: Keyring = Keyring(secrets: ["a", "b"], seal: { text, _, _ in text }, open: { box, _, _ in box })
        let token: AccessToken = AccessToken(id: AccessTokenID(number: 1), name: "shop", grants: grants, expires: 9)
        let ledger: AccessLedger = AccessLedger(
            plaintext: .allowed, tokens: [token], revoked: [AccessTokenID(number: 2)],
            keys: [SealedKey(ByteBuffer(), of: token.id, with: keyring)])
        var security: MemberSecurity = MemberSecurity(secrets: ["a", "b"])
        security.plaintextUsers = [PlaintextUser(host: "host", interface: "rpc", secondsAgo: 3)]
        let survey: SecuritySurvey = SecuritySurvey(members: [
            .init(name: "n1", finding: .secure(security)), .init(name: "n2", finding: .silent("reason")),
        ])
        let commands: [SecurityCommand] = [
            .report, .create(token), .revoke(name: "shop"), .require(isForced: true), .restore(ledger),
            .createSigner(token, text: ByteBuffer(string: "toy_00")),
        ]
        let answer: SecurityAnswer = SecurityAnswer(
            outcome: .unconfirmed, reason: "reason", lagging: ["n2"], ledger: ledger, survey: survey)
        let signed: String =
            "AWS4-HMAC-SHA256 Credential=\(token.id.accessKeyID)/19700101/local/dynamodb/aws4_request, "
            + "SignedHeaders=host;x-amz-target, Signature=00 19700101T000000Z"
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
            FuzzTarget(texts: [signed]) { text in
                let fields: HTTPHeaders = ["X-Amz-Date": String(text.suffix(16))]
                _ = (SignatureField(text)?.region, try? SignatureField(text)?.signature(of: fields, at: 0))
            },
        ])
    }
}
