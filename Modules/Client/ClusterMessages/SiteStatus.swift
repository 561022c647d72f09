import StateMachines

/// A site as one node sees it, and what the members of the other sites have for it.
package struct SiteStatus: Hashable, Sendable, Codable {
    /// Its zone.
    package var name: String
    /// Whether the node reaches any of its members.
    package var reachable: Bool
    /// Whether the node reaches a local quorum of every partition there.
    package var localQuorum: Bool
    /// An upper bound of the copies that wait for its members.
    package var pendingWrites: Int = 0
    /// For how long the oldest of them has waited, rounded up; 0 if none does.
    package var behindSeconds: Int = 0
    /// Whether a member may have some from before its start. It knows neither the age nor the number of those.
    package var predatesRestart: Bool = false
    /// Whether all members of the other sites have reported. If not, more may wait, and for longer.
    package var allReported: Bool = true

    package init(name: String, reachable: Bool, localQuorum: Bool) {
        (self.name, self.reachable, self.localQuorum) = (name, reachable, localQuorum)
    }
}

extension ClusterStatus {
    /// The site of the node that returned the status.
    package var ownSite: SiteStatus? { sites?.first { $0.name == ownMember?.zone } }

    /// The names of the sites of which no member can be reached.
    package var cutSites: [String] { (sites ?? []).filter { !$0.reachable }.map(\.name) }

    /// Says which sites cannot be reached, and what is still served; `nil` if all can. What is not served for lack of a
    /// majority is a problem of its own.
    package var siteAbsence: String? {
        guard !cutSites.isEmpty else { return nil }
        let hasMajority: Bool =
            ownMember?.problems?.allSatisfy { $0.kind != HealthProblem.Kind.quorum.rawValue } ?? false
        let served: String =
            switch (ownSite?.localQuorum, hasMajority) {
            case (true?, true): "plain keys are still served with local quorums, and so is all that needs a majority"
            case (true?, false): "plain keys are still served with local quorums"
            case (false?, true): "all that needs a majority is still served, but some keys lack a local quorum"
            case (false?, false): "some keys lack a local quorum too"
            case (nil, true): "all that needs a majority is still served"
            case (nil, false): "the node that answers is in no site, and lacks a majority"
            }
        return "\(Wording.sites(cutSites)) cannot be reached; \(served): check the link; "
            + "the sites catch up by themselves once it is back"
    }

    private var ownMember: MemberStatus? { members.first { $0.id == self.`self` } }
}

extension Wording {
    /// Names one or more sites: `the site a`, `the sites a and b`.
    package static func sites(_ names: [String]) -> String {
        "the \(names.count == 1 ? "site" : "sites") \(names.joined(separator: " and "))"
    }
}
