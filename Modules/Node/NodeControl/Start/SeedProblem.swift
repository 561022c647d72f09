import Hashing
import StateMachines

/// A problem with the seeds of a node. The description names the seed and says what to do.
package enum SeedProblem: Hashable, Sendable {
    /// The seed does not answer, or its name does not resolve.
    case silent(seed: String, reason: String)
    /// The seed runs a release that this node refuses.
    case tooOld(seed: String, reason: String)
    /// The seed is a member that is starting itself.
    case starting(seed: String)
    /// No seed has joined a cluster yet. One of them may be this node.
    case noMember(seeds: [String])
    /// The seed belongs to a cluster with another name.
    case otherName(seed: String, name: String, cluster: String)
    /// The seed belongs to another cluster with the same name.
    case otherCluster(seed: String, cluster: String, directory: String, isAlone: Bool)

    /// Whether the seed belongs to another cluster than the node's data.
    package var isForeign: Bool {
        switch self {
        case .otherName, .otherCluster: true
        case .silent, .tooOld, .starting, .noMember: false
        }
    }
}

extension SeedProblem: CustomStringConvertible {
    /// A sentence for the log.
    package var description: String {
        switch self {
        case .silent(let seed, let reason):
            "\(seed) does not answer: \(reason)"
        case .tooOld(let seed, let reason):
            "\(seed) runs an earlier release; \(reason)"
        case .starting(let seed):
            "\(seed) is a member of the cluster and is starting"
        case .noMember(let seeds):
            "no seed is a member of a cluster yet (\(seeds.joined(separator: ", "))): start one node without --seed, or give all of them --expect \(max(seeds.count, 2)), the number of nodes that form the cluster together"
        case .otherName(let seed, let name, let cluster):
            "\(seed) belongs to the cluster \"\(name)\", and this node to \"\(cluster)\"; change --cluster or --seed"
        case .otherCluster(let seed, let cluster, let directory, isAlone: true):
            "\(seed) belongs to another cluster that is also named \"\(cluster)\": the data in \(directory) is from a cluster that has only this node; to join the cluster of \(seed) without that data, move \(directory) away and start again; to keep the data, start without --seed and let the other nodes join this one"
        case .otherCluster(let seed, let cluster, let directory, isAlone: false):
            "\(seed) belongs to another cluster that is also named \"\(cluster)\" than the data in \(directory); if \(seed) has lost its data and created a new cluster, stop it, empty its data directory, and start it with a member of this node's cluster as --seed; to let this node join the other cluster, move \(directory) away and start again"
        }
    }
}

/// The reason why a node does not start. The description says what happened and what to do.
package enum StartRefusal: Hashable, Sendable {
    /// The data directory has data, but not an identity.
    case identityMissing(directory: String)
    /// The data directory has an identity, but not a membership.
    case membershipMissing(directory: String)
    /// The data directory has an identity, but not a store.
    case storeMissing(directory: String)
    /// The data belongs to a cluster with another name.
    case otherClusterInDirectory(directory: String, name: String, wanted: String)
    /// The cluster has another number of partitions than the configuration.
    case otherPartitions(Int, asked: Int)
    /// The cluster has another number of replicas than the configuration.
    case otherReplicas(Int, asked: Int)
    /// The cluster uses another hash function than configured.
    case otherHash(KeyHash, asked: KeyHash)
    /// The seeds belong to another cluster than the node.
    case foreignSeed(SeedProblem)
    /// Two seeds belong to different clusters with the same name.
    case seedsDisagree(String, String, cluster: String)
    /// The node has promised to form a cluster with others, but is configured to create one alone.
    case promised(directory: String)
    /// The node has promised to form another cluster than that of its seed.
    case promisedToOthers(seed: String, directory: String)
    /// Another running member has the node's name.
    case nameTaken(name: String, id: NodeID, address: String)
    /// An operator has removed the node from its cluster.
    case removed(directory: String)
    /// The member that the node should replace has the only copies of some partitions.
    case lastCopies(member: String, partitions: Int)
    /// The member that the node should replace is running again, and no other member knows of the replacement.
    case replacedMemberIsBack(member: String, directory: String)
}

extension StartRefusal: CustomStringConvertible {
    /// A sentence for the log.
    package var description: String {
        switch self {
        case .identityMissing(let directory):
            "\(directory) has the data of a member, but its identity file is missing; without it, old values could come back; restore \(directory)/identity, or move \(directory) away and start with --seed as a new node"
        case .membershipMissing(let directory):
            "\(directory) has an identity file, but the membership file is missing; restore \(directory)/membership, or move \(directory) away and start with --seed as a new node"
        case .storeMissing(let directory):
            "\(directory) has the identity of a member, but its data is missing, and the other members rely on it; put \(directory)/store back, or restore the whole directory from one backup, or move \(directory) away and start with --seed as a new node"
        case .otherClusterInDirectory(let directory, let name, let wanted):
            "the data in \(directory) belongs to the cluster \"\(name)\", but --cluster is \"\(wanted)\"; change --cluster, or choose another directory with --data-dir"
        case .otherPartitions(let found, let asked):
            "the cluster has \(Wording.count(found, "partition")), which cannot be changed, but --partitions is \(asked); omit the flag"
        case .otherReplicas(let found, let asked):
            "the cluster has \(Wording.count(found, "replica")), which cannot be changed, but --replicas is \(asked); omit the flag"
        case .otherHash(let found, let asked):
            "the cluster hashes keys with \(found), which cannot be changed, but --hash is \(asked); omit the flag"
        case .foreignSeed(let remark):
            "\(remark)"
        case .seedsDisagree(let first, let second, let cluster):
            "the seeds \(first) and \(second) belong to different clusters that are both named \"\(cluster)\"; use only seeds of the cluster that this node should join"
        case .promised(let directory):
            "this node has promised to form a cluster with others, which may exist by now; start it with the same --seed and --expect as before; to create another cluster alone, delete \(directory), which contains no data yet"
        case .promisedToOthers(let seed, let directory):
            "this node has promised to form a cluster with others, but \(seed) belongs to a different one; to join that one, delete \(directory), which contains no data yet, and start again"
        case .nameTaken(let name, let id, let address):
            "the name \"\(name)\" belongs to a member that is running, \(id) at \(address); choose another with --name"
        case .removed(let directory):
            "this node was removed from its cluster, by an operator or by --evict-after, and its copies no longer count; to join again as a new member, move \(directory) away and start with --seed"
        case .lastCopies(let member, let partitions):
            "no running member has a complete copy of \(Wording.count(partitions, "partition")) of \(member), whose data would be lost; start the members that are down first, or start without --replace"
        case .replacedMemberIsBack(let member, let directory):
            "this node was to take the place of \(member), which is running again; delete \(directory), which contains no data yet, and start with --replace if \(member) should still leave"
        }
    }
}
