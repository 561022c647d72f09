import Causality
import Ring
import StateMachines
import Storage

/// The data directory of a node.
///
///     identity      the node's identity (IdentityFile)
///     membership    the records of all members (MembershipFile); created before the identity
///     store/        the files of the storage engine
///     snapshot-0/…  hard links to these files while a backup copies them (SnapshotKeeper in Backup)
///     birth         the promise of a new node during a formation (FormationRecord)
package struct NodeHome {
    /// The node's identity.
    package let identity: IdentityFile
    /// The membership that was stored last.
    package let membership: Membership
    /// The ring's configuration, which is fixed when the cluster is created.
    package let ring: RingConfiguration
    /// The file that stores the membership.
    package let membershipFile: MembershipFile

    /// The node's ID.
    package var node: NodeID { identity.identity.node }
    /// The node's own record in the membership.
    package var record: Member? { membership[node] }

    /// Returns whether the node has to ask others at its start whether its data was rolled back. Without seeds or other
    /// members, there is no node to ask.
    package func mustAskOthers(hasSeeds: Bool) -> Bool {
        hasSeeds || membership.hasOthers(than: node)
    }

    /// Opens the object store of this node on a storage engine. Writes are rejected until the node has asked the others
    /// for its record (``mustAskOthers(hasSeeds:)``).
    package func openStore(
        on engine: any StorageEngine, durability: Durability, limits: SiblingLimits, hintLimit: Int, hasSeeds: Bool
    ) throws(StorageFailure) -> ObjectStore {
        try ObjectStore(
            engine: engine, identity: identity,
            configuration: ObjectStore.Configuration(
                durability: durability, limits: limits, hintLimit: hintLimit, tokenSpace: ring.tokenSpace,
                rejectsWritesAtStart: mustAskOthers(hasSeeds: hasSeeds)))
    }

    /// Opens the data directory of a node that starts, and stores its new record. Returns `nil` if there is no
    /// identity.
    ///
    /// - Parameters:
    ///   - bootID: The boot ID, a random number that no other start has (``Member/bootID``).
    ///   - describe: Updates the node's own record, such as its address.
    package static func open(
        in directory: String, on fileSystem: any FileSystem, bootID: UInt64,
        _ describe: (inout Member) -> Void = { _ in }
    ) throws(StorageFailure) -> NodeHome? {
        guard let identity = try IdentityFile.open(in: directory, on: fileSystem) else { return nil }
        let file = MembershipFile(in: directory, on: fileSystem)
        guard let ring = RingConfiguration(of: identity.identity) else {
            throw .unsupported(
                "the identity in \(directory) has an invalid ring: \(identity.identity.partitions) partitions and "
                    + "\(identity.identity.replicas) replicas")
        }
        guard let membership = try file.restart(identity.identity.node, bootID: bootID, describe) else {
            throw .unsupported("\(directory) has an identity but no membership file")
        }
        return NodeHome(identity: identity, membership: membership, ring: ring, membershipFile: file)
    }

    /// Creates the data directory of a new member.
    ///
    /// - Parameters:
    ///   - record: The node's own record.
    ///   - membership: The membership of the cluster, if the node joins one. The record is added to it.
    package static func create(
        _ record: Member, joining membership: Membership = Membership(), cluster: String, ring: RingConfiguration,
        in directory: String, on fileSystem: any FileSystem
    ) throws(StorageFailure) -> NodeHome {
        var membership = membership
        membership.merge(record)
        try fileSystem.createDirectory(directory)
        let file = MembershipFile(in: directory, on: fileSystem)
        try file.replace(with: membership, isPublished: false)
        let identity = NodeIdentity(
            node: record.id, cluster: cluster, partitions: UInt32(ring.partitions), replicas: UInt32(ring.replicas),
            clusterID: ring.clusterID, hash: ring.hash)
        let home = NodeHome(
            identity: try IdentityFile.create(identity, in: directory, on: fileSystem), membership: membership,
            ring: ring, membershipFile: file)
        // A promise is void once the node is a member.
        try FormationRecord.remove(in: directory, on: fileSystem)
        return home
    }
}

extension RingConfiguration {
    /// Creates the configuration of the cluster that a node belongs to, or returns `nil` if it is not valid.
    package init?(of identity: NodeIdentity) {
        self.init(
            partitions: Int(identity.partitions), replicas: Int(identity.replicas), clusterID: identity.clusterID,
            hash: identity.hash)
    }
}
