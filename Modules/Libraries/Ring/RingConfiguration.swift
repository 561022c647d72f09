import Hashing
import StateMachines

/// The parameters that are fixed when a cluster is created: the number of partitions, the number of copies, the
/// hash function, and an ID.
public struct RingConfiguration: Hashable, Sendable {
    /// The number of partitions, Q: a power of two.
    public let partitions: Int
    /// The number of owners of each partition, N, if there are as many members.
    public let replicas: Int
    /// The cluster's ID: a random number that its first node draws and all others learn when they join. Clusters with
    /// the same name but different IDs never merge. Otherwise, if the first node lost its disk and created the cluster
    /// again, the existing members would count it as a holder of every partition, although it has no data.
    ///
    /// The ID is 0 if the node does not belong to a cluster yet. A new node answers other new nodes in this way.
    public let clusterID: UInt64

    /// The hash function that maps keys to tokens.
    public let hash: KeyHash

    /// The possible numbers of partitions, which also have to be powers of two.
    public static let partitionLimits = 1...65_536
    /// The possible numbers of replicas.
    public static let replicaLimits = 1...16
    /// 1024 partitions with three replicas each.
    public static let standard = RingConfiguration(validPartitions: 1024, replicas: 3, clusterID: 0, hash: .murmur3)

    /// Creates a configuration, or returns `nil` if the number of partitions is not a power of two, or if a number is
    /// outside its limits.
    public init?(partitions: Int = 1024, replicas: Int = 3, clusterID: UInt64 = 0, hash: KeyHash = .murmur3) {
        guard Self.partitionLimits.contains(partitions), partitions.nonzeroBitCount == 1,
            Self.replicaLimits.contains(replicas)
        else { return nil }
        self.init(validPartitions: partitions, replicas: replicas, clusterID: clusterID, hash: hash)
    }

    private init(validPartitions partitions: Int, replicas: Int, clusterID: UInt64, hash: KeyHash) {
        self.partitions = partitions
        self.replicas = replicas
        self.clusterID = clusterID
        self.hash = hash
    }

    /// Returns the configuration with another hash function.
    public func with(hash: KeyHash) -> RingConfiguration {
        RingConfiguration(validPartitions: partitions, replicas: replicas, clusterID: clusterID, hash: hash)
    }

    /// Whether the configuration is that of a cluster, rather than that of a node which does not belong to one yet.
    public var belongsToCluster: Bool { clusterID != 0 }

    /// The base-2 logarithm of the number of partitions: how many of a token's top bits identify its partition.
    @inlinable
    public var partitionBits: Int { partitions.trailingZeroBitCount }

    /// The division of the tokens into partitions.
    public var tokenSpace: TokenSpace { TokenSpace(partitionCount: partitions, hash: hash) }
}

extension RingConfiguration {
    /// The top bit of the first byte: keys are hashed with MD5. Releases before 0.2 reject it.
    private static let isMD5: UInt8 = 0x80

    /// Writes ten bytes: the logarithm of the number of partitions with the hash function, the number of replicas, and
    /// the cluster's ID.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(UInt8(partitionBits) | (hash == .md5 ? Self.isMD5 : 0), UInt8(replicas), clusterID)
    }

    /// Reads what ``encode(into:)`` wrote.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let bits = try buffer.decodeInteger(as: UInt8.self, "the number of partitions")
        let replicas = try buffer.decodeInteger(as: UInt8.self, "the number of replicas")
        let clusterID = try buffer.decodeInteger(as: UInt64.self, "the cluster's ID")
        guard bits & ~Self.isMD5 <= 16,
            let valid = RingConfiguration(
                partitions: 1 << Int(bits & ~Self.isMD5), replicas: Int(replicas), clusterID: clusterID,
                hash: bits & Self.isMD5 == 0 ? .murmur3 : .md5)
        else {
            throw .invalid("the ring's configuration")
        }
        self = valid
    }
}
