import Ring
import StateMachines

/// The records of all members. Decides when a change takes effect: only once it is on disk.
///
/// ```
///   merge, amend, apply ───► pending ──write──► being written ──written──► current
///                               ▲                     │
///                               └──── retried later ──┘ failed
/// ```
/// Until then no shard uses the change, no pull is answered under it, and no peer receives it. Otherwise a node that
/// crashed could forget a change that others already rely on, and acknowledge writes that no reader finds.
struct DurableMembership {
    /// The membership on disk.
    private(set) var current: Membership
    /// The current membership with all changes that wait for the disk.
    private(set) var pending: Membership
    /// When to retry after a failure.
    private(set) var nextDeadline: Instant?

    private var writing: (membership: Membership, isPublished: Bool)?
    /// Whether a peer has received this node's record of the current start.
    private var isPublished = false
    private var isPublishedOnDisk = false
    private var incarnationToRetry: UInt64?
    private let retryDelay: Duration

    init(_ membership: Membership, retryDelay: Duration) {
        current = membership
        pending = membership
        self.retryDelay = retryDelay
    }

    /// Whether all changes are on disk.
    var isOnDisk: Bool { writing == nil && pending.epoch == current.epoch }

    /// Merges the records of a peer, except that of this node.
    mutating func merge(_ other: Membership, except own: NodeID) {
        pending.merge(other, except: own)
    }

    /// Merges one record.
    mutating func merge(_ record: Member) {
        pending.merge(record)
    }

    /// Changes this node's own record. Returns whether that changed anything.
    mutating func amend(_ own: NodeID, _ change: (inout Member) -> Void) -> Bool {
        guard let before = pending[own] else { return false }
        var after = before
        change(&after)
        return after != before && pending.amend(own, change)
    }

    /// Applies a plan that was made for the pending membership.
    mutating func apply(_ plan: MembershipPlan) {
        pending.merge(plan.result)
    }

    mutating func advance(to role: ClusterRole) {
        pending.advance(to: role)
    }

    mutating func acceptLostPartitions() {
        pending.acceptLostPartitions()
    }

    /// Removes a member, whatever that risks.
    mutating func remove(_ member: NodeID) {
        pending.removeUnconditionally(member)
    }

    /// Notes from a peer's copy of this node's record whether the peer has received that of the current start.
    mutating func noteOwnRecord(_ record: Member) {
        isPublished = isPublished || pending[record.id].map { record.bootIDs.contains($0.bootID) } ?? false
    }

    /// Writes the pending changes. Only one write is under way at a time; changes that arrive meanwhile are written
    /// next.
    mutating func write(into effects: inout Effects<ControlEffect>) {
        guard writing == nil, pending.epoch != current.epoch || isPublished != isPublishedOnDisk else { return }
        writing = (pending, isPublished)
        effects.emit(.persistMembership(pending, isPublished: isPublished))
    }

    /// The last write has succeeded. Returns whether that changed the current membership.
    mutating func written() -> Bool {
        guard let written = writing else { return false }
        writing = nil
        isPublishedOnDisk = written.isPublished
        guard written.membership.epoch != current.epoch else { return false }
        current = written.membership
        return true
    }

    /// The last write has failed, or that of an incarnation: retries after a delay.
    mutating func writeFailed(incarnation: UInt64? = nil, at now: Instant) {
        if let incarnation {
            incarnationToRetry = incarnation
        } else {
            writing = nil
        }
        nextDeadline = now.advanced(by: retryDelay)
    }

    /// Retries the writes that have failed, if it is time.
    mutating func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        nextDeadline = nil
        if let incarnation = incarnationToRetry {
            incarnationToRetry = nil
            effects.emit(.persistIncarnation(incarnation))
        }
        write(into: &effects)
    }
}
