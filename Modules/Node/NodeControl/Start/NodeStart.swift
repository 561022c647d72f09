import Hashing
import Ring
import Storage

/// Decides what a node does when it starts: create a cluster, join one, continue as a member, wait, or refuse to start.
///
/// The decision is a function of the data directory, the configuration and the responses of the seeds;
/// <doc:StartingANode> has the table. Two rules determine it: a node never creates a cluster in a directory that has
/// data, and a node with data does not start if its seeds belong only to other clusters.
package struct NodeStart: Hashable, Sendable {
    /// What the node does next.
    package enum Outcome: Hashable, Sendable {
        /// Create a cluster with this node as the only member.
        case createCluster
        /// Create a cluster together with other new nodes (`--expect`). ``ClusterFormation`` agrees with them on its
        /// members; until it has, ask the seeds again.
        case createClusterTogether
        /// Join the cluster of the seed with this index in ``NodeStart/seeds``, as a new member.
        case join(Int)
        /// Continue as a member of the cluster that the data directory belongs to, and log these problems with the
        /// seeds.
        case resume([SeedProblem])
        /// Ask the seeds again: for this reason, a new node can neither join a cluster nor create one yet.
        case wait(SeedProblem)
        /// Do not start, and log the reason.
        case refuse(StartRefusal)
    }

    /// The path of the data directory.
    package var directory: String
    /// The contents of the data directory.
    package var contents: DirectoryContents
    /// The configured name of the cluster.
    package var cluster: String
    /// The configured number of partitions, if any.
    package var partitions: Int?
    /// The configured number of replicas, if any.
    package var replicas: Int?
    /// The configured hash function, if any.
    package var hash: KeyHash?
    /// The configured number of new nodes that form a cluster together, if any.
    package var expected: Int?
    /// The ID of the cluster that a new node has to join because of its promise; 0 if there is none.
    package var followedClusterID: UInt64 = 0
    /// The responses of the seeds; empty if there are no seeds.
    package var seeds: [SeedReport] = []

    /// Creates the decision for a node whose data directory has these contents.
    package init(directory: String, contents: DirectoryContents, cluster: String) {
        self.directory = directory
        self.contents = contents
        self.cluster = cluster
    }

    /// The reason why the node cannot start with this data directory, whatever the seeds respond.
    package var refusalOfDirectory: StartRefusal? {
        switch contents {
        case .nothing, .promise: nil
        case .identityMissing, .storeOnly: .identityMissing(directory: directory)
        case .membershipMissing: .membershipMissing(directory: directory)
        case .storeMissing: .storeMissing(directory: directory)
        case .member(let identity, _) where identity.cluster != cluster:
            .otherClusterInDirectory(directory: directory, name: identity.cluster, wanted: cluster)
        case .member(let identity, _):
            RingConfiguration(of: identity).flatMap(mismatch(with:))
        }
    }

    /// What the node does next.
    package var outcome: Outcome {
        if let refusal = refusalOfDirectory { return .refuse(refusal) }
        if case .member(let identity, let isAlone) = contents {
            return outcomeOfMember(clusterID: identity.clusterID, isAlone: isAlone)
        }
        return outcomeOfNewNode
    }

    private func outcomeOfMember(clusterID: UInt64, isAlone: Bool) -> Outcome {
        var remarks: [SeedProblem] = []
        var isConfirmed = false
        for report in seeds {
            switch report.finding {
            case .member(let configuration, _) where configuration.clusterID == clusterID:
                isConfirmed = true
            case .member:
                remarks.append(
                    .otherCluster(seed: report.seed, cluster: cluster, directory: directory, isAlone: isAlone))
            case .otherName(let name):
                remarks.append(.otherName(seed: report.seed, name: name, cluster: cluster))
            case .silent(let reason):
                remarks.append(.silent(seed: report.seed, reason: reason))
            case .tooOld(let reason):
                remarks.append(.tooOld(seed: report.seed, reason: reason))
            case .itself, .new:
                break
            }
        }
        // If at least one seed belongs to the node's cluster, the others are only reported.
        if !isConfirmed, let foreign = remarks.first(where: \.isForeign) {
            return .refuse(.foreignSeed(foreign))
        }
        return .resume(remarks)
    }

    private var outcomeOfNewNode: Outcome {
        if seeds.isEmpty {
            guard expected == nil else { return .createClusterTogether }
            if case .promise(let record) = contents, record.promise != nil {
                return .refuse(.promised(directory: directory))
            }
            return .createCluster
        }
        var joined: (index: Int, configuration: RingConfiguration)?
        var tooOld: SeedProblem?
        for (index, report) in seeds.enumerated() {
            switch report.finding {
            case .otherName(let name):
                return .refuse(.foreignSeed(.otherName(seed: report.seed, name: name, cluster: cluster)))
            case .member(let configuration, let isStarting):
                if let joined, joined.configuration.clusterID != configuration.clusterID {
                    return .refuse(
                        .seedsDisagree(seeds[joined.index].seed, report.seed, cluster: cluster))
                }
                if joined == nil || !isStarting {
                    joined = (index, configuration)
                }
            case .tooOld(let reason):
                tooOld = tooOld ?? .tooOld(seed: report.seed, reason: reason)
            case .itself, .new, .silent:
                break
            }
        }
        guard let joined else {
            // Such a seed may be a member, beside whose cluster new nodes must not create another.
            if let tooOld { return .wait(tooOld) }
            if expected != nil { return .createClusterTogether }
            let silent = seeds.compactMap { report -> SeedProblem? in
                guard case .silent(let reason) = report.finding else { return nil }
                return .silent(seed: report.seed, reason: reason)
            }
            return .wait(silent.first ?? .noMember(seeds: seeds.map(\.seed)))
        }
        let seed = seeds[joined.index]
        if let refusal = mismatch(with: joined.configuration) {
            return .refuse(refusal)
        }
        if followedClusterID != 0, followedClusterID != joined.configuration.clusterID {
            return .refuse(.promisedToOthers(seed: seed.seed, directory: directory))
        }
        if case .member(_, isStarting: true) = seed.finding {
            return .wait(.starting(seed: seed.seed))
        }
        return .join(joined.index)
    }

    private func mismatch(with ring: RingConfiguration) -> StartRefusal? {
        if let partitions, partitions != ring.partitions { return .otherPartitions(ring.partitions, asked: partitions) }
        if let replicas, replicas != ring.replicas { return .otherReplicas(ring.replicas, asked: replicas) }
        if let hash, hash != ring.hash { return .otherHash(ring.hash, asked: hash) }
        return nil
    }
}
