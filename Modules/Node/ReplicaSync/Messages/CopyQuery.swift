import Ring
import StateMachines

/// A question about what a node stores. Anti-entropy asks its own store and a peer's, and compares the reports.
///
/// Only `load`, `describe` and `keys` read the disk. The node that answers keeps no state between queries.
package enum CopyQuery: Equatable, Sendable {
    /// Get one digest for each run of `groupSize` partitions of the set.
    case digests(PartitionSet, groupSize: Int)
    /// Get a range of the cells that encode the entries of at most ``partitionLimit`` partitions.
    case cells(PartitionSet, Range<Int>, seed: UInt64)
    /// List about `limit` entries, from a token on.
    case list(PartitionSet, from: UInt64, limit: Int)
    /// Find the entries that are not stored in exactly that state.
    case missing([OfferRequest.Entry])
    /// Read the objects of these entries, or later versions of them: as many, from the first one on, as fit into
    /// `byteLimit`, but at least one.
    case load([OfferRequest.Entry], byteLimit: Int)
    /// Read everything that is stored under a token, for an operator.
    case describe(token: UInt64)
    /// Get the state of the store, and the partitions that it has used after a sequence number.
    case survey(since: UInt64)
    /// Get keys for a listing.
    case keys(KeyScan)

    /// The maximum number of partitions in a query for cells, which takes time for each of their entries.
    package static let partitionLimit = 128
    /// The maximum number of cells of a set, and of entries in a query or a report.
    package static let itemLimit = 16_384

    /// The partitions that the node must own and hold to answer the query, if any.
    package var partitions: PartitionSet? {
        switch self {
        case .digests(let partitions, _), .cells(let partitions, _, _), .list(let partitions, _, _): partitions
        case .missing, .load, .describe, .survey, .keys: nil
        }
    }
}

/// The answer to a ``CopyQuery``. A digest is the sum of the entries' hashes, modulo 2^64.
package enum CopyReport: Equatable, Sendable {
    /// The digest of each group, and the number of entries in all of them.
    case digests([UInt64], entryCount: Int)
    /// The cells, with the digest and the number of the entries that they encode.
    case cells([Cell<OfferRequest.Entry>], digest: UInt64, entryCount: Int)
    /// Entries in the order of their tokens. The next listing begins at `next`, which is `nil` at the end.
    case listed([OfferRequest.Entry], next: UInt64?)
    /// The indices of the missing entries, in ascending order.
    case missing([Int])
    /// The objects of the first `count` entries, without those that are gone or damaged. They end before an entry that
    /// the disk has failed to read, so `count` may be 0.
    case loaded([TransferEntry], count: Int)
    /// The objects with a token, whether one may be damaged or lost, the recipients of at most 64 hints for them, and
    /// whether the quarantine has an object with the token.
    case described([TransferEntry], isDamaged: Bool, hintRecipients: [NodeID], isQuarantined: Bool = false)
    /// The state of the store.
    case surveyed(StoreSurvey)
    /// The keys for a listing.
    case keys(ScannedKeys)
}

extension OfferRequest.Entry: ReconcilableItem {
    /// The entry with token and hash 0.
    package static var zero: Self { Self(token: 0, hash: 0) }

    /// Returns the exclusive or of the tokens and of the hashes.
    @inlinable
    package static func ^ (left: Self, right: Self) -> Self {
        Self(token: left.token ^ right.token, hash: left.hash ^ right.hash)
    }

    /// Returns a hash of both fields and the seed.
    @inlinable
    package func fingerprint(seed: UInt64) -> UInt64 {
        hash.fingerprint(seed: token ^ seed)
    }
}
