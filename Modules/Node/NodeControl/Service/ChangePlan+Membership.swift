import ClusterMessages
import Ring
import StateMachines

extension ChangePlan {
    /// Describes a plan. `statistics` has what the members that answered have stored.
    init(_ plan: MembershipPlan, for membership: Membership, statistics: [NodeID: NodeStatistics]) {
        self.init(
            plan: plan.token.text, changes: plan.token.changes.map { RequestedChange($0) },
            failuresTolerated: max(plan.leastCopies - 1, 0))
        if plan.token.balancesTables { balanceTables = true }
        let costs = MoveCosts(membership: membership, statistics: statistics)
        func whole(_ bytes: Double) -> Int { Int(exactly: bytes.rounded()) ?? .max }
        moves = plan.moves.map { move in
            Move(
                from: "\(move.from)", to: "\(move.to)", partitions: move.partitions,
                bytes: whole(costs.bytes(of: move)))
        }
        bytesTotal = whole(plan.moves.reduce(0) { $0 + costs.bytes(of: $1) })
        etaSeconds = costs.seconds(for: plan.moves)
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
                Wording.count(
                    plan.partitionsLosingQuorum, "partition loses most of its", "partitions lose most of their")
                    + " copies: writes that only the removed members have are lost, even if they were acknowledged")
        } else if plan.partitionsLosingLocalQuorum > 0 {
            warnings.append(
                Wording.count(
                    plan.partitionsLosingLocalQuorum, "partition loses most of its", "partitions lose most of their")
                    + " copies at one site: local writes that have not reached another site are lost")
        }
        let risks = MembershipPlan.Risk.allCases.compactMap { risk in
            plan.risks[risk].map { Risk(risk: risk.rawValue, detail: plan.detail(of: risk, count: $0)) }
        }
        refused = risks.isEmpty ? nil : risks
    }
}

extension MembershipPlan {
    /// What would happen, in a sentence.
    func detail(of risk: Risk, count: Int) -> String {
        switch risk {
        case .lastCopy:
            "no remaining member has a complete copy of \(Wording.count(count, "partition")), whose data may be lost"
        case .fewerCopies:
            "there will be only \(Wording.count(count, "copy", "copies")) of each key, because there are too few members"
        case .fewerZones: "the copies of a key will be in only \(Wording.count(count, "zone"))"
        case .smallerSite: Wording.shrinkage(of: smallerSites)
        }
    }
}
