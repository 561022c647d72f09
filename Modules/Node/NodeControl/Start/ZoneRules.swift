import Ring
import StateMachines

/// Keeps the `--zone` of a start from changing the cluster in a way that an operator has to decide.
package enum ZoneRules {
    /// Returns why a new node has to wait instead of joining a membership, and what to do; `nil` if it can join.
    package static func obstacle(toJoin record: Member, in membership: Membership, replicas: Int) -> String? {
        let before: SiteLayout = SiteLayout(membership.records, replicas: replicas)
        let after: SiteLayout = SiteLayout(membership.records + [record], replicas: replicas)
        return harm(of: record.zone, from: before, to: after).map {
            "this node does not join, because \($0): correct --zone; if it is right, start the node with --join manual, "
                + "and see toystore plan --admit \(record.name)"
        }
    }

    /// Returns why a new node, whose record is in `membership`, must not take the place of a member by this plan.
    static func refusal(
        of plan: MembershipPlan, replacing member: Member, by record: Member, in membership: Membership, replicas: Int
    ) -> String? {
        let before: SiteLayout = SiteLayout(membership.records.filter { $0.id != record.id }, replicas: replicas)
        let after: SiteLayout = SiteLayout(plan.result.records, replicas: replicas)
        let fewerZones: String? = plan.risks[.fewerZones].map { plan.detail(of: .fewerZones, count: $0) }
        return (harm(of: record.zone, from: before, to: after) ?? fewerZones).map {
            "\($0): start this node \(setting(member.effectiveZone)), like \(member.name); if its zone is right, use "
                + "--join manual instead, and see toystore plan --replace \(member.name)=\(record.id)"
        }
    }

    /// Returns why a member must not start again in a zone, and what to do; `nil` if that moves no member.
    ///
    /// - Parameter others: The memberships of its seeds, which know what operators have done while it was down.
    package static func refusal(
        ofRestart node: NodeID, in zone: String, known: Membership, consulting others: [Membership] = []
    ) -> String? {
        guard let own = known[node], own.zone != zone, own.directive.zone == nil else { return nil }
        var merged: Membership = known
        for other in others { merged.merge(other) }
        guard let record = merged[node], record.effectiveZone != zone, merged.hasOthers(than: node),
            record.effectiveState.isInRing, record.effectiveState != .waiting
        else { return nil }
        return "a start \(setting(zone)) would move the member \(record.name) to another zone: start it "
            + "\(setting(record.effectiveZone)); to move it, run toystore zone \(record.name) \"\(zone)\" first"
    }

    private static func harm(of zone: String, from before: SiteLayout, to after: SiteLayout) -> String? {
        guard before.hasRoom(for: zone) else {
            let names: String = before.zones.map { "\"\($0.name)\"" }.joined(separator: ", ")
            return "its zone \"\(zone)\" is none of the cluster's (\(names)), and cannot become another site"
        }
        let shrinking: [SiteLayout.Zone] = before.sites(shrinkingIn: after)
        return shrinking.isEmpty ? nil : Wording.shrinkage(of: shrinking)
    }

    private static func setting(_ zone: String) -> String { zone.isEmpty ? "without --zone" : "with --zone \(zone)" }
}
