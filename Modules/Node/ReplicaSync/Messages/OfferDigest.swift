import Ring

/// The short form of an ``OfferRequest``. The owner nearly always has the same entries, and then no list is needed.
package struct OfferDigest: Hashable, Sendable {
    /// The partition.
    package var partition: PartitionID
    /// The tokens from the first entry to the last.
    package var tokens: ClosedRange<UInt64>
    /// The number of entries, at most ``HandoffLimits/offerEntries``.
    package var entryCount: Int
    /// The sum of their hashes, modulo 2^64.
    package var digest: UInt64
    /// The epoch of the sender's ring.
    package var epoch: RingEpoch

    /// Creates a digest from its parts.
    package init(
        partition: PartitionID, tokens: ClosedRange<UInt64>, entryCount: Int, digest: UInt64, epoch: RingEpoch
    ) {
        self.partition = partition
        self.tokens = tokens
        self.entryCount = entryCount
        self.digest = digest
        self.epoch = epoch
    }

    /// Creates the digest of an offer whose entries are in the order of their tokens, or `nil` if it has none.
    package init?(of offer: OfferRequest) {
        guard let first = offer.entries.first?.token, let last = offer.entries.last?.token, first <= last else {
            return nil
        }
        self.init(
            partition: offer.partition, tokens: first...last, entryCount: offer.entries.count,
            digest: offer.entries.reduce(0) { $0 &+ $1.hash }, epoch: offer.epoch)
    }

    /// Returns whether a store with these entries among ``tokens`` has exactly what was offered.
    package func matches(_ entries: [OfferRequest.Entry]) -> Bool {
        entries.count == entryCount && entries.reduce(0) { $0 &+ $1.hash } == digest
    }
}
