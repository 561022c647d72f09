import StateMachines

/// The secrets of a node, as far as they seal the texts of tokens. Its driver supplies the cipher.
package struct Keyring: Sendable {
    /// Seals or opens bytes for a token, under the secret with a fingerprint. Returns `nil` if it cannot.
    package typealias Cipher = @Sendable (ByteBuffer, AccessTokenID, _ secret: String) -> ByteBuffer?

    package static let empty: Keyring = Keyring(secrets: [], seal: { _, _, _ in nil }, open: { _, _, _ in nil })

    /// The fingerprints, oldest first.
    package let secrets: [String]
    let seal: Cipher
    let open: Cipher

    package init(secrets: [String], seal: @escaping Cipher, open: @escaping Cipher) {
        (self.secrets, self.seal, self.open) = (secrets, seal, open)
    }
}

/// The text of a token that signs requests, sealed once under each of the cluster's recent secrets. A signature cannot
/// be checked with the hash alone.
package struct SealedKey: Hashable, Sendable {
    private struct Seal: Hashable {
        let secret: String
        /// The number of rotations between the token's creation and this seal.
        let generation: Int
        let box: ByteBuffer

        func yields(to other: Seal) -> Bool {
            guard generation == other.generation else { return generation < other.generation }
            return box.readableBytesView.lexicographicallyPrecedes(other.box.readableBytesView)
        }
    }

    static let textByteLimit: Int = 128
    /// Older seals are dropped. This is twice the number of secrets that a node can have.
    private static let keptGenerations: Int = 8

    let id: AccessTokenID
    /// By their secrets.
    private let seals: [Seal]

    private init(_ id: AccessTokenID, _ all: [Seal]) {
        let newest: Int = all.map(\.generation).max() ?? 0
        let bySecret: [String: Seal] = Dictionary(all.map { ($0.secret, $0) }) { $0.yields(to: $1) ? $1 : $0 }
        self.id = id
        seals = bySecret.values.filter { $0.generation > newest - Self.keptGenerations }
            .sorted { $0.secret < $1.secret }
    }

    /// Seals the text of a new token under all secrets, because other members may have only one of them.
    package init(_ text: ByteBuffer, of id: AccessTokenID, with keyring: Keyring) {
        self = SealedKey(id, []).adding(text, under: keyring.secrets, generation: 0, with: keyring)
    }

    package func isSealed(under secret: String) -> Bool { seals.contains { $0.secret == secret } }

    /// Returns the token's text, or `nil` if none of the secrets has sealed it.
    package func text(with keyring: Keyring) -> ByteBuffer? {
        seals.compactMap { keyring.open($0.box, id, $0.secret) }.first
    }

    func merging(_ other: SealedKey) -> SealedKey { self == other ? self : SealedKey(id, seals + other.seals) }

    /// Returns the key with seals under the later secrets. It adds none under an earlier one, which may have leaked.
    func resealed(with keyring: Keyring) -> SealedKey {
        let later: ArraySlice<String> = keyring.secrets.drop { !isSealed(under: $0) }
        let missing: [String] = later.filter { !isSealed(under: $0) }
        guard !missing.isEmpty, let source = seals.first(where: { $0.secret == later.first }),
            let text = text(with: keyring)
        else { return self }
        return adding(text, under: missing, generation: min(source.generation + 1, Int(UInt32.max)), with: keyring)
    }

    private func adding(_ text: ByteBuffer, under secrets: [String], generation: Int, with keyring: Keyring) -> Self {
        let added: [Seal] = secrets.compactMap { secret in
            keyring.seal(text, id, secret).map { Seal(secret: secret, generation: generation, box: $0) }
        }
        return SealedKey(id, seals + added)
    }

    func encode(into buffer: inout ByteBuffer) {
        id.encode(into: &buffer)
        buffer.writeList(seals) { buffer, seal in
            buffer.writePrefixed(seal.secret)
            buffer.writeVarint(UInt64(seal.generation))
            buffer.writePrefixed(seal.box)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let id: AccessTokenID = try AccessTokenID(decoding: &buffer)
        let all: [Seal] = try buffer.decodeList("seals") { (buffer) throws(DecodingFailure) in
            Seal(
                secret: try buffer.decodePrefixedString(limit: 64, "fingerprint"),
                generation: try buffer.decodeCount(limit: Int(UInt32.max), "generation"),
                box: try buffer.decodePrefixed(limit: 2 * Self.textByteLimit, "seal").detached)
        }
        self.init(id, all)
        guard all == seals else { throw .invalid("seals") }
    }
}
