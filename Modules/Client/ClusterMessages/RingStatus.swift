/// The owners of each partition. `/v1/ring` returns its encoding as JSON.
public struct RingStatus: Hashable, Sendable, Codable {
    /// The epoch of the membership from which the ring was computed.
    public var epoch: UInt64
    /// The number of partitions.
    public var partitions: Int
    /// The number of replicas of each key (N).
    public var replicas: Int
    /// The IDs of each partition's owners, in the order of the preference list.
    public var owners: [[String]]

    /// Creates a status from its parts.
    public init(epoch: UInt64, partitions: Int, replicas: Int, owners: [[String]]) {
        self.epoch = epoch
        self.partitions = partitions
        self.replicas = replicas
        self.owners = owners
    }
}

/// The replicas of a key. `/v1/locate` returns its encoding as JSON.
public struct KeyLocation: Hashable, Sendable, Codable {
    /// The key as text. Bytes that are not valid UTF-8 are replaced.
    public var key: String
    /// The key's token in decimal. It is a string, because many JSON parsers round integers above 2^53.
    public var token: String
    /// The key's partition.
    public var partition: Int
    /// The owners, in the order of the preference list.
    public var owners: [Replica]
    /// The fallbacks, in the order in which they are used.
    public var fallbacks: [Replica]

    /// An owner or fallback of a key.
    public struct Replica: Hashable, Sendable, Codable {
        /// The node's ID.
        public var id: String
        /// The node's name.
        public var name: String
        /// Whether the node can be reached.
        public var reachable: Bool
        /// Whether the node holds all of the partition.
        public var holds: Bool

        /// Creates a replica from its parts.
        public init(id: String, name: String, reachable: Bool, holds: Bool) {
            self.id = id
            self.name = name
            self.reachable = reachable
            self.holds = holds
        }
    }

    /// Creates a location from its parts.
    public init(key: String, token: String, partition: Int, owners: [Replica], fallbacks: [Replica]) {
        self.key = key
        self.token = token
        self.partition = partition
        self.owners = owners
        self.fallbacks = fallbacks
    }
}
