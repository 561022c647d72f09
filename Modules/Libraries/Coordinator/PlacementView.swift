import Ring

/// The sender's view of a key's partition. Equal fingerprints mean the same owners and the same holders.
///
/// Requests carry it so that a replica with a different view can say so, rather than answer for a partition that it
/// does not hold yet or no longer holds.
package struct PlacementView: Hashable, Sendable {
    /// The epoch of the sender's ring. Only the fingerprints decide whether two nodes agree. But a copy with a register
    /// is not evidence of a vote for a reader with another epoch.
    package var epoch: RingEpoch
    /// The fingerprint of the sender's view of this partition.
    package var fingerprint: UInt64
    /// In the store of a write: whether the write has no context, so that the replica is to say if it knows
    /// writes that this one has not seen.
    package var asksForUnseen = false

    /// Creates the view of one partition in one ring.
    package init(epoch: RingEpoch, fingerprint: UInt64) {
        self.epoch = epoch
        self.fingerprint = fingerprint
    }
}
