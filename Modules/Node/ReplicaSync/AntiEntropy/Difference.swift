/// A token, and the hash of a key's state.
typealias Entry = OfferRequest.Entry

/// The entries that only one of two nodes has, in the order of their tokens. A key of which they have different
/// versions is in both lists.
struct Difference: Equatable, Sendable {
    let onlyLocal: [Entry]
    let onlyRemote: [Entry]

    init(onlyLocal: some Sequence<Entry>, onlyRemote: some Sequence<Entry>) {
        self.onlyLocal = onlyLocal.sorted { ($0.token, $0.hash) < ($1.token, $1.hash) }
        self.onlyRemote = onlyRemote.sorted { ($0.token, $0.hash) < ($1.token, $1.hash) }
    }

    /// Creates the difference between what the two nodes have.
    init(local: [Entry], remote: [Entry]) {
        self.init(onlyLocal: Set(local).subtracting(remote), onlyRemote: Set(remote).subtracting(local))
    }

    var entries: [Entry] { onlyLocal + onlyRemote }

    var isEmpty: Bool { onlyLocal.isEmpty && onlyRemote.isEmpty }

    /// Returns the part that is still true, given the indices of the ``entries`` that each node lacks now.
    func confirmed(missingLocally: [Int], missingRemotely: [Int]) -> Difference {
        let (entries, local, remote) = (entries, Set(missingLocally), Set(missingRemotely))
        return Difference(
            onlyLocal: remote.subtracting(local).filter(onlyLocal.indices.contains).map { entries[$0] },
            onlyRemote: local.subtracting(remote).filter((onlyLocal.count..<entries.count).contains).map { entries[$0] }
        )
    }
}
