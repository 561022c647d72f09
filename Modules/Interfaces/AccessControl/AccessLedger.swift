import PlantedBugs
import StateMachines

/// Who may use a cluster: its tokens, its revocations, and whether it serves plaintext. Every member stores all of it.
///
/// A ledger only grows, and merges are commutative, associative and idempotent. So members agree once they have heard
/// of each other, and an old disk or backup cannot undo a revocation or allow plaintext again.
package struct AccessLedger: Hashable, Sendable {
    /// Whether a member may serve connections without TLS. A later case wins a merge.
    package enum Plaintext: UInt8, Sendable {
        /// A new node has not heard from a member yet. It serves no plaintext.
        case undecided
        /// The cluster was created without a secret, and nobody has required TLS yet.
        case allowed
        case forbidden

        /// What the operator has to know, who may believe that the secret of one member has closed the cluster.
        package var warning: String? {
            guard self == .allowed else { return nil }
            return "TLS is not required yet: members with --keep-plaintext or without a secret serve everybody in "
                + "plaintext, until you run toystore security require"
        }
    }

    /// The number of tokens from which no further one is created.
    package static let tokenLimit: Int = 1024
    /// The number of revocations beyond which no further token is created. A revocation itself is never refused.
    package static let revocationLimit: Int = 100_000
    /// In the first byte of a ledger that ends with keys.
    private static let keysFlag: UInt8 = 4

    package private(set) var plaintext: Plaintext
    private var tokensByID: [AccessTokenID: AccessToken] = [:]
    private var revoked: Set<AccessTokenID> = []
    /// The texts of the tokens that sign requests.
    package private(set) var keys: [AccessTokenID: SealedKey] = [:]

    package init(
        plaintext: Plaintext = .undecided, tokens: [AccessToken] = [], revoked: [AccessTokenID] = [],
        keys: [SealedKey] = []
    ) {
        self.plaintext = plaintext
        self.revoked = Set(revoked)
        for token in tokens { add(token) }
        for key in keys where tokensByID[key.id] != nil { self.keys[key.id] = key }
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

    /// Whether it has access keys or grants for tables, which need format 2 of its file.
    package var needsTables: Bool { !keys.isEmpty || tokensByID.values.contains(where: \.grants.namesTables) }

    /// Whether it has grants for channels, which need format 3.
    package var needsChannelGrants: Bool { tokensByID.values.contains(where: \.grants.namesChannels) }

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
        merged.keys = keys.merging(other.keys) { $0.merging($1) }.filter { merged.tokensByID[$0.key] != nil }
        return merged
    }

    func resealed(with keyring: Keyring) -> AccessLedger {
        var ledger: AccessLedger = self
        ledger.keys = keys.mapValues { $0.resealed(with: keyring) }
        return ledger
    }

    private var sortedKeys: [SealedKey] { keys.values.sorted { $0.id < $1.id } }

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
        buffer.writeInteger(plaintext.rawValue | (keys.isEmpty ? 0 : Self.keysFlag))
        buffer.writeList(tokens) { $0.writeImmutableBuffer($1.encoded) }
        buffer.writeList(revoked.sorted()) { $1.encode(into: &$0) }
        if !keys.isEmpty { buffer.writeList(sortedKeys) { $1.encode(into: &$0) } }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let first: UInt8 = try buffer.decodeInteger("plaintext")
        guard let plaintext = Plaintext(rawValue: first & ~Self.keysFlag) else { throw .invalid("plaintext") }
        let tokens = try buffer.decodeList("tokens", AccessToken.init(decoding:))
        let revoked = try buffer.decodeList("revocations", AccessTokenID.init(decoding:))
        let hasKeys: Bool = first & Self.keysFlag != 0
        let keys: [SealedKey] = hasKeys ? try buffer.decodeList("keys", SealedKey.init(decoding:)) : []
        self.init(plaintext: plaintext, tokens: tokens, revoked: revoked, keys: keys)
        // A ledger has only one encoding.
        guard zip(revoked, revoked.dropFirst()).allSatisfy(<) else { throw .invalid("revocations") }
        guard tokens == self.tokens else { throw .invalid("tokens") }
        guard keys == sortedKeys, hasKeys != keys.isEmpty else { throw .invalid("keys") }
    }
}
