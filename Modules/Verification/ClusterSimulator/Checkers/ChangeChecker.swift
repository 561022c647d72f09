import Histories
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines

/// Checks that operators' changes do what their plans have shown, alone and together.
struct ChangeChecker {
    /// The operators' orders, by the numbers of their requests.
    private var orders: [PlanCommit] = []
    /// The lowest number of members below N to which an operator has agreed, if any.
    private(set) var fewestMembers: Int?
    /// Whether an operator has agreed to the loss of a partition.
    private var allowsLoss = false
    /// The members that were started to take the place of another.
    private var replacements: [(old: NodeID, new: NodeID)] = []
    /// For each host, its process and its membership at the last check.
    private var known: [Int: (life: UInt32, membership: Membership)] = [:]

    /// Adds an order, and returns the number of its request.
    mutating func add(_ order: PlanCommit) -> UInt64 {
        orders.append(order)
        return UInt64(orders.count - 1)
    }

    /// Notes a plan that an operator has agreed to.
    mutating func note(_ plan: MembershipPlan, in ring: RingConfiguration) {
        let placed = plan.result.records.count(where: \.effectiveState.isPlaced)
        if placed < fewestMembers ?? ring.replicas { fewestMembers = placed }
        if plan.risks[.lastCopy] != nil { allowsLoss = true }
        for case .replace(let old, let new, _) in plan.token.changes {
            replacements.append((old, new))
        }
    }

    /// Checks a node's answer to an order.
    func check(_ outcome: CommitOutcome, of request: UInt64, at host: SimulatedHost) -> Violation? {
        guard case .applied(let plan) = outcome, let node = host.node else { return nil }
        let order = orders[Int(request)]
        if plan.token != order.token {
            return Violation(.plansAreKept, "host \(host.index) has applied a plan that was made for other members")
        }
        if !order.acceptedRisks.isSuperset(of: plan.risks.keys) {
            return Violation(.plansAreKept, "host \(host.index) has applied a plan whose risks were not accepted")
        }
        guard !node.exchange.membership.includes(plan.result) else { return nil }
        return Violation(.plansAreKept, "host \(host.index) has confirmed a plan that is not on its disk")
    }

    /// Checks the memberships that have changed since the last check.
    ///
    /// - Parameter hasLostDisk: Whether a member may have given up partitions because of its disk.
    mutating func check(_ hosts: [SimulatedHost], hasLostDisk: Bool) -> Violation? {
        for host in hosts {
            guard let node = host.node else { continue }
            let (membership, ring) = (node.exchange.membership, node.view.ring)
            let before = known[host.index].flatMap { $0.life == host.life ? $0.membership : nil } ?? Membership()
            guard before.epoch != membership.epoch, ring.epoch == membership.epoch else { continue }
            known[host.index] = (host.life, membership)
            if let violation = checkFormerMembers(before, membership, at: host) ?? checkSeats(
                ring, membership, at: host)
                ?? checkDepartures(ring, at: host, hasLostDisk: hasLostDisk)
                ?? (node.hasLeft && !hasLostDisk ? checkWitnesses(of: host, among: hosts) : nil)
            {
                return violation
            }
        }
        return nil
    }

    private func checkFormerMembers(_ before: Membership, _ now: Membership, at host: SimulatedHost) -> Violation? {
        for record in now.records where record.effectiveState.isPlaced {
            guard record.state == .left || before[record.id]?.directive.kind == .remove else { continue }
            return Violation(.formerMembersStayGone, "\(record.name) owns partitions again for host \(host.index)")
        }
        return nil
    }

    /// Checks that another host knows that a member has left. One that is down may know it.
    private func checkWitnesses(of host: SimulatedHost, among hosts: [SimulatedHost]) -> Violation? {
        let isKnown = hosts.contains { $0 !== host && $0.node?.exchange.membership[host.id]?.state ?? .left == .left }
        return isKnown
            ? nil : Violation(.departuresAreSafe, "host \(host.index) may stop, but nobody knows that it has left")
    }

    private func checkSeats(_ ring: HashRing, _ membership: Membership, at host: SimulatedHost) -> Violation? {
        guard !replacements.isEmpty else { return nil }
        let placed = ring.members.filter(\.effectiveState.isPlaced).map(\.id)
        guard Set(placed.map(ring.seat)).count == placed.count else {
            return Violation(.seatsAreInherited, "two members have the same seat for host \(host.index)")
        }
        for (old, new) in replacements
        where placed.contains(new) && ring.seat(of: new) == new && replacements.count(where: { $0.old == old }) == 1 {
            // An operator may have cancelled the departure of the replaced member.
            guard membership[old].map({ $0.directive.replacement == new }) ?? true else { continue }
            return Violation(.seatsAreInherited, "a replacement has a seat of its own for host \(host.index)")
        }
        return nil
    }

    private func checkDepartures(_ ring: HashRing, at host: SimulatedHost, hasLostDisk: Bool) -> Violation? {
        let placed = ring.members.count(where: \.effectiveState.isPlaced)
        if placed < ring.configuration.replicas, fewestMembers == nil {
            for member in ring.members where member.effectiveState == .leaving && member.state != .waiting {
                guard member.directive.kind == .leave, member.directive.replacement == nil else { continue }
                return Violation(
                    .departuresAreSafe, "\(member.name) is leaving for host \(host.index), and only \(placed) remain")
            }
        }
        guard !allowsLoss, !hasLostDisk,
            let orphan = ring.partitions.first(where: { ring.replicas(of: $0).holderCount == 0 })
        else { return nil }
        return Violation(.departuresAreSafe, "no member holds \(orphan) for host \(host.index)")
    }
}
