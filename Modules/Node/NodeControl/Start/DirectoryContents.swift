import Ring
import StateMachines
import Storage

/// The contents of a data directory when its node starts.
package enum DirectoryContents: Hashable, Sendable {
    /// Nothing, or the remains of a first start that did not complete.
    case nothing
    /// The promise of a new node that forms a cluster with others, but not any data.
    case promise(FormationRecord)
    /// The complete data of a member. `isAlone`: its cluster has no other member.
    case member(NodeIdentity, isAlone: Bool)
    /// A membership and data, but not an identity.
    case identityMissing
    /// An identity, but not a membership.
    case membershipMissing
    /// An identity whose store was in use, but not the store.
    case storeMissing
    /// A store, but neither an identity nor a membership.
    case storeOnly

    /// Inspects a data directory without changing it.
    package static func read(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure)
        -> DirectoryContents
    {
        let membership = try MembershipFile(in: directory, on: fileSystem).read()
        let hasStore = try hasFiles(directory + "/store", fileSystem)
        guard let identity = try IdentityFile.open(in: directory, on: fileSystem)?.identity else {
            // A first start writes the membership, then the identity, then the store.
            if hasStore { return membership == nil ? .storeOnly : .identityMissing }
            return try FormationRecord.read(in: directory, on: fileSystem).map { .promise($0) } ?? .nothing
        }
        guard let membership else { return .membershipMissing }
        // The store reserves epochs when it opens, before it accepts writes. Until then, it may not exist.
        guard hasStore || identity.epochBound <= 1 else { return .storeMissing }
        return .member(identity, isAlone: !membership.hasOthers(than: identity.node))
    }

    /// The node's ID, if it has one.
    package var node: NodeID? {
        switch self {
        case .promise(let record): record.node
        case .member(let identity, _): identity.node
        default: nil
        }
    }

    /// The configuration of the cluster that the data belongs to. Its ID is 0 if there is none.
    package var ring: RingConfiguration {
        guard case .member(let identity, _) = self else { return .standard }
        return RingConfiguration(of: identity) ?? .standard
    }

    private static func hasFiles(_ directory: String, _ fileSystem: any FileSystem) throws(StorageFailure) -> Bool {
        do {
            return try !fileSystem.list(directory).isEmpty
        } catch .notFound {
            return false
        }
    }
}
