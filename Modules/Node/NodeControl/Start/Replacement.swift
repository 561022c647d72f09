import ClusterMessages
import PlantedBugs
import Ring
import StateMachines

/// Decides what `--replace` does at the start of an empty node.
///
/// The setting may stay for years, and a directory is also empty if its disk is not mounted. So a start removes a
/// member only if the running members have every acknowledged write, and leaves all else to an operator.
package struct Replacement {
    package enum Outcome {
        /// Begin with this membership, in which the node has the member's place.
        case takePlace(of: Member, Membership)
        /// Log this sentence, and ask again later, with these members as `awaited`.
        case wait(String, for: Set<NodeID>)
        /// Do not start, and log this sentence.
        case refuse(String)
    }

    /// The name of the member, or the beginning of its ID.
    private let text: String
    /// The name of this node.
    private let name: String
    /// Whether the member was an earlier process of this node, whose data has ended with it.
    private let isDataGone: Bool

    /// Returns `nil` if nobody is left to replace, so that the node joins like any other.
    package init?(of text: String, by name: String, isInMemory: Bool, in membership: Membership) {
        let named: [Member] = membership.records.filter { $0.isNamed(text) }
        // A supervisor cannot know whether a node with an empty directory had a predecessor of its name.
        let mayBeGone: Bool = text == name || !named.isEmpty
        if mayBeGone, !named.contains(where: \.effectiveState.isInRing) { return nil }
        (self.text, self.name, isDataGone) = (text, name, isInMemory && text == name)
    }

    /// Returns what a node does whose record is in `membership`, while these members are running.
    ///
    /// - Parameter awaited: The members for which it has waited. If an operator has removed one, the replaced member's
    ///   disk may be the last one with some write, although a smaller cluster would not show that.
    package func outcome(
        for node: NodeID, in membership: Membership, _ ring: RingConfiguration, running: Set<NodeID>,
        awaited: Set<NodeID> = []
    ) -> Outcome {
        let change: MembershipChange
        let plan: MembershipPlan
        do throws(MembershipRequestFailure) {
            change = try RequestedChange.replace(text, with: "\(node)")
                .resolved(in: membership) { running.contains($0.id) }
        } catch {
            return .refuse("--replace \(text): \(error.reason)")
        }
        do throws(MembershipPlan.Failure) {
            plan = try MembershipPlan([change], to: membership, configuration: ring, isReachable: running.contains)
        } catch {
            return .refuse("--replace \(text): \(membership.explain(error))")
        }
        guard let member = membership[change.member] else { preconditionFailure("a plan is about no member") }
        if let sign = signOfLeftover(replacing: member, by: node, in: membership) {
            return .refuse("--replace \(text) may be left over: \(sign)")
        }
        if let record = membership[node],
            let reason = ZoneRules.refusal(
                of: plan, replacing: member, by: record, in: membership, replicas: ring.replicas)
        {
            return .refuse("--replace \(text): \(reason)")
        }
        let isGuarded: Bool = !isDataGone && !PlantedBug.replacementGivesUpQuorum.isPlanted
        let givenUp: Set<NodeID> = awaited.filter { membership[$0]?.effectiveState == .removed }
        let isAtRisk: Bool = plan.partitionsAtRisk > 0 || !givenUp.isEmpty && !running.contains(member.id)
        guard plan.risks[.lastCopy] == nil, !isAtRisk || !isGuarded else {
            let down: [Member] = membership.records.filter {
                $0.effectiveState.isInRing && !$0.holdings.isEmpty && !running.contains($0.id)
            }
            return .wait(
                Self.advice(replacing: member, down: down.map(\.name).sorted()), for: givenUp.union(down.map(\.id)))
        }
        var result: Membership = plan.result
        if isDataGone { result.insist(onRemovalOf: member.id) }
        return .takePlace(of: member, result)
    }

    /// Returns why the setting seems to be from an earlier disk of this node, and what to do.
    private func signOfLeftover(replacing member: Member, by node: NodeID, in membership: Membership) -> String? {
        guard member.name == text, text != name else { return nil }
        let namesakes: [Member] = membership.records.filter { $0.id != node && $0.name == name }
        if namesakes.contains(where: \.effectiveState.isInRing) {
            return "this node has the name of the member \(name), which does not answer; mount its disk, or use "
                + "--replace \(name) if that is lost; to replace \(text) all the same, use its ID, \(member.id)"
        }
        let wasUsed: Bool = membership.records.contains { record in
            record.name == text && record.id != member.id
                && namesakes.contains { $0.id == record.directive.replacement }
        }
        guard wasUsed else { return nil }
        return "an earlier \(name) has replaced an earlier \(text); omit it, or use the ID of today's, \(member.id)"
    }

    private static func advice(replacing member: Member, down: [String]) -> String {
        "this node does not take the place of \(member.name) yet, because acknowledged writes may only be on the disks "
            + "of \(down.joined(separator: ", ")); start these members with their disks, and check that this node's "
            + "is mounted; if the disks are lost for good, see Recovery.md, and give them up with toystore remove "
            + down.joined(separator: " ")
    }
}
