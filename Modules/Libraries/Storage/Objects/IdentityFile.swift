import Hashing
import StateMachines

/// The identity of a node, and the numbers that it must not use again. It is created with the data directory, and kept
/// across restarts.
package struct NodeIdentity: Hashable, Sendable {
    /// The node's identity. It is random, so a node with an erased disk is a new one.
    package var node: NodeID
    /// The actor of the node's dots: the node itself, until its data was rolled back to an older state and it needs a
    /// new actor.
    package var actor: NodeID
    /// The name of the node's cluster. A node cannot join another cluster with the same data.
    package var cluster: String
    /// The number of partitions in the cluster, which never changes.
    package var partitions: UInt32
    /// The number of replicas of each key in the cluster.
    package var replicas: UInt32
    /// The cluster ID, which distinguishes this cluster from others with the same name.
    package var clusterID: UInt64
    /// The hash function that maps keys to tokens in the cluster.
    package var hash: KeyHash
    /// All epochs that were used are below this one.
    package var epochBound: UInt64
    /// A record with an epoch below this one may lack dots that were issued. It is older than an unclean stop, a failed
    /// commit, or a change of actor, and a clean stop since then does not make it complete.
    package var epochFloor: UInt64
    /// The highest incarnation that the node has announced by gossip.
    package var incarnation: UInt64
    /// Whether the store may have objects with a register. Releases up to 0.3 do not open it then, because they would
    /// take these for damaged.
    package var hasRegisters = false
    /// Whether the store may have objects of groups. Releases without groups do not open it then, because they would
    /// compute other tokens for these.
    package var hasGroups: Bool = false

    /// Creates the identity of a new data directory.
    package init(
        node: NodeID, cluster: String, partitions: UInt32, replicas: UInt32, clusterID: UInt64, hash: KeyHash = .murmur3
    ) {
        self.node = node
        actor = node
        self.cluster = cluster
        self.partitions = partitions
        self.replicas = replicas
        self.clusterID = clusterID
        self.hash = hash
        epochBound = 1
        epochFloor = 1
        incarnation = 0
    }

    /// The maximum length of a cluster's name, in bytes.
    package static let clusterByteLimit = 64

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeNodeID(node)
        buffer.writeNodeID(actor)
        buffer.writePrefixed(cluster)
        buffer.writeVarint(UInt64(partitions))
        buffer.writeVarint(UInt64(replicas))
        buffer.writeInteger(clusterID)
        buffer.writeVarint(epochBound)
        buffer.writeVarint(epochFloor)
        buffer.writeVarint(incarnation)
        // Releases reject the flags that they do not know, and those before 0.2 the byte.
        let flags: UInt8 = (hash == .md5 ? 1 : 0) | (hasRegisters ? 2 : 0) | (hasGroups ? 4 : 0)
        if flags != 0 { buffer.writeInteger(flags) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        node = try buffer.decodeNodeID("node id")
        actor = try buffer.decodeNodeID("actor")
        cluster = try buffer.decodePrefixedString(limit: Self.clusterByteLimit, "cluster name")
        partitions = UInt32(try buffer.decodeCount(limit: 1 << 16, "partitions"))
        replicas = UInt32(try buffer.decodeCount(limit: 16, "replicas"))
        clusterID = try buffer.decodeInteger(as: UInt64.self, "cluster ID")
        epochBound = try buffer.decodeVarint("epoch bound")
        epochFloor = try buffer.decodeVarint("epoch floor")
        incarnation = try buffer.decodeVarint("incarnation")
        hash = .murmur3
        if buffer.readableBytes > 0 {
            let flags = try buffer.decodeInteger(as: UInt8.self, "flags")
            guard (1...7).contains(flags) else { throw .invalid("flags, perhaps of a later release") }
            (hash, hasRegisters) = (flags & 1 != 0 ? .md5 : .murmur3, flags & 2 != 0)
            hasGroups = flags & 4 != 0
        }
        try buffer.decodeEnd("identity")
    }
}

/// The file with the identity. It is replaced as a whole, and an update takes effect once it is synced.
///
/// Only one thread at a time may use it.
package final class IdentityFile {
    /// The content of the file.
    package private(set) var identity: NodeIdentity

    private let file: CheckedFile

    /// Returns the identity in a data directory, or `nil` if there is none yet. If the file exists but cannot be read,
    /// this is an error: a node must not forget its identity.
    package static func open(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure)
        -> IdentityFile?
    {
        let file = CheckedFile(path: directory + "/identity", directory: directory, fileSystem: fileSystem)
        guard var content = try file.read() else { return nil }
        do throws(DecodingFailure) {
            return IdentityFile(identity: try NodeIdentity(decoding: &content), file: file)
        } catch {
            throw .unsupported("\(directory)/identity has invalid content: \(error)")
        }
    }

    /// Stores the identity in a new data directory.
    package static func create(
        _ identity: NodeIdentity, in directory: String, on fileSystem: any FileSystem
    ) throws(StorageFailure) -> IdentityFile {
        let file = CheckedFile(path: directory + "/identity", directory: directory, fileSystem: fileSystem)
        let result = IdentityFile(identity: identity, file: file)
        try result.update { _ in }
        return result
    }

    private init(identity: NodeIdentity, file: CheckedFile) {
        self.identity = identity
        self.file = file
    }

    /// Changes the identity. It is on disk when this returns, and unchanged if this throws.
    package func update(_ change: (inout NodeIdentity) -> Void) throws(StorageFailure) {
        var changed = identity
        change(&changed)
        var content = ByteBuffer()
        changed.encode(into: &content)
        try file.replace(with: content)
        identity = changed
    }
}
