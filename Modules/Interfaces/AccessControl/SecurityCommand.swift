import PlantedBugs
import StateMachines

/// What an administrator asks of the ledger.
package enum SecurityCommand: Hashable, Sendable {
    /// Tells what the members know.
    case report
    case create(AccessToken)
    /// Creates a token that can sign requests. Its text goes no further than the coordinator, which seals it.
    case createSigner(AccessToken, text: ByteBuffer)
    /// Revokes all tokens of a name.
    case revoke(name: String)
    /// Forbids plaintext for good. If it `isForced`, clients that use plaintext are cut off; members never are.
    case require(isForced: Bool)
    /// Adds the tokens and revocations of a backup.
    case restore(AccessLedger)

    /// The failure of every command at a node without a secret.
    package static let withoutSecret: String = "this node has no --secret-file"

    private enum Tag: UInt8 {
        case report = 1
        case create, revoke, require, restore, createSigner
    }

    /// Why a command is not carried out.
    struct Refusal: Error {
        let reason: String
    }

    package var createdToken: AccessToken? {
        switch self {
        case .create(let token), .createSigner(let token, _): token
        case .report, .revoke, .require, .restore: nil
        }
    }

    /// Returns what the command adds to a ledger, which has the ledgers of the members that have answered a survey.
    func addition(to ledger: AccessLedger, after survey: SecuritySurvey, with keyring: Keyring = .empty) throws(Refusal)
        -> AccessLedger
    {
        switch self {
        case .report:
            return AccessLedger()
        case .create(let token):
            guard !ledger.isRevoked(token.id) else { throw Refusal(reason: "this token was revoked") }
            guard !ledger.tokens.contains(where: { $0.name == token.name && $0.id != token.id }) else {
                throw Refusal(reason: "there is a token named \(token.name): revoke it, or choose another name")
            }
            return try Self.checked(AccessLedger(tokens: [token]), for: ledger, survey)
        case .createSigner(let token, let text):
            return AccessLedger(
                tokens: try Self.create(token).addition(to: ledger, after: survey).tokens,
                keys: [SealedKey(text, of: token.id, with: keyring)])
        case .restore(let saved):
            return try Self.checked(saved.withoutPlaintext, for: ledger, survey)
        case .revoke(let name):
            return AccessLedger(revoked: ledger.tokens.filter { $0.name == name }.map(\.id))
        case .require(let isForced):
            let silences = PlantedBug.requirementOverlooksSilentMember.isPlanted ? [] : survey.silences
            let obstacles = silences + (isForced ? [] : survey.plaintextUses)
            guard obstacles.isEmpty || ledger.plaintext == .forbidden else {
                throw Refusal(reason: Self.sentence(of: obstacles))
            }
            return AccessLedger(plaintext: .forbidden)
        }
    }

    private static func checked(
        _ tokens: AccessLedger, for ledger: AccessLedger, _ survey: SecuritySurvey
    ) throws(Refusal) -> AccessLedger {
        guard survey.hasMajority else {
            throw Refusal(reason: "a majority of the members must store a token, but \(sentence(of: survey.silences))")
        }
        guard !ledger.merging(tokens).isOverLimit else {
            throw Refusal(
                reason: "a cluster has at most \(AccessLedger.tokenLimit) tokens, expired ones included, and creates "
                    + "none after \(AccessLedger.revocationLimit) revocations")
        }
        return tokens
    }

    private static func sentence(of clauses: [String]) -> String {
        (clauses.prefix(8) + (clauses.count > 8 ? ["and \(clauses.count - 8) more"] : [])).joined(separator: "; ")
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .report:
            buffer.writeInteger(Tag.report.rawValue)
        case .create(let token):
            buffer.writeInteger(Tag.create.rawValue)
            buffer.writeImmutableBuffer(token.encoded)
        case .createSigner(let token, let text):
            buffer.writeInteger(Tag.createSigner.rawValue)
            buffer.writeImmutableBuffer(token.encoded)
            buffer.writePrefixed(text)
        case .revoke(let name):
            buffer.writeInteger(Tag.revoke.rawValue)
            buffer.writePrefixed(name)
        case .require(let isForced):
            buffer.writeInteger(Tag.require.rawValue)
            buffer.writeFlag(isForced)
        case .restore(let ledger):
            buffer.writeInteger(Tag.restore.rawValue)
            ledger.encode(into: &buffer)
        }
    }

    /// Decodes a command that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("security command")) {
        case .report: self = .report
        case .create: self = .create(try AccessToken(decoding: &buffer))
        case .createSigner:
            self = .createSigner(
                try AccessToken(decoding: &buffer),
                text: try buffer.decodePrefixed(limit: SealedKey.textByteLimit, "text"))
        case .revoke:
            let name = try buffer.decodeSentence("token name")
            guard AccessToken.isName(name) else { throw .invalid("token name") }
            self = .revoke(name: name)
        case .require: self = .require(isForced: try buffer.decodeFlag("forced"))
        case .restore: self = .restore(try AccessLedger(decoding: &buffer))
        case nil: throw .invalid("security command")
        }
        try buffer.decodeExtensions("security command")
    }
}
