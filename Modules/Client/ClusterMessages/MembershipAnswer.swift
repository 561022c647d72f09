/// The body of `POST /v1/cluster/plan`.
package struct PlanRequest: Hashable, Sendable, Codable {
    /// The changes, in the order in which they are applied.
    package var changes: [RequestedChange]
    /// Whether a cluster that release 0.6 or an earlier one has created should balance its tables from now on.
    package var balanceTables: Bool?

    /// Creates a request.
    package init(changes: [RequestedChange]) {
        self.changes = changes
    }
}

/// The body of `POST /v1/cluster/commit`.
package struct CommitRequest: Hashable, Sendable, Codable {
    /// The token of the plan.
    package var plan: String
    /// The names of the risks that are accepted (``ChangePlan/refused``).
    package var force: [String]?

    /// Creates a request.
    package init(plan: String, force: [String]? = nil) {
        self.plan = plan
        self.force = force
    }
}

/// The body of `POST /v1/cluster/cancel`.
package struct CancelRequest: Hashable, Sendable, Codable {
    /// The member whose departure is cancelled: its name, its ID, or the first digits of the ID.
    package var leave: String

    /// Creates a request.
    package init(leave: String) {
        self.leave = leave
    }
}

/// The answer to an operator's request about the membership. RPC carries its encoding as JSON.
public struct MembershipAnswer: Hashable, Sendable, Codable {
    /// What has happened.
    public enum Outcome: String, Hashable, Sendable, Codable {
        /// Nothing has changed: the plan says what would.
        case planned
        /// The changes are on disk at the node that was asked. The others get them within seconds.
        case applied
        /// Nothing has changed, because the members are not those of the plan any more. The answer has the new plan.
        case outdated
        /// Nothing has changed, because the plan has risks that were not accepted.
        case refused
        /// Nothing has changed, because the member whose departure should be cancelled has left already.
        case tooLate = "too-late"
        /// Nothing has changed, because the request makes no sense.
        case invalid
        /// Nothing has changed, because the node is not ready. Try again.
        case notReady = "not-ready"
        /// The node could not write its membership yet. The changes may still take effect.
        case failed
    }

    /// What has happened.
    public var outcome: Outcome
    /// The outcome in a sentence.
    public var detail: String
    /// The plan, if there is one.
    public var plan: ChangePlan?

    /// Creates an answer.
    public init(_ outcome: Outcome, _ detail: String, plan: ChangePlan? = nil) {
        self.outcome = outcome
        self.detail = detail
        self.plan = plan
    }
}
