import Causality
import Hashing
import ReplicaHandoff
import Ring

/// Repairs a difference, so that both nodes have the merge of their copies.
///
/// ```
///   fetch ─► merge ─► … ─► load ─► deliver ─► … ─► done
/// ```
/// Hashes do not show which copy is newer. So this node first merges the peer's objects, and then delivers those of its
/// own that still differ. If a step fails, the rest of its direction is skipped, so that little is sent in vain to a
/// full disk. Each exchange begins at a random entry, so that a key that always fails does not block those after it.
struct ObjectExchange: Sendable {
    /// What the exchange needs next.
    enum Step: Equatable, Sendable {
        /// Have the peer read these entries.
        case fetch([Entry])
        /// Merge objects into the local store.
        case merge([TransferEntry])
        /// Read these entries from the local store.
        case load([Entry])
        /// Have the peer merge objects.
        case deliver([TransferEntry])
        case done
    }

    /// The number of entries to request at once. Those that do not fit into a batch are requested again.
    private static let entryLimit = 256

    private let space: TokenSpace
    private let remoteEntries: Set<Entry>
    private var toFetch: ArraySlice<Entry>
    private var toLoad: ArraySlice<Entry>
    /// The tokens of which this node still lacks the peer's version.
    private var lackedLocally: Set<UInt64>
    /// The tokens of which the peer still lacks this node's version.
    private var lackedRemotely: Set<UInt64>
    private(set) var step = Step.done
    /// Whether a failure has ended the fetching.
    private(set) var hasSkippedFetches = false
    /// The number of tokens that differed at first.
    let tokenCount: Int

    init(_ difference: Difference, in space: TokenSpace, seed: UInt64) {
        func rotated(_ entries: [Entry]) -> ArraySlice<Entry> {
            let start = Int(seed % UInt64(max(entries.count, 1)))
            return entries[start...] + entries[..<start]
        }
        self.space = space
        remoteEntries = Set(difference.onlyRemote)
        toFetch = rotated(difference.onlyRemote)
        toLoad = rotated(difference.onlyLocal)
        lackedLocally = Set(toFetch.map(\.token))
        lackedRemotely = Set(toLoad.map(\.token))
        tokenCount = lackedLocally.union(lackedRemotely).count
        proceed()
    }

    /// The tokens that have not been repaired, in ascending order.
    var remaining: [UInt64] { lackedLocally.union(lackedRemotely).sorted() }

    /// The entries of the peer that this node still lacks.
    var unfetched: Set<Entry> { remoteEntries.filter { lackedLocally.contains($0.token) } }

    /// Handles the answer of the one store that the step has asked; `nil` if it has given none.
    mutating func handle(_ answer: RepairAnswer?) {
        switch (step, answer) {
        case (.fetch, .report(.loaded(let objects, let count))) where count > 0:
            toFetch = toFetch.dropFirst(count)
            let wanted = objects.filter { lackedLocally.contains(token(of: $0)) }
            if !wanted.isEmpty { return step = .merge(wanted) }
        case (.merge(let objects), .merged):
            lackedLocally.subtract(objects.map(token(of:)))
        case (.load, .report(.loaded(let objects, let count))):
            toLoad = toLoad.dropFirst(count)
            lackedRemotely.subtract(objects.filter(isAtPeer).map(token(of:)))
            let wanted = objects.filter { !isAtPeer($0) }
            if !wanted.isEmpty { return step = .deliver(wanted) }
        case (.deliver(let objects), .merged):
            lackedRemotely.subtract(objects.map(token(of:)))
        case (.fetch, _), (.merge, _):
            (toFetch, hasSkippedFetches) = ([], true)
        case (.load, _), (.deliver, _), (.done, _):
            toLoad = []
        }
        proceed()
    }

    private mutating func proceed() {
        if !toFetch.isEmpty {
            step = .fetch(Array(toFetch.prefix(Self.entryLimit)))
        } else if !toLoad.isEmpty {
            step = .load(Array(toLoad.prefix(Self.entryLimit)))
        } else {
            step = .done
        }
    }

    private func token(of entry: TransferEntry) -> UInt64 {
        space.token(of: entry.key).value
    }

    private func isAtPeer(_ entry: TransferEntry) -> Bool {
        remoteEntries.contains(Entry(token: token(of: entry), hash: entry.object.hash(key: entry.key)))
    }
}
