import PlantedBugs
import Ring

/// The numbers of answers or acknowledgements that a request needs.
///
/// If the holders are exactly the owners, these are R and W. While the membership changes, they form a joint quorum.
/// With `extra` = |holders| − |owners|,
/// - a read needs the answers of R + extra holders;
/// - a write needs the acknowledgements of W + extra holders *and* of W owners.
///
/// So with R + W > N a read meets every acknowledged write, even if the reader's and the writer's views of the holders
/// are one step apart: of H holders a read leaves out at most N − R < W. Once the former owners have given up their
/// copies, the owners alone have W copies of everything that was acknowledged since they became owners. What was
/// acknowledged earlier, they merged before they declared themselves holders. A store that only counts holders loses
/// writes in this case (riak_kv#1754).
///
/// There can be fewer holders than owners, in a cluster that grows from one or two members. A read then needs min(R, H)
/// of the H holders, and a write min(W, H) of them in addition to W owners. This is enough except in one case: a read
/// of all (R = N) has to meet a write of one, which may be on an owner that has only just become a holder. So such a
/// read asks all owners, whether they hold the partition or not.
///
/// While an owner does not hold the partition yet, a strict majority also leaves out at most N − W of the owners and
/// holders *together*, and a strict read at most a minority of N. The joint quorum alone could leave out a former
/// owner, and a new one that has pulled its data before the write. Once that one is a holder, the removal of a third
/// would lower a read to exactly those two. And the holders that a read asks could both have missed a claim and a
/// removal, after which a write needs neither of them.
public struct QuorumRequirement: Hashable, Sendable {
    /// The number of holders that have to answer or acknowledge.
    public var holders: Int
    /// The number of owners that have to answer or acknowledge; for a read nearly always 0.
    public var owners: Int
    /// The number of owners that have to answer or acknowledge themselves, rather than through a fallback (PR, PW).
    public var primaries: Int
    /// The number of replicas that must have the write on disk (DW).
    public var durable: Int
    /// The number of owners and holders together that have to take part in a strict request; 0 if the other
    /// counts imply it.
    package var replicas = 0

    /// Returns the requirement of a read with R and PR.
    public static func read(_ read: QuorumSize, primaries: QuorumSize?, map: ReplicaMap) -> QuorumRequirement {
        let owners = map.owners.count
        let wanted = read.resolved(owners: owners)
        let isPartial = map.holders.count < owners
        return QuorumRequirement(
            holders: among(map, wanted: wanted), owners: isPartial && wanted >= owners ? wanted : 0,
            primaries: primaries?.resolved(owners: owners) ?? 0, durable: 0,
            replicas: together(map, wanted: min(wanted, owners / 2 + 1)))
    }

    /// Returns the requirement of a write with W, PW and DW.
    public static func write(
        _ write: QuorumSize, primaries: QuorumSize?, durable: QuorumSize?, map: ReplicaMap
    ) -> QuorumRequirement {
        let owners = map.owners.count
        let wanted = write.resolved(owners: owners)
        let primaries = primaries?.resolved(owners: owners) ?? 0
        let durable = durable?.resolved(owners: owners) ?? 0
        if PlantedBug.writeIsAnsweredTooEarly.isPlanted {
            return QuorumRequirement(
                holders: among(map, wanted: wanted - 1), owners: wanted - 1, primaries: primaries, durable: durable)
        }
        if PlantedBug.ownersAreNotCounted.isPlanted {
            return QuorumRequirement(
                holders: among(map, wanted: wanted), owners: 0, primaries: primaries, durable: durable)
        }
        return QuorumRequirement(
            holders: among(map, wanted: wanted), owners: wanted, primaries: primaries, durable: durable,
            replicas: together(map, wanted: wanted))
    }

    /// Returns how many holders PR needs as well if it has to count owners that may lack earlier writes, and else 0.
    package func holdersBesideNewOwners(among answers: PositionSet, in map: ReplicaMap) -> Int {
        (map.owners & map.holders & answers).count < primaries ? Self.among(map, wanted: primaries) : 0
    }

    private static func together(_ map: ReplicaMap, wanted: Int) -> Int {
        guard map.replicas != map.holders, 2 * wanted > map.owners.count else { return 0 }
        return wanted + map.replicas.count - map.owners.count
    }

    /// Returns the number of holders that are needed. If there are fewer holders than owners, the cluster is
    /// growing from one or two members. The other owners will merge their data from these few, so all of them may
    /// be needed, but no more.
    private static func among(_ map: ReplicaMap, wanted: Int) -> Int {
        // Operators have removed all members at once, which only keep their copies for new ones.
        if map.owners.isEmpty { return max(map.holders.count, wanted) }
        let extra = map.holders.count - map.owners.count
        if PlantedBug.formerHoldersAreNotCounted.isPlanted, extra > 0 { return wanted }
        return extra >= 0 ? wanted + extra : min(wanted, max(map.holders.count, 1))
    }
}
