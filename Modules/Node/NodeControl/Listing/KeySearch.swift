import Causality
import KeyQueries
import StateMachines
import Storage

/// Finds a store's copies of the keys with a prefix, in the order of their tokens.
///
/// If the prefix has few keys, the key tables name their tokens. Otherwise the index offers all tokens, and the key of
/// each has to be read. It finds closed keys only if the prefix is closed.
struct KeySearch {
    /// A copy without the bytes of its values.
    struct Copy {
        let token: UInt64
        let hash: UInt64
        let state: KeyState
    }

    private let reader: ObjectReader
    private let prefix: ByteBuffer
    /// The tokens that are left of those from the key tables.
    private var candidates: ArraySlice<UInt64>?

    /// The number of index entries that were passed over unread, because either they or the prefix are closed.
    private var skippedCount: Int = 0

    /// Whether the search has passed over as many entries as one request may.
    var isSpent: Bool { skippedCount >= 1 << 18 }

    /// Creates a search for a page of keys from a token on. It may leave out what was written up to a sequence number.
    init(in reader: ObjectReader, prefix: ByteBuffer, from token: UInt64, after sequence: UInt64 = 0, limit: Int) {
        (self.reader, self.prefix) = (reader, prefix)
        // The pages of a group lie side by side in the index.
        guard !ClosedKeys.isPage(prefix) else { return }
        candidates = reader.tokens(withPrefix: prefix, from: token, after: sequence, forPageOf: limit)?[...]
    }

    /// Returns index entries as `ObjectReader.page` does, but only those that may have the prefix. The ranges of the
    /// calls must not go backwards.
    mutating func page(tokens: ClosedRange<UInt64>, limit: Int) -> (entries: [IndexEntry], next: UInt64?) {
        var (entries, next): ([IndexEntry], UInt64?) = unfilteredPage(tokens: tokens, limit: limit)
        let (count, isClosed): (Int, Bool) = (entries.count, ClosedKeys.contains(prefix))
        entries.removeAll { $0.isClosed != isClosed }
        skippedCount += count - entries.count
        return (entries, next)
    }

    private mutating func unfilteredPage(tokens: ClosedRange<UInt64>, limit: Int) -> ([IndexEntry], UInt64?) {
        guard let rest = candidates?.drop(while: { $0 < tokens.lowerBound }) else {
            return reader.page(tokens: tokens, limit: limit)
        }
        candidates = rest
        var entries: [IndexEntry] = []
        for token in rest.prefix(limit + 1) where token <= tokens.upperBound {
            guard token != rest.dropFirst(limit).first else { return (entries, token) }
            entries += reader.entries(of: token)
        }
        return (entries, nil)
    }

    /// Returns the copies of some entries that have the prefix, in the order of their tokens, the tokens of those that
    /// cannot be read, and the number of bytes that were read.
    func copies(of entries: [IndexEntry]) throws(StorageFailure) -> (copies: [Copy], unreadable: [UInt64], bytes: Int) {
        var (copies, whole): ([Copy], [IndexEntry]) = ([], [])
        for entry in entries {
            switch reader.outline(of: entry) {
            case (let key, _)? where !key.begins(with: prefix): break
            case (let key, let object?)?:
                copies.append(
                    Copy(token: entry.token, hash: entry.hash, state: KeyState(key: key.detached, object: object)))
            default: whole.append(entry)
            }
        }
        let (read, unreadable) = try reader.current(of: whole)
        for copy in read where copy.key.begins(with: prefix) {
            let state: KeyState = KeyState(key: copy.key.detached, object: copy.object.withoutBytes)
            copies.append(Copy(token: copy.token, hash: copy.hash, state: state))
        }
        let pages: [Copy] = whole.filter { unreadable.contains($0.token) }.compactMap { damagedPage(of: $0) }
        copies += pages.filter { $0.state.key.begins(with: prefix) }
        let unknown: [UInt64] = unreadable.filter { token in !pages.contains { $0.token == token } }
        let bytes: Int = whole.reduce((entries.count - whole.count) << 12) { $0 + $1.byteCount }
        return (copies.sorted { $0.token < $1.token }, unknown, bytes)
    }

    /// Lets a damaged page count as present. A sweep needs only its name, and nothing else may be left that has it.
    private func damagedPage(of entry: IndexEntry) -> Copy? {
        guard let key = reader.key(of: entry), ClosedKeys.isPage(key) else { return nil }
        var object = Object()
        _ = object.write(
            .value(ByteBuffer(), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: .zero, epoch: 1))
        return Copy(token: entry.token, hash: entry.hash, state: KeyState(key: key.detached, object: object))
    }
}
