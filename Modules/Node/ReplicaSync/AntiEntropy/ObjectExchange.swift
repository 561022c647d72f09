import Causality
import Hashing
import Ring
import StateMachines

/// Repairs a difference, so that both nodes have the merge of their copies.
///
/// ```
///   fetch ─► merge ─► … ─► load ─► deliver ─► … ─► done
/// ```
/// Hashes do not show which copy is newer. So this node first merges the peer's objects, and then delivers those of its
/// own that still differ. If a step fails, the rest of its direction is skipped, so that little is sent in vain to a
/// full disk. Each exchange begins at a random entry, so that a key that always fails does not block those after it.
///
/// With a peer at another site, others bring the same objects meanwhile. So before each batch, it asks the receiving
/// store which of them are still missing, and it takes them in an order of its own.
struct ObjectExchange: Sendable {
    /// What the exchange needs next.
    enum Step: Equatable, Sendable {
        /// Ask the local store which of the peer's entries it lacks.
        case checkLocal([Entry])
        /// Ask the peer which of this node's entries it lacks.
        case checkRemote([Entry])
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
    private let checksFirst: Bool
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

    init(_ difference: Difference, in space: TokenSpace, seed: UInt64, checksFirst: Bool = false) {
        var generator: SeededGenerator = SeededGenerator(seed: seed)
        func rotated(_ entries: [Entry]) -> ArraySlice<Entry> {
            if checksFirst { return entries.shuffled(using: &generator)[...] }
            let start = Int(seed % UInt64(max(entries.count, 1)))
            return entries[start...] + entries[..<start]
        }
        (self.space, self.checksFirst) = (space, checksFirst)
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
        case (.checkLocal(let asked), .report(.missing(let indices))) where indices.allSatisfy(asked.indices.contains):
            let missing: [Entry] = Self.keep(indices, of: asked, in: &toFetch, lacked: &lackedLocally)
            if !missing.isEmpty { return step = .fetch(missing) }
        case (.checkRemote(let asked), .report(.missing(let indices))) where indices.allSatisfy(asked.indices.contains):
            let missing: [Entry] = Self.keep(indices, of: asked, in: &toLoad, lacked: &lackedRemotely)
            if !missing.isEmpty { return step = .load(missing) }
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
        case (.checkLocal, _), (.fetch, _), (.merge, _):
            (toFetch, hasSkippedFetches) = ([], true)
        case (.checkRemote, _), (.load, _), (.deliver, _), (.done, _):
            toLoad = []
        }
        proceed()
    }

    /// Of the first entries of a queue, keeps those at some indices, and returns them. The others have arrived.
    private static func keep(
        _ indices: [Int], of asked: [Entry], in queue: inout ArraySlice<Entry>, lacked: inout Set<UInt64>
    ) -> [Entry] {
        let missing: [Entry] = indices.prefix(asked.count).map { asked[$0] }
        lacked.subtract(asked.map(\.token))
        lacked.formUnion(missing.map(\.token))
        queue = queue.dropFirst(asked.count - missing.count)
        queue.replaceSubrange(queue.startIndex..<queue.startIndex + missing.count, with: missing)
        return missing
    }

    private mutating func proceed() {
        if !toFetch.isEmpty {
            step = (checksFirst ? Step.checkLocal : Step.fetch)(Array(toFetch.prefix(Self.entryLimit)))
        } else if !toLoad.isEmpty {
            step = (checksFirst ? Step.checkRemote : Step.load)(Array(toLoad.prefix(Self.entryLimit)))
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
