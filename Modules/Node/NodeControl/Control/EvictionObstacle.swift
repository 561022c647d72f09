import PlantedBugs
import Ring

/// Why members that have been absent for too long are not removed, so that an operator has to decide.
package struct EvictionObstacle: Hashable, Sendable {
    /// What the removal of all unreachable members would break.
    package enum Reason: Hashable, Sendable {
        /// A quorum of some partition's copies cannot be reached, and may have writes that no other copy has.
        case acknowledgedWrites
        /// There would be fewer members than replicas.
        case fewerCopies
        /// The copies of a key would be in fewer zones.
        case fewerZones
        /// A site would have too few owners of some keys to outlast another member.
        case smallerSite
        /// More members are unreachable than one plan can remove.
        case tooMany
    }

    /// The names of the members, sorted.
    package let members: [String]
    /// The reason.
    package let reason: Reason
}

extension EvictionObstacle.Reason {
    /// Returns what speaks against a plan that no operator has seen, or `nil` if it is safe.
    init?(against plan: MembershipPlan) {
        if PlantedBug.evictionLeavesOneCopy.isPlanted ? plan.risks[.lastCopy] != nil : plan.partitionsAtRisk > 0 {
            self = .acknowledgedWrites
        } else if plan.risks[.fewerCopies] != nil {
            self = .fewerCopies
        } else if plan.risks[.fewerZones] != nil {
            self = .fewerZones
        } else if plan.risks[.smallerSite] != nil {
            self = .smallerSite
        } else {
            return nil
        }
    }
}

extension EvictionObstacle: CustomStringConvertible {
    /// A sentence for operators.
    package var description: String {
        let why =
            switch reason {
            case .acknowledgedWrites: "some acknowledged writes may only be at members that are down"
            case .fewerCopies: "there would be fewer members than replicas"
            case .fewerZones: "the copies of a key would be in fewer zones"
            case .smallerSite: "a site would have fewer than \(Site.leastOwners) owners of some keys"
            case .tooMany: "more than \(PlanToken.changeLimit) members are down"
            }
        return "--evict-after does not remove \(members.joined(separator: ", ")), because \(why); "
            + "start what is down, or decide with toystore remove"
    }
}
