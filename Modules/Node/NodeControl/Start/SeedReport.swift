import Ring

/// The result of asking a seed which cluster it belongs to.
package struct SeedReport: Hashable, Sendable {
    /// What is known about a seed.
    package enum Finding: Hashable, Sendable {
        /// The seed is this node: its own address is among its seeds.
        case itself
        /// The seed is a member of a cluster with the right name. `isStarting`: it has not rejoined its cluster yet.
        case member(RingConfiguration, isStarting: Bool)
        /// The seed belongs to a cluster with another name.
        case otherName(String)
        /// The seed is a new node that has not joined a cluster yet.
        case new
        /// The seed runs a release that this node refuses, for this reason.
        case tooOld(String)
        /// The seed did not answer, or its name does not resolve, for this reason.
        case silent(String)
    }

    /// The seed as it was configured.
    package let seed: String
    /// The result.
    package let finding: Finding

    /// Creates a report.
    package init(seed: String, finding: Finding) {
        self.seed = seed
        self.finding = finding
    }
}
