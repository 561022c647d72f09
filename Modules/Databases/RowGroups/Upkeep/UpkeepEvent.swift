import StateMachines

/// What happens to a ``GroupUpkeep``.
package enum UpkeepEvent: Sendable {
    /// The groups that this node runs, each with numbers that change whenever copies of it may have been given up.
    case placed([ByteBuffer: [UInt64]])
    /// This node has written to a group, perhaps something that will expire.
    case changed(group: ByteBuffer)
    /// A program has needed a page that no owner has.
    case metDamage(group: ByteBuffer)
    case inspected(GroupInspection, group: ByteBuffer)
    case visited(VisitResult, group: ByteBuffer)
    case scrubbed(GroupOutcome)
}

/// What a ``GroupUpkeep`` wants done.
package enum UpkeepEffect: Equatable, Sendable {
    /// Report what this node knows of a group, without asking another.
    case inspect(group: ByteBuffer)
    /// Do the work that belongs to the group's kind, such as expiry, and report its end.
    case visit(group: ByteBuffer)
    /// Pass ``GroupEvent/sweepIsDue(group:)`` to the plane.
    case sweep(group: ByteBuffer)
    /// Send a request, and report its outcome.
    case scrub(GroupRequest, group: ByteBuffer)
    /// Show these troubles to the operator, in place of the earlier ones.
    case report([UpkeepTrouble])
}

/// The time until a group has more work, if that is known, or why some work is left undone.
package typealias VisitResult = Result<Duration?, GroupFailure>

/// What a node knows of a group by itself.
package struct GroupInspection: Sendable {
    /// The pages of a large group.
    package struct Bulk: Sendable {
        /// About the size of those that the head does not name; `nil` if the runner has not read the head.
        let deadBytes: Int?
        /// The size of the dead pages that are worth a full sweep.
        let sweepBytes: Int
    }

    /// Whether the node's own store has all pages of its head.
    package enum Copy: Sendable {
        case whole
        /// Its keeper has a record. That is usual for a moment, and after an absence.
        case behind
        /// The store has damage, or may have lost records.
        case doubted
    }

    let hasHead: Bool
    let hasPages: Bool
    let reachableReplicas: Int
    let sweepFailure: GroupFailure?
    /// `nil` if the group is small.
    let bulk: Bulk?
    let copy: Copy

    package init(
        hasHead: Bool, hasPages: Bool = false, reachableReplicas: Int = 0, sweepFailure: GroupFailure? = nil,
        bulk: Bulk? = nil, copy: Copy = .whole
    ) {
        self.hasHead = hasHead
        self.hasPages = hasPages
        self.reachableReplicas = reachableReplicas
        self.sweepFailure = sweepFailure
        self.bulk = bulk
        self.copy = copy
    }
}

/// Work for a group that keeps failing.
package struct UpkeepTrouble: Equatable, Sendable {
    package enum Chore: CaseIterable, Sendable {
        case visit, sweep, scrub
    }

    package let group: ByteBuffer
    package let chore: Chore
    package let failure: GroupFailure

    /// Whether the group has lost rows.
    package var isDamage: Bool { chore == .scrub && failure.kind == .damaged }
}
