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
        // Strings that differ in their bytes can be equal, and a set would keep whichever came first.
        let distinct: [[UInt8]] = Set(names.map { Array($0.utf8) }).sorted { $0.lexicographicallyPrecedes($1) }
        precondition(distinct.count <= Membership.limit, "a ring has at most \(Membership.limit) members")
        let members: [Member] = distinct.map { name in
            let (high, low): (UInt64, UInt64) = Murmur3.hash128(name, seed: 1)
            return Member(
                id: NodeID(high: high, low: low), name: String(decoding: name, as: UTF8.self), host: "", port: 0,
                state: .up,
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
