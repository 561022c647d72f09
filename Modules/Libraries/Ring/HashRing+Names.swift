import Hashing
import StateMachines

extension HashRing {
    /// The release whose placement a ring of names keeps for good.
    private static let placingRelease: String = "0.3.0"

    /// Creates a ring of equal members that have only names. The same names give the same ring, in any order, in every
    /// process and in every release. Repeated names count once.
    ///
    /// - Precondition: There are at most ``Membership/limit`` different names.
    public convenience init(names: some Sequence<String>, configuration: RingConfiguration = .standard) {
        self.init(names: names, weights: [:], configuration: configuration)
    }

    /// Creates a ring of names whose shares are in proportion to their weights. A name that `weights` lacks has the
    /// weight 100. A member has at most one copy of a key, so with several replicas, a large weight may not be met.
    ///
    /// - Precondition: There are at most ``Membership/limit`` different names, with weights from 1 to 10,000.
    public convenience init(
        names: some Sequence<String>, weights: [String: Int], configuration: RingConfiguration = .standard
    ) {
        // Strings that differ in their bytes can be equal, and a set would keep whichever came first.
        let distinct: [[UInt8]] = Set(names.map { Array($0.utf8) }).sorted { $0.lexicographicallyPrecedes($1) }
        precondition(distinct.count <= Membership.limit, "a ring has at most \(Membership.limit) members")
        let members: [Member] = distinct.map { name in
            let (high, low): (UInt64, UInt64) = Murmur3.hash128(name, seed: 1)
            let text: String = String(decoding: name, as: UTF8.self)
            let weight: UInt32 = weights[text].map(UInt32.init(clamping:)) ?? Member.standardWeight
            precondition(Member.weightLimits.contains(weight), "the weight of \(text) is not in \(Member.weightLimits)")
            return Member(
                id: NodeID(high: high, low: low), name: text, host: "", port: 0, weight: weight, state: .up,
                holdings: .none(of: configuration.partitions), softwareVersion: Self.placingRelease)
        }
        self.init(Membership(members), configuration: configuration)
    }

    /// Returns the names of the members that own a key, in order of preference.
    public func owners(of key: String) -> [String] {
        let replicas: ReplicaSet = replicas(of: partition(of: Token(key: key, hash: configuration.hash)))
        return replicas.prefix(replicas.ownerCount).map { members[Int($0)].name }
    }
}
