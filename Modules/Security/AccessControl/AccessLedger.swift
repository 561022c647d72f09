import PlantedBugs
import StateMachines

/// Who may use a cluster: its tokens, its revocations, and whether it serves plaintext. Every member stores all of it.
///
/// A ledger only grows, and merges are commutative, associative and idempotent. So members agree once they have heard
/// of each other, and an old disk or backup cannot undo a revocation or allow plaintext again.
package struct AccessLedger: Hashable, Sendable {
    /// Whether connections without TLS are served. A later case wins a merge.
    package enum Plaintext: UInt8, Sendable {
        /// A new node has not heard from a member yet. It serves no plaintext.
        case undecided
        /// The cluster was created without a secret, and nobody has required TLS yet.
        case allowed
        case forbidden
    }

    /// The number of tokens from which no further one is created.
    package static let tokenLimit: Int = 1024
    /// The number of revocations beyond which no further token is created. A revocation itself is never refused.
    package static let revocationLimit: Int = 100_000

    package private(set) var plaintext: Plaintext
    private var tokensByID: [AccessTokenID: AccessToken] = [:]
    private var revoked: Set<AccessTokenID> = []

    package init(plaintext: Plaintext = .undecided, tokens: [AccessToken] = [], revoked: [AccessTokenID] = []) {
        self.plaintext = plaintext
        self.revoked = Set(revoked)
        for token in tokens { add(token) }
    }

    /// The tokens that are not revoked, expired ones too, by name.
    package var tokens: [AccessToken] { tokensByID.values.sorted { ($0.name, $0.id) < ($1.name, $1.id) } }

    /// The tokens and revocations alone, as a backup has them.
    package var withoutPlaintext: AccessLedger {
        var ledger = self
        ledger.plaintext = .undecided
        return ledger
    }

    /// Whether the ledger is over one of its limits. Concurrent changes at several members can take it there.
    var isOverLimit: Bool { tokensByID.count > Self.tokenLimit || revoked.count > Self.revocationLimit }

    package subscript(id: AccessTokenID) -> AccessToken? { tokensByID[id] }

    package func isRevoked(_ id: AccessTokenID) -> Bool { revoked.contains(id) }

    /// Returns the ledger that has everything of both.
    package func merging(_ other: AccessLedger) -> AccessLedger {
        var merged = self
        if other.plaintext.rawValue > plaintext.rawValue { merged.plaintext = other.plaintext }
        merged.revoked.formUnion(other.revoked)
        merged.tokensByID = tokensByID.filter { !merged.revoked.contains($0.key) }
        if PlantedBug.tokenOutlivesRevocation.isPlanted { merged.revoked.subtract(other.tokensByID.keys) }
        // The result does not depend on the order.
        for token in other.tokensByID.values { merged.add(token) }
        return merged
    }

    /// Returns whether this ledger has everything of another.
    package func covers(_ other: AccessLedger) -> Bool { merging(other) == self }

    private mutating func add(_ token: AccessToken) {
        guard !revoked.contains(token.id) else { return }
        // Two records of one token are a client's mistake, but all members must keep the same one.
        if let known = tokensByID[token.id],
            known == token || known.encoded.readableBytesView.lexicographicallyPrecedes(token.encoded.readableBytesView)
        {
            return
        }
        tokensByID[token.id] = token
    }

    /// Writes the ledger; the module's page has the layout.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(plaintext.rawValue)
        buffer.writeList(tokens) { $0.writeImmutableBuffer($1.encoded) }
        buffer.writeList(revoked.sorted()) { $1.encode(into: &$0) }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let plaintext = Plaintext(rawValue: try buffer.decodeInteger("plaintext")) else {
            throw .invalid("plaintext")
        }
        let tokens = try buffer.decodeList("tokens", AccessToken.init(decoding:))
        let revoked = try buffer.decodeList("revocations", AccessTokenID.init(decoding:))
        self.init(plaintext: plaintext, tokens: tokens, revoked: revoked)
        // A ledger has only one encoding.
        guard zip(revoked, revoked.dropFirst()).allSatisfy(<) else { throw .invalid("revocations") }
        guard tokens == self.tokens else { throw .invalid("tokens") }
    }
}
