import Ring
import StateMachines

/// The needed partitions that are complete, until the view shows that this node holds them.
///
/// ```
///   claimable ── a claim is due ──► claimed ── the view shows it as held ──► no longer needed
///       ▲                              │
///       └────────── timeout ───────────┘
/// ```
struct Claims: Sendable {
    /// The complete partitions, which the next claim will include.
    var claimable: PartitionSet
    /// The partitions that were claimed, but that the view does not show as held yet.
    private(set) var claimed: PartitionSet
    private var nextClaimAt = Instant.zero
    private var timeout: Instant?

    init(partitionCount: Int) {
        claimable = .none(of: partitionCount)
        claimed = .none(of: partitionCount)
    }

    /// The time of the next claim, or of the timeout.
    var nextDeadline: Instant? { claimable.isEmpty ? timeout : timeout.orEarlier(nextClaimAt) }

    /// Returns those of some partitions that are neither claimable nor claimed.
    func incomplete(of partitions: PartitionSet) -> PartitionSet {
        partitions.subtracting(claimed).subtracting(claimable)
    }

    /// Returns the claimable partitions if it is time for a claim: `interval` after the last one, or at once if all
    /// that are needed are complete.
    mutating func takeIfDue(of needed: PartitionSet, every interval: Duration, at now: Instant) -> PartitionSet? {
        guard !claimable.isEmpty, incomplete(of: needed).isEmpty || nextClaimAt <= now else { return nil }
        nextClaimAt = now.advanced(by: interval)
        defer { claimable = .none(of: claimable.capacity) }
        return claimable
    }

    /// Notes a claim, which is repeated at `timeout` unless the view shows it by then.
    mutating func noteClaim(of partitions: PartitionSet, until timeout: Instant) {
        claimed.formUnion(partitions)
        self.timeout = timeout
    }

    /// Forgets the partitions that are no longer needed.
    mutating func keepOnly(_ needed: PartitionSet) {
        claimable = claimable.intersection(needed)
        claimed = claimed.intersection(needed)
        if claimed.isEmpty { timeout = nil }
    }

    /// Takes back a claim that seems to be lost on its way into the membership. It is still true, so it is repeated.
    mutating func expire(at now: Instant) {
        guard let end = timeout, end <= now else { return }
        claimable.formUnion(claimed)
        claimed = .none(of: claimed.capacity)
        timeout = nil
    }
}
