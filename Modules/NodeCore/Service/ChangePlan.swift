import Ring
import StateMachines
import WireFormat

/// What changes to the membership would do. `POST /v1/cluster/plan` returns its encoding as JSON.
public struct ChangePlan: Hashable, Sendable, Codable {
    /// The token with which the changes are applied.
    public var plan: String
    /// The changes, with the members' IDs.
    public var changes: [RequestedChange]
    /// The partitions that move because of the changes.
    public var moves: [Move]
    /// The number of bytes that move: the total of ``moves``.
    public var bytesTotal: Int
    /// The estimated time in seconds until everything has moved, at the rates at which the members last received
    /// partitions. Absent if no member has received any since it started.
    public var etaSeconds: Double?
    /// The number of further members that can lose their data while partitions move, so that every key still has a
    /// copy.
    public var failuresTolerated: Int
    /// What an operator should know.
    public var warnings: [String]
    /// The risks that must be accepted by name before the changes are applied. Absent if there are none.
    public var refused: [Risk]?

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
    }

    /// Something that the changes would break.
    public struct Risk: Hashable, Sendable, Codable {
        /// The name by which the risk is accepted: `last-copy`, `fewer-copies` or `fewer-zones`.
        public var risk: String
        /// What would happen, in a sentence.
        public var detail: String
    }

    /// Describes a plan. `statistics` has what the members that answered have stored.
    init(_ plan: MembershipPlan, for membership: Membership, statistics: [NodeID: NodeStatistics]) {
        self.plan = plan.token.text
        changes = plan.token.changes.map { RequestedChange($0) }
        let costs = MoveCosts(membership: membership, statistics: statistics)
        func whole(_ bytes: Double) -> Int { Int(exactly: bytes.rounded()) ?? .max }
        moves = plan.moves.map { move in
            Move(
                from: "\(move.from)", to: "\(move.to)", partitions: move.partitions,
                bytes: whole(costs.bytes(of: move)))
        }
        bytesTotal = whole(plan.moves.reduce(0) { $0 + costs.bytes(of: $1) })
        etaSeconds = costs.seconds(for: plan.moves)
        failuresTolerated = max(plan.leastCopies - 1, 0)
        warnings = plan.token.changes.compactMap { change in
            guard let member = membership[change.member] else { return nil }
            if case .replace(_, _, isAlive: false) = change {
                return "\(member.name) cannot be reached, and is removed for good"
            }
            guard case .remove(let id) = change, statistics[id] != nil else { return nil }
            return "\(member.name) is running: if it leaves instead, it hands over its data first"
        }
        if plan.partitionsLosingQuorum > 0 {
            warnings.append(
                "\(plan.partitionsLosingQuorum) partitions lose most of their copies: writes that only the removed "
                    + "members have are lost, even if they were acknowledged")
        }
        let risks = MembershipPlan.Risk.allCases.compactMap { risk in
            plan.risks[risk].map { Risk(risk: risk.rawValue, detail: risk.detail($0)) }
        }
        refused = risks.isEmpty ? nil : risks
    }
}

extension MembershipPlan.Risk {
    /// What would happen, in a sentence.
    fileprivate func detail(_ count: Int) -> String {
        switch self {
        case .lastCopy: "no remaining member has a complete copy of \(count) partitions, whose data may be lost"
        case .fewerCopies:
            "there will be only \(count) \(count == 1 ? "copy" : "copies") of each key, because there are too few members"
        case .fewerZones: "the copies of a key will be in only \(count) \(count == 1 ? "zone" : "zones")"
        }
    }
}
