/// What changes to the membership would do. `POST /v1/cluster/plan` returns its encoding as JSON.
public struct ChangePlan: Hashable, Sendable, Codable {
    /// The token with which the changes are applied.
    public var plan: String
    /// The changes, with the members' IDs.
    public var changes: [RequestedChange]
    /// Whether the cluster also balances its tables from now on. Absent if the plan does not ask for that.
    public var balanceTables: Bool?
    /// The partitions that move because of the changes.
    public var moves: [Move]
    /// The number of bytes that move: the total of ``moves``.
    public var bytesTotal: Int
    /// The estimated time in seconds until everything has moved, at the rates at which the members last received
    /// partitions. Absent if no member has received any since it started.
    public var etaSeconds: Double?
    /// The number of reachable members that can lose their data while partitions move, so that every key still has a
    /// copy.
    public var failuresTolerated: Int
    /// What an operator should know.
    public var warnings: [String]
    /// The risks that must be accepted by name before the changes are applied. Absent if there are none.
    public var refused: [Risk]?

    /// The same as ``plan``, which has the name of its field in JSON.
    package var token: String { plan }

    /// Partitions that one member has to fetch from another.
    public struct Move: Hashable, Sendable, Codable {
        /// The ID of the sender.
        public var from: String
        /// The ID of the recipient.
        public var to: String
        /// The number of partitions.
        public var partitions: Int
        /// Their size in bytes, as the sender has counted it. If the sender did not answer, or has too many records to
        /// count them, it is estimated from the average size of a partition.
        public var bytes: Int

        /// Creates a move from its parts.
        public init(from: String, to: String, partitions: Int, bytes: Int) {
            self.from = from
            self.to = to
            self.partitions = partitions
            self.bytes = bytes
        }
    }

    /// Something that the changes would break.
    public struct Risk: Hashable, Sendable, Codable {
        /// The name by which the risk is accepted: `last-copy`, `fewer-copies`, `fewer-zones` or `smaller-site`.
        public var risk: String
        /// What would happen, in a sentence.
        public var detail: String

        /// Creates a risk from its name and its description.
        public init(risk: String, detail: String) {
            self.risk = risk
            self.detail = detail
        }
    }

    /// Creates a plan with this token and these changes, in which nothing moves.
    public init(plan: String, changes: [RequestedChange], failuresTolerated: Int) {
        self.plan = plan
        self.changes = changes
        self.failuresTolerated = failuresTolerated
        moves = []
        bytesTotal = 0
        warnings = []
    }
}
